// Operators: people of a World who write down what they do, as the commands do: in whichever region
// takes it. In the end `homeport history` would say of each thing what came of it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/messaging/model/operations.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

class Operators {
 public:
  explicit Operators(World* world) : world_(*world) {}

  // Returns the id of what begins.
  uint64_t Begin(const std::string& kind) {
    const uint64_t id = works_.size() + 1;
    Work& work = works_[id];
    work.record.id = id;
    work.record.kind = kind;
    work.record.by = "ann@ops1";
    work.at = world_.Random(world_.regions());
    Write(id);
    return id;
  }
  void Moved(uint64_t id) {
    ++works_[id].moved;
    Write(id);
  }
  void End(uint64_t id, core::JournalState state) {
    works_[id].record.state = state;
    Write(id);
  }
  // All has ended, and is written down.
  bool Done() const {
    return std::all_of(works_.begin(), works_.end(), [](const auto& work) {
      return work.second.record.state != core::JournalState::kRunning && !work.second.writing;
    });
  }
  size_t works() const { return works_.size(); }

  // Without `all_is_back` what a dead region was told beyond the cut may be missing.
  void Check(size_t region, bool all_is_back) const {
    const std::vector<core::JournalRecord> history = HistoryOf(region);
    for (const auto& [id, work] : works_) {
      if (!all_is_back && world_.IsDead(work.at)) continue;
      const auto known =
          std::find_if(history.begin(), history.end(),
                       [&, of = id](const core::JournalRecord& record) { return record.id == of; });
      ASSERT_NE(known, history.end()) << "history lacks " << work.record.kind << " " << id;
      EXPECT_EQ(known->state, work.record.state) << "history of " << work.record.kind << " " << id;
      EXPECT_EQ(known->counts, CountsOf(work)) << "history of " << work.record.kind << " " << id;
    }
  }
  // How many of a kind came to this end, as a region tells it.
  size_t CountOf(size_t region, const std::string& kind, core::JournalState state) const {
    const std::vector<core::JournalRecord> history = HistoryOf(region);
    return static_cast<size_t>(
        std::count_if(history.begin(), history.end(), [&](const core::JournalRecord& record) {
          return record.kind == kind && record.state == state;
        }));
  }

 private:
  struct Work {
    core::JournalRecord record;
    uint64_t moved = 0;
    size_t at = 0;  // the region that took it last
    bool writing = false;
    bool changed = false;  // since what is being written
  };

  static std::vector<core::JournalCount> CountsOf(const Work& work) {
    return {{"moved", work.moved}};
  }

  void Write(uint64_t id) {
    Work& work = works_[id];
    work.changed = true;
    if (!work.writing) Send(id);
  }
  void Send(uint64_t id) {
    Work& work = works_[id];
    work.writing = true;
    work.changed = false;
    work.record.counts = CountsOf(work);
    world_.Try(work.at, core::WriteJournal{work.record},
               [=, this](const core::CommandResult& took) {
                 Work& written = works_[id];
                 if (!took.status.ok()) {
                   written.at = (written.at + 1) % world_.regions();
                   world_.At(milliseconds(100), [=, this] { Send(id); });
                   return;
                 }
                 written.writing = false;
                 if (written.changed) Send(id);
               });
  }

  std::vector<core::JournalRecord> HistoryOf(size_t region) const {
    std::vector<core::JournalRecord> records;
    std::optional<core::JournalPlace> next = core::JournalPlace();
    while (next.has_value()) {
      for (core::JournalRecord& record : core::ListJournal(world_.rows(region), *next, &next)) {
        records.push_back(std::move(record));
      }
    }
    return core::MergeJournal(std::move(records));
  }

  World& world_;
  std::map<uint64_t, Work> works_;
};

}  // namespace homeport::replicator
