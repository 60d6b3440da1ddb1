#include "core/tls/audit_log.h"

#include <gtest/gtest.h>

#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "core/tests/security/scratch_directory.h"

namespace homeport::core {
namespace {

class AuditLogTest : public testing::Test {
 protected:
  // The log writes what is left when it is destroyed.
  std::shared_ptr<AuditLog> OpenLog() const { return AuditLog::Open(file_, "sh").value(); }

  // A line that is not JSON becomes a discarded value.
  std::vector<nlohmann::json> Written() const {
    std::vector<nlohmann::json> records;
    std::ifstream in(file_);
    for (std::string line; std::getline(in, line);) {
      records.push_back(nlohmann::json::parse(line, nullptr, false));
    }
    return records;
  }

  static AuditRecord ByOperator(const std::string& what) {
    return {"admin ann", "127.0.0.1:4000", what, "OK", std::nullopt, true};
  }

  ScratchDirectory directory_;
  const std::string file_ = directory_.PathOf("audit.jsonl");
};

TEST_F(AuditLogTest, ARecordSaysWhoFromWhereWhatAndTheOutcome) {
  OpenLog()->Add(
      {"viewer bob", "127.0.0.1:4000", "drain sh", "REFUSED", Refusal::kForbidden, true});
  std::vector<nlohmann::json> records = Written();
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].erase("time"), 1U);
  EXPECT_EQ(records[0].dump(),
            R"({"from":"127.0.0.1:4000","outcome":"REFUSED","process":"sh","refusal":"forbidden",)"
            R"("what":"drain sh","who":"viewer bob"})");
}

TEST_F(AuditLogTest, TextWithNewlinesOrInvalidBytesStaysOneLine) {
  const std::string what = "drain\r\n{\"who\": \"somebody else\"}\n";
  AuditRecord record = ByOperator(what);
  record.who = "\xff\n" + std::string(100'000, 'x');
  OpenLog()->Add(record);
  const std::vector<nlohmann::json> records = Written();
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].at("what").get<std::string>(), what);
  EXPECT_LT(records[0].at("who").get<std::string>().size(), 1000U);
}

TEST_F(AuditLogTest, ARestartAppendsAfterALineThatACrashCutOff) {
  directory_.Write("audit.jsonl", "{\"what\": \"first\"}\n{\"what\": \"cut o");
  OpenLog()->Add(ByOperator("third"));
  const std::vector<nlohmann::json> records = Written();
  ASSERT_EQ(records.size(), 3U);
  EXPECT_EQ(records[0].at("what").get<std::string>(), "first");
  EXPECT_EQ(records[2].at("what").get<std::string>(), "third");
}

TEST_F(AuditLogTest, AFloodOfRefusalsIsSummedUpAndCrowdsOutNoOperator) {
  constexpr uint64_t kEach = 2000;
  {
    const std::shared_ptr<AuditLog> audit = OpenLog();
    for (uint64_t i = 0; i < kEach; ++i) {
      audit->Add({"anonymous", "127.0.0.1:4000", std::to_string(i), "refused", Refusal::kNoToken});
      audit->Add(ByOperator(std::to_string(i)));
    }
    EXPECT_EQ(audit->refusals(Refusal::kNoToken), kEach);
    EXPECT_EQ(audit->refusals(Refusal::kExpired), 0U);
    EXPECT_EQ(audit->lost(), 0U);
  }
  uint64_t operator_lines = 0;
  uint64_t other_lines = 0;
  uint64_t refusals = 0;
  for (const nlohmann::json& record : Written()) {
    if (record.at("who").get<std::string>() == "admin ann") {
      ++operator_lines;
    } else {
      ++other_lines;
      refusals += record.contains("count") ? record.at("count").get<uint64_t>() : 1;
    }
  }
  EXPECT_EQ(operator_lines, kEach);
  EXPECT_EQ(refusals, kEach);
  EXPECT_GE(other_lines, AuditLog::kRefusalsPerSecondMax);
  EXPECT_LT(other_lines, kEach);
}

TEST_F(AuditLogTest, PagesHoldEveryWholeLineOnce) {
  std::string lines;
  for (size_t i = 0; lines.size() < (size_t{5} << 19); ++i) {
    lines.append(std::to_string(i)).append(i % 300, 'x').push_back('\n');
  }
  directory_.Write("audit.jsonl", lines + "unfinished");
  std::string read;
  int pages = 0;
  for (uint64_t end = UINT64_MAX; end > 0; ++pages) {
    const Result<AuditPage> page = ReadAuditPage(file_, end);
    ASSERT_TRUE(page.ok()) << page.status();
    ASSERT_LT(page->begin, end);
    EXPECT_TRUE(page->lines.ends_with('\n'));
    read.insert(0, page->lines);
    end = page->begin;
  }
  EXPECT_EQ(pages, 3);
  EXPECT_TRUE(read == lines);
}

TEST_F(AuditLogTest, AFileThatCannotBeUsedIsNamed) {
  EXPECT_TRUE(Mentions(ReadAuditPage(file_).status().message(), file_));
  std::filesystem::create_directory(file_);
  const Status status = AuditLog::Open(file_, "sh").status();
  EXPECT_EQ(status.code(), Code::kIo);
  EXPECT_TRUE(Mentions(status.message(), file_));
}

}  // namespace
}  // namespace homeport::core
