#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/model/operations.h"
#include "core/text.h"

namespace homeport::core {

// Operators' orders and their journal (operations.h).

namespace {

Status NotShardZero() {
  return Status::BadRequest("only shard 0 stores admin commands");
}

}  // namespace

// Two operators at once: what was ordered first counts, and the other is told.
CommandResult Evaluator::Impl::operator()(const OrderRegion& command) {
  if (shard() != ShardId(0)) return Refused(NotShardZero());
  RegionState state = command.state;
  if (Status bad = CheckRegionState(state); !bad.ok()) return Refused(std::move(bad));
  std::string key = RegionStateKey(state.region, static_cast<uint8_t>(state.order), options.self);
  const std::optional<Row> own = view.Find(key);
  std::vector<RegionState> known = LoadRegionStates(view.store());
  if (own.has_value()) {
    if (auto drafted = DecodeRegionState(own->value)) MergeState(std::move(*drafted), &known);
  }
  const RegionState* last = FindState(known, state.region, state.order);
  CommandResult result;
  if (last != nullptr && last->SameOrder(state)) return result;
  if (last != nullptr && last->number >= state.number) {
    return Refused(
        Status::Refused(fmt::format("{} was first: {} of incarnation {} was switched {} at {}; "
                                    "check `homeport status` before you run the command again",
                                    last->by, OrderName(last->order), last->region.value(),
                                    last->on ? "on" : "off", FormatTime(last->at_ms))));
  }
  state.writer = options.self;
  // The number rises with every order that is taken, so it is the version, too.
  Put(key, {{}, Version(state.number)}, EncodeRegionState(state));
  result.changed = true;
  return result;
}

CommandResult Evaluator::Impl::operator()(const WriteJournal& command) {
  if (shard() != ShardId(0)) return Refused(NotShardZero());
  JournalRecord record = command.record;
  if (Status bad = CheckJournal(record); !bad.ok()) return Refused(std::move(bad));
  std::string key = JournalKey(options.self, record.id);
  const std::optional<Row> row = view.Find(key);
  std::optional<JournalRecord> before;
  if (row.has_value() && !row->deleted) before = DecodeJournal(row->value);
  record.writer = options.self;
  record.changed_at_ms = now_ms();
  record.begun_at_ms = before.has_value() ? before->begun_at_ms : now_ms();
  record.number = before.has_value() ? before->number : NextJournalNumber();
  // Several may write of one work: who ordered a takeover, and its heir.
  if (before.has_value()) record = MergeJournal({*before, record}).front();
  CommandResult result;
  result.number = record.number;
  result.changed = true;
  Put(key, {{}, row.has_value() ? row->stamp.version + 1 : kFirst}, EncodeJournal(record));
  return result;
}

// Above all that is known, of whatever region. When there are too many of this one the oldest of
// the kind that has most goes: a thousand conflicts that are resolved push no failover out.
uint64_t Evaluator::Impl::NextJournalNumber() {
  struct Kind {
    size_t records = 0;
    uint64_t oldest = 0;  // its number
    uint64_t oldest_id = 0;
  };
  size_t own = 0;
  std::map<std::string, Kind> kinds;
  std::optional<JournalPlace> next = JournalPlace();
  while (next.has_value()) {
    for (const JournalRecord& record : ListJournal(view.store(), *next, &next)) {
      last_journal = std::max(last_journal, record.number);
      if (record.writer != options.self) continue;
      ++own;
      Kind& kind = kinds[record.kind];
      if (kind.records++ > 0 && record.number > kind.oldest) continue;
      kind.oldest = record.number;
      kind.oldest_id = record.id;
    }
  }
  if (own >= kJournalMax) {
    const auto most = std::max_element(
        kinds.begin(), kinds.end(),
        [](const auto& a, const auto& b) { return a.second.records < b.second.records; });
    std::string key = JournalKey(options.self, most->second.oldest_id);
    if (const std::optional<Row> row = view.Find(key); row.has_value() && !row->deleted) {
      Delete(key, {{}, row->stamp.version + 1});
    }
  }
  return ++last_journal;
}

CommandResult Evaluate(Evaluator::Impl& shard, const EnableFormat& command) {
  if (command.format != kChatFormat) {
    return Refused(
        Status::BadRequest(fmt::format("this version cannot enable format {}", command.format)));
  }
  CommandResult result;
  result.changed = !shard.view.FindLive(FormatKey()).has_value();
  // Every region would write the same row.
  if (result.changed) shard.Put(FormatKey(), {{}, Version(command.format)}, "");
  return result;
}

}  // namespace homeport::core
