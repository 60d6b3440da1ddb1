#include "cli/common/who_moves.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <tuple>

#include "cli/common/cluster.h"

namespace homeport::cli {
namespace {

using core::JournalRecord;
using core::JournalState;

constexpr std::string_view kMovesUsersOf = "moves users of ";

// Without the rate, which may differ when the command is given again.
std::string_view WorkOf(const JournalRecord& record) {
  const std::string_view what = record.what;
  return what.substr(0, what.find(" --rate "));
}

bool IsSameWork(const JournalRecord& a, const JournalRecord& b) {
  return a.kind == b.kind && WorkOf(a) == WorkOf(b);
}

// Its arguments are the region where the users come from.
bool BringsHome(const JournalRecord& record) {
  return record.kind == "failback" || record.kind == "refill";
}

bool MovesUsers(const JournalRecord& record) {
  return record.kind == "migrate" || record.kind == "drain" || BringsHome(record);
}

bool Contains(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// Whose users it moves; of one that moves a user by name: none.
std::vector<std::string> RegionsOf(const JournalRecord& record) {
  std::vector<std::string> regions;
  if (!MovesUsers(record)) return regions;
  for (const std::string& line : record.lines) {
    if (!line.starts_with(kMovesUsersOf)) continue;
    regions = SplitCommas(std::string_view(line).substr(kMovesUsersOf.size()));
    break;
  }
  // Who takes users away from there works against it.
  if (BringsHome(record)) regions.emplace_back(WorkOf(record));
  return regions;
}

// "alice" of "alice --to hk"; empty: it moves many.
std::string_view NameOf(const JournalRecord& record) {
  if (record.kind != "migrate" || !RegionsOf(record).empty()) return {};
  const std::string_view work = WorkOf(record);
  return work.substr(0, work.rfind(" --to "));
}

// "0123" of "0123 --keep old"; empty: it resolves none.
std::string_view ConflictOf(const JournalRecord& record) {
  if (record.kind != kResolveKind) return {};
  const std::string_view what = record.what;
  return what.substr(0, what.find(' '));
}

// What both do; empty: nothing.
std::string WhatBothDo(const JournalRecord& a, const JournalRecord& b) {
  const std::string_view conflict = ConflictOf(a);
  if (!conflict.empty() && conflict == ConflictOf(b)) {
    return fmt::format("conflict {} is being resolved", conflict);
  }
  const std::string_view name = NameOf(a);
  if (!name.empty() && name == NameOf(b)) return fmt::format("{} is being moved", Printable(name));
  const std::vector<std::string> others = RegionsOf(b);
  for (const std::string& region : RegionsOf(a)) {
    if (Contains(others, region)) return fmt::format("users of {} are being moved", region);
  }
  return {};
}

bool Lives(const JournalRecord& record, int64_t now_ms) {
  return record.state == JournalState::kRunning && now_ms - record.changed_at_ms <= kSilentMsMax;
}

bool IsBefore(const JournalRecord& a, const JournalRecord& b) {
  return std::tie(a.number, a.writer, a.id) < std::tie(b.number, b.writer, b.id);
}

// What a command that died had begun the same one has ended since. One that wrote later lives.
bool WasEnded(const std::vector<JournalRecord>& records, const JournalRecord& record) {
  return std::any_of(records.begin(), records.end(), [&](const JournalRecord& one) {
    return one.state == JournalState::kDone && IsSameWork(one, record) && IsBefore(record, one) &&
           record.changed_at_ms <= one.changed_at_ms;
  });
}

// "hk" is among them in "sh --to hk,ca --rate 10/s".
bool LeadsTo(const JournalRecord& record, const std::string& region) {
  if (BringsHome(record)) return WorkOf(record) == region;
  constexpr std::string_view kTo = "--to ";
  std::string_view names = record.what;
  const size_t to = names.rfind(kTo);
  if (to == std::string_view::npos) return false;
  names.remove_prefix(to + kTo.size());
  return Contains(SplitCommas(names.substr(0, names.find(" --"))), region);
}

}  // namespace

std::vector<std::string> MovesUsersOf(const std::vector<std::string>& regions) {
  if (regions.empty()) return {};
  return {fmt::format("{}{}", kMovesUsersOf, fmt::join(regions, ", "))};
}

std::optional<Rival> FindRival(const std::vector<JournalRecord>& records, uint64_t own) {
  const auto self = std::find_if(records.begin(), records.end(),
                                 [&](const JournalRecord& one) { return one.id == own; });
  if (self == records.end()) return std::nullopt;
  for (const JournalRecord& one : records) {
    if (IsSameWork(one, *self) || !IsBefore(one, *self)) continue;
    if (!Lives(one, self->changed_at_ms) || WasEnded(records, one)) continue;
    std::string both = WhatBothDo(one, *self);
    if (!both.empty()) return Rival{one, std::move(both)};
  }
  return std::nullopt;
}

std::optional<JournalRecord> FindMoverOf(const std::vector<JournalRecord>& records,
                                         const std::string& name, const std::string& to,
                                         int64_t now_ms) {
  std::optional<JournalRecord> last;
  for (const JournalRecord& one : records) {
    if (!MovesUsers(one) || !LeadsTo(one, to) || one.state == JournalState::kDone) continue;
    const bool with_others = !RegionsOf(one).empty() && Lives(one, now_ms);
    if ((NameOf(one) == name || with_others) && (!last || IsBefore(*last, one))) last = one;
  }
  return last;
}

std::optional<JournalRecord> FindResolver(const std::vector<JournalRecord>& records,
                                          const std::string& conflict, uint64_t own) {
  std::optional<JournalRecord> last;
  const auto place = [](const JournalRecord& one) {
    return std::tuple(one.state == JournalState::kDone, one.number, one.writer, one.id);
  };
  for (const JournalRecord& one : records) {
    const bool is_it = one.kind == kResolveKind && ConflictOf(one) == conflict;
    if (!is_it || one.id == own || one.state == JournalState::kFailed) continue;
    if (!last || place(*last) < place(one)) last = one;
  }
  return last;
}

bool FellSilent(const JournalRecord& record, int64_t now_ms) {
  return MovesUsers(record) && record.state == JournalState::kRunning && !Lives(record, now_ms);
}

}  // namespace homeport::cli
