#include <gtest/gtest.h>

#include "cli/backup/arguments.h"
#include "cli/backup/manifest.h"

namespace homeport::cli {
namespace {

TEST(ManifestTest, RefusesEveryChangedByteAndEveryPrefix) {
  Manifest manifest;
  manifest.id = "20260131T120000.000Z";
  manifest.coordination["takeovers"] = std::string("\0\xff", 2);
  manifest.files = {{{"000012.sst", 7, UINT64_MAX}, ChecksumOf("content")}};
  manifest.positions[{core::Incarnation(3), core::ShardId(1)}] = core::Seq(UINT64_MAX - 1);
  const std::string text = EncodeManifest(manifest);
  EXPECT_EQ(EncodeManifest(DecodeManifest(text, "m").value()), text);
  for (size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] ^= 1;
    EXPECT_EQ(DecodeManifest(changed, "m").status().code(), core::Code::kCorrupt) << at;
    EXPECT_EQ(DecodeManifest(text.substr(0, at), "m").status().code(), core::Code::kCorrupt) << at;
  }
}

TEST(ManifestTest, NamesNoFileOutsideTheStore) {
  Manifest manifest;
  manifest.files = {{{"../CURRENT", 1, 0}, ChecksumOf("x")}};
  EXPECT_FALSE(DecodeManifest(EncodeManifest(manifest), "m").ok());
  manifest.files = {{{"CURRENT", 1, 0}, "../../../../../../../../etc/hosts"}};
  EXPECT_FALSE(DecodeManifest(EncodeManifest(manifest), "m").ok());
}

TEST(BackupArgumentsTest, ReadsTimesAsToolsPrintThem) {
  for (const char* text : {"2026-01-31T12:00:00.250Z", "2026-01-31t20:00:00.250999+08:00",
                           "2026-01-31 06:30:00,25-0530"}) {
    EXPECT_EQ(FormatTime(ParseRfc3339(text).value()), "2026-01-31T12:00:00.250Z") << text;
  }
  for (const char* text :
       {"", "yesterday", "2026-01-31T12:00:00", "2026-02-30T12:00:00Z", "2026-01-31T24:00:00Z",
        "2026-01-31T12:00:00Zx", "2026-1-31T12:00:00Z"}) {
    EXPECT_FALSE(ParseRfc3339(text).ok()) << text;
  }
}

TEST(BackupArgumentsTest, ReadsRates) {
  EXPECT_EQ(ParseByteRate("2").value(), 2 << 20);
  EXPECT_EQ(ParseByteRate("1.5 MB/s").value(), 1.5e6);
  EXPECT_EQ(ParseByteRate("0").value(), 0);
  for (const char* text : {"", "-1", "fast", "inf", "3 apples"}) {
    EXPECT_FALSE(ParseByteRate(text).ok()) << text;
  }
}

}  // namespace
}  // namespace homeport::cli
