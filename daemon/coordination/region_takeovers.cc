#include "daemon/coordination/region_takeovers.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "coordination/backends/open.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/model/rows.h"

namespace homeport::router {

using coordination::Answer;
using core::Instant;

namespace {

constexpr core::Duration kLookEvery = std::chrono::seconds(1);
constexpr core::Duration kLookAtRescueEvery = std::chrono::milliseconds(50);
// Entries count as missing once none of them has arrived for this long.
constexpr core::Duration kPullPatience = std::chrono::seconds(5);
constexpr core::Duration kCallTimeout = std::chrono::seconds(2);

}  // namespace

std::vector<coordination::IncarnationRecord> IncarnationsOf(const core::ClusterConfig& config) {
  std::vector<coordination::IncarnationRecord> all;
  for (const core::RegionConfig& region : config.regions) {
    all.push_back({region.incarnation, region.name, coordination::IncarnationState::kLive, {}});
  }
  return all;
}

std::vector<std::string> JournalLinesOf(const core::ClusterConfig& config,
                                        const core::Takeover& takeover) {
  std::vector<std::string> lines = {fmt::format("takeover {}", takeover.number)};
  const size_t cuts_per_line = takeover.cuts.size() / (core::kJournalLinesMax - 1) + 1;
  for (size_t i = 0; i < takeover.cuts.size(); ++i) {
    const core::Cut& cut = takeover.cuts[i];
    const core::RegionConfig* region = config.FindRegion(cut.stream.incarnation());
    const std::string stream =
        fmt::format("{}/{}", region != nullptr ? region->name : "?", cut.stream.shard().value());
    if (i % cuts_per_line == 0) {
      lines.push_back(fmt::format("{} counts up to entry {}", stream, cut.last.value()));
    } else {
      lines.back() += fmt::format(", {} to {}", stream, cut.last.value());
    }
  }
  for (std::string& line : lines) line.resize(std::min(line.size(), core::kJournalWhatMax));
  return lines;
}

uint64_t CountInherited(const core::StoreView& store, uint16_t shards,
                        const core::Takeovers& takeovers) {
  uint64_t users = 0;
  for (uint16_t shard = 0; shard < shards; ++shard) {
    const std::string prefix = core::TablePrefix(core::ShardId(shard), core::Table::kAccount);
    store.Scan(prefix, core::PrefixEnd(prefix), [&](std::string_view, std::string_view value) {
      const auto row = core::DecodeRow(value);
      const auto account = row && !row->deleted ? core::DecodeAccount(row->value) : std::nullopt;
      if (!account || account->kind != core::AccountKind::kUser) return true;
      // It may have moved on since.
      const core::HomeOf now = takeovers.HomeNow({account->home, account->epoch});
      users += now.epoch.takeover == takeovers.count();
      return true;
    });
  }
  return users;
}

core::Result<std::unique_ptr<RegionTakeovers>> RegionTakeovers::Open(
    core::Context& context, const core::ClusterConfig& config, const core::RegionConfig& region) {
  std::optional<Linked> linked;
  if (config.coordination.kind != core::CoordinationKind::kNone) {
    ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
    // All rows: who takes part, who answered, who holds a lease. Few of them ever change.
    linked.emplace(Linked{std::move(client), coordination::Mirror(""),
                          coordination::TakeoverClerk(region.incarnation, IncarnationsOf(config),
                                                      coordination::NewToken())});
    if (config.coordination.failover_seconds > 0) {
      linked->failover.emplace(region.incarnation, IncarnationsOf(config),
                               std::chrono::seconds(config.coordination.failover_seconds));
    }
  }
  return std::unique_ptr<RegionTakeovers>(
      new RegionTakeovers(std::move(linked), context, config, region.incarnation));
}

std::optional<int> RegionTakeovers::fd() const {
  if (!linked_) return std::nullopt;
  return linked_->client->fd();
}

std::optional<core::TakeoverState> RegionTakeovers::Turn(Instant now, const core::StoreView& rows,
                                                         const Missing& missing, bool may_begin) {
  if (!linked_) return std::nullopt;
  auto& [client, mirror, clerk, watching, asking, failover, begin, beginning] = *linked_;
  uint64_t number = 0;
  Answer answer;
  while (client->Take(&number, &answer)) {
    if (number == watching) {
      watching = 0;
      mirror.OnAnswer(now, answer);
    } else if (number == asking) {
      asking = 0;
      clerk.OnAnswer(now, answer);
      TellTrouble();
    } else if (number == beginning) {
      beginning = 0;
      begin->OnAnswer(now, answer);
    }
  }
  std::optional<core::TakeoverState> news;
  if (mirror.complete()) {
    if (!mirror.TakeChanges().empty() || !known_) news = Look();
    // A follower watches the leases too: only a region that was seen with one is failed over.
    if (failover) LookForTheDead(now, rows, missing, may_begin);
  }
  if (watching == 0) {
    if (auto request = mirror.Next(now))
      watching = client->Begin(std::move(*request), kCallTimeout);
  }
  if (asking == 0) {
    if (auto request = clerk.Next(now, core::WallNow())) {
      asking = client->Begin(std::move(*request), kCallTimeout);
    }
  }
  return news;
}

// One that cannot be begun is looked for again after as long as the first time.
void RegionTakeovers::LookForTheDead(Instant now, const core::StoreView& rows,
                                     const Missing& missing, bool may_begin) {
  auto& [client, mirror, clerk, watching, asking, failover, begin, beginning] = *linked_;
  std::optional<core::Incarnation> dead;
  if (now >= look_at_) {
    look_at_ = now + (rescue_ != nullptr ? kLookAtRescueEvery : kLookEvery);
    std::set<core::Incarnation> closed;
    for (const core::RegionState& state : core::LoadRegionStates(rows)) {
      if (state.on) closed.insert(state.region);  // drained or blocked
    }
    dead = failover->Look(now, mirror.rows(), closed);
    if (!failover->NextDeadline()) has_refused_ = false;
  }
  if (rescue_ != nullptr && rescue_->is_over()) rescue_.reset();
  if (dead && may_begin && rescue_ == nullptr) {
    rescue_ = std::make_unique<StreamRescue>(context_, config_, *dead);
    lacked_ = UINT64_MAX;
    look_at_ = now + kLookAtRescueEvery;
  }
  if (rescue_ == nullptr || rescue_->is_ending()) return;
  if (begin == nullptr) {
    const std::optional<uint64_t> lacked = MissingAfterRescue(now, rows, missing);
    if (!lacked) return;
    if (!MayGiveUp(rescue_->dead(), *lacked)) return rescue_->End(false);
    core::LogWarn("failover_without_operator", {{"dead", std::to_string(rescue_->dead().value())}});
    begin = std::make_unique<coordination::BeginTakeover>(
        coordination::TakeoverOrder{
            {rescue_->dead()}, self_, kNobody, core::WallNow(), core::RandomBits() | 1, true},
        configured_, coordination::NewToken());
  }
  if (beginning != 0) return;
  if (begin->result()) {
    if (!begin->result()->ok()) {
      core::LogWarn("failover_not_begun", {{"why", begin->result()->ToString()}});
    }
    rescue_->End(begin->result()->ok());
    begin.reset();
    return;
  }
  if (auto request = begin->Next(now)) beginning = client->Begin(std::move(*request), kCallTimeout);
}

std::optional<uint64_t> RegionTakeovers::MissingAfterRescue(Instant now,
                                                            const core::StoreView& rows,
                                                            const Missing& missing) {
  const std::optional<StreamRescue::Positions> committed = rescue_->committed();
  if (!committed) return std::nullopt;
  uint64_t lacked = 0;
  for (const auto& [stream, last] : *committed) {
    lacked += last - std::min(last, core::AppliedSeq(rows, stream).value());
  }
  lacked = std::max(lacked, missing(rescue_->dead()));
  if (lacked < std::exchange(lacked_, lacked)) pull_until_ = now + kPullPatience;
  if (lacked > 0 && !committed->empty() && now < pull_until_) return std::nullopt;
  return lacked;
}

bool RegionTakeovers::MayGiveUp(core::Incarnation dead, uint64_t missing) {
  if (missing <= max_missing_) return true;
  const std::string what = fmt::format("{} --to {}", NameOf(dead), NameOf(self_));
  const std::string why = fmt::format(
      "{} entries are missing, and failover_max_missing is {}; start {} again, or see `homeport "
      "region failover plan {}`",
      missing, max_missing_, NameOf(dead), what);
  core::LogError("failover_refused", {{"dead", NameOf(dead)}, {"why", why}});
  if (std::exchange(has_refused_, true)) return false;
  refusal_ = core::JournalRecord{.id = core::RandomBits() | 1,
                                 .kind = "failover",
                                 .what = what,
                                 .by = kNobody,
                                 .program = "homeportd",
                                 .region = dead,
                                 .state = core::JournalState::kFailed,
                                 .counts = {{"missing", missing}},
                                 .lines = {why}};
  return false;
}

const std::string& RegionTakeovers::NameOf(core::Incarnation region) const {
  return std::ranges::find(configured_, region, &coordination::IncarnationRecord::number)->region;
}

std::optional<core::TakeoverState> RegionTakeovers::Look() {
  const coordination::RowMap& rows = linked_->mirror.rows();
  linked_->clerk.Look(rows);
  const auto row = rows.find(std::string(coordination::kTakeoversKey));
  core::TakeoverState state;
  const uint64_t attempt_before = last_attempt_;
  if (row != rows.end()) {
    auto record = coordination::DecodeTakeoverRecord(row->second.value);
    if (!record.ok()) {
      core::LogError("takeovers_unreadable", {{"why", record.status().message()}});
      return std::nullopt;
    }
    begun_by_ = record->by;
    order_ = record->order;
    last_attempt_ = record->last_attempt;
    state = std::move(record->state);
  }
  if (known_ == state && last_attempt_ == attempt_before) return std::nullopt;
  known_ = state;
  return state;
}

void RegionTakeovers::TellTrouble() {
  const std::string& why = linked_->clerk.trouble().message();
  if (why == trouble_) return;
  trouble_ = why;
  if (!why.empty()) core::LogWarn("takeover_waits", {{"why", why}});
}

std::optional<Instant> RegionTakeovers::NextDeadline() const {
  if (!linked_) return std::nullopt;
  std::optional<Instant> next;
  const auto add = [&](uint64_t under_way, const std::optional<Instant>& due) {
    if (under_way == 0 && due) next = next ? std::min(*next, *due) : *due;
  };
  add(linked_->watching, linked_->mirror.NextDeadline());
  add(linked_->asking, linked_->clerk.NextDeadline());
  if (linked_->failover && linked_->mirror.complete()) add(0, look_at_);
  if (linked_->begin != nullptr) add(linked_->beginning, linked_->begin->NextDeadline());
  return next;
}

void RegionTakeovers::Tell(coordination::TakeoverAnswer answer) {
  if (linked_) linked_->clerk.Tell(std::move(answer));
}

}  // namespace homeport::router
