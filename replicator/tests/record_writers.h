// RecordWriters: users of a World who write one record each, again and again, through any region.
// In the end what each was told last is there: as the record, or in a conflict about it.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/messaging/failover/conflicts.h"
#include "core/messaging/query/records.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

class RecordWriters {
 public:
  explicit RecordWriters(World* world) : world_(*world) {}

  void Start(const std::vector<core::Uin>& users, Instant until) {
    until_ = until;
    for (const core::Uin user : users) {
      ++busy_;
      Next(user);
    }
  }
  bool Done() const { return busy_ == 0; }
  uint64_t written() const { return written_; }
  uint64_t conflicts() const { return conflicts_; }

  // Without `all_is_back` what a dead region acknowledged beyond the cut may be missing.
  void Check(size_t region, bool all_is_back) {
    const std::map<core::Uin, std::set<std::string>> old = OldValues(region);
    for (const auto& [user, last] : told_last_) {
      const auto read = core::ReadRecord(world_.rows(region), world_.shards(), user, kTable, kKey);
      ASSERT_TRUE(read.ok()) << read.status();
      const std::string now = read->record.has_value() ? read->record->value : "";
      const uint32_t takeover =
          core::FindHome(world_.rows(region), world_.shards(), user).epoch.takeover;
      if (!all_is_back && last.version.epoch.takeover < takeover) continue;
      const auto conflicts = old.find(user);
      EXPECT_TRUE(now == last.value ||
                  (conflicts != old.end() && conflicts->second.contains(last.value)))
          << user << " was told that " << last.value << " is written, and has " << now;
    }
  }

 private:
  static constexpr const char* kTable = "notes";
  static constexpr const char* kKey = "one";
  struct Told {
    std::string value;
    core::Stamp version;
  };

  void Next(core::Uin user) {
    if (world_.now() >= until_) {
      --busy_;
      return;
    }
    world_.At(milliseconds(world_.Random(300)), [=, this] {
      const std::string value = std::to_string(++last_value_);
      const core::ClientMessageId once((uint64_t{1} << 41) + last_value_);  // nobody else's
      world_.Do(world_.Random(world_.regions()), core::PutRecord{user, kTable, kKey, value, once},
                [=, this](const core::CommandResult& put) {
                  ASSERT_TRUE(put.status.ok()) << put.status;
                  told_last_[user] = {value, put.version};
                  ++written_;
                  Next(user);
                });
    });
  }

  std::map<core::Uin, std::set<std::string>> OldValues(size_t region) {
    std::map<core::Uin, std::set<std::string>> values;
    std::optional<core::ConflictPlace> next;
    do {
      const core::ConflictPlace after = next.value_or(core::ConflictPlace());
      next.reset();
      for (const core::ListedConflict& one :
           core::ListConflicts(world_.rows(region), world_.shards(), after, &next)) {
        const auto record = core::DecodeRecord(one.old.value);
        if (!record.has_value() || !told_last_.contains(one.owner)) continue;
        values[one.owner].insert(record->value);
        ++conflicts_;
      }
    } while (next.has_value());
    return values;
  }

  World& world_;
  Instant until_{};
  size_t busy_ = 0;
  uint64_t last_value_ = 0;
  uint64_t written_ = 0;
  uint64_t conflicts_ = 0;
  std::map<core::Uin, Told> told_last_;
};

}  // namespace homeport::replicator
