#include "core/messaging/entries/entry_bytes.h"

#include <gtest/gtest.h>

#include "core/messaging/entries/draft.h"

namespace homeport::core {
namespace {

std::string AnEntry(size_t value_bytes) {
  Draft draft(WallMs(1234));
  draft.Put("key", {{}, Version(1)}, std::string(value_bytes, 'v'));
  return draft.Encode();
}
int64_t WrittenAt(std::string_view payload) {
  int64_t written_at = 0;
  const Status status = DecodeEntry(payload, [&](wire::Entry::Reader entry) -> Status {
    written_at = entry.getWrittenAtMs();
    return {};
  });
  EXPECT_TRUE(status.ok()) << status;
  return written_at;
}

TEST(EntryBytesTest, APackedEntryReadsAsThePlainOne) {
  const std::string entry = AnEntry(10'000);
  const std::string packed = PackEntry(entry);
  EXPECT_LT(packed.size(), entry.size() / 10);
  for (const std::string& payload : {entry, packed}) {
    EXPECT_EQ(WrittenAt(payload), 1234);
    EXPECT_EQ(EntryBytes(payload), entry.size());
  }
}

TEST(EntryBytesTest, WhatNobodyPackedIsCorrupt) {
  const std::string packed = PackEntry(AnEntry(1000));
  const auto read = [](wire::Entry::Reader) -> Status { return {}; };
  for (size_t size = 4; size < packed.size(); ++size) {
    EXPECT_EQ(DecodeEntry(packed.substr(0, size), read).code(), Code::kCorrupt) << size;
  }
  // 1 TiB, it says.
  const std::string bomb("\x28\xb5\x2f\xfd\xe0\x00\x00\x00\x00\x00\x01\x00\x00\x01\x00\x00", 16);
  EXPECT_EQ(DecodeEntry(bomb, read).code(), Code::kCorrupt);
}

}  // namespace
}  // namespace homeport::core
