#include "replicator/intent_keeper.h"

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

constexpr uint64_t kLookedAtMax = 1 << 20;  // bytes of entries, before the shard goes on
constexpr size_t kRowsPerSearch = 1024;     // looked at before the shard goes on with its work

}  // namespace

IntentKeeper::IntentKeeper(StreamId stream, uint16_t shards, uint64_t session_base,
                           std::vector<uint8_t> replicas, const core::StoreView* store,
                           std::set<Incarnation> roles)
    : stream_(stream),
      shards_(shards),
      store_(store),
      reader_({.stream = stream, .session_base = session_base}, std::move(replicas)) {
  for (const Incarnation role : roles) unsettled_[role] = {};
}

// ---- events

void IntentKeeper::SetAway(Instant now, const std::vector<AwayIntents>& away, Outbox* out) {
  const bool fewer_or_more = away.size() != away_.size() ||
                             std::any_of(away.begin(), away.end(), [&](const AwayIntents& one) {
                               return !away_.contains(one.region);
                             });
  stale_.clear();
  for (auto& [role, search] : unsettled_) search.at = search.begin;
  searching_ = true;
  if (!fewer_or_more) return;
  for (const auto& [region, done] : away_) unsettled_[region] = {};
  away_.clear();
  reader_.Stop();
  applied_ = Seq(0);
  ++reading_;
  for (const AwayIntents& one : away) away_[one.region] = one.done;
  if (away_.empty()) return;
  Seq from = qq::kSeqMax;
  for (const AwayIntents& one : away) from = std::min(from, one.done);
  reader_.Start(now, from + 1, out);
}

void IntentKeeper::Answer(Instant now, uint8_t replica, qq::ReadAnswer answer, Outbox* out) {
  reader_.Answer(now, replica, std::move(answer), out);
  // An earlier life had come further than its last report says: nothing is trimmed before.
  if (const auto gap = reader_.gap()) reader_.Start(now, *gap, out);
}

// ---- drafting

IntentKeeper::Progress IntentKeeper::Draft(core::Evaluator* evaluator, uint64_t bytes_max) {
  if (stale_.empty() && searching_) SearchStale();
  while (!stale_.empty() && evaluator->draft_bytes() < bytes_max) {
    evaluator->DropKept(stale_.back());
    stale_.pop_back();
  }
  Progress drafted{reading_, Seq(0)};
  uint64_t looked_at = 0;
  const RunQueue& waiting = reader_.waiting();
  while (!waiting.empty() && evaluator->draft_bytes() < bytes_max && looked_at < kLookedAtMax) {
    drafted.through = waiting.seq();
    looked_at += core::EntryBytes(waiting.payload());
    for (const core::EntryIntent& one :
         core::IntentsOfEntry(stream_, waiting.seq(), waiting.payload())) {
      const auto away = away_.find(one.region);
      if (away == away_.end() || one.intent.seq <= away->second) continue;
      const core::Cursor consumed =
          core::ReadCursor(*store_, one.region, stream_, one.intent.shard);
      if (core::Cursor{one.intent.seq, one.intent.index} <= consumed) continue;
      evaluator->Keep(one.region, one.intent);
    }
    reader_.Pop();
  }
  return drafted;
}

// One portion of a round: rows of regions that are not away, as long as they may be consumed.
void IntentKeeper::SearchStale() {
  size_t looks = kRowsPerSearch;
  std::erase_if(unsettled_, [&](const auto& at) { return away_.contains(at.first); });
  for (auto at = unsettled_.begin(); at != unsettled_.end() && looks > 0;) {
    at = SearchStaleOf(at->first, &looks) ? unsettled_.erase(at) : std::next(at);
  }
  searching_ = looks == 0;
}

// True: `role` has no rows any more.
bool IntentKeeper::SearchStaleOf(Incarnation role, size_t* looks) {
  std::vector<core::Cursor> consumed;
  for (uint16_t shard = 0; shard < shards_; ++shard) {
    consumed.push_back(core::ReadCursor(*store_, role, stream_, core::ShardId(shard)));
  }
  const core::Cursor last = *std::max_element(consumed.begin(), consumed.end());
  const std::string prefix = core::KeptPrefix(stream_, role);
  Search& search = unsettled_.at(role);
  bool none = search.at == search.begin;  // so far
  bool whole = true;
  store_->Scan(std::max(search.at, prefix), core::PrefixEnd(prefix),
               [&](std::string_view key, std::string_view value) {
                 const core::IntentPlace place = core::PlaceOfKeptKey(key);
                 const core::Cursor cursor{place.seq, place.index};
                 const auto row = core::DecodeRow(value);
                 const bool gone = !row.has_value() || row->deleted;
                 if (*looks == 0 || (!gone && cursor > last)) return whole = false;
                 --*looks;
                 search.at = std::string(key) + '\0';
                 if (gone) {
                   if (none) search.begin = search.at;
                   return true;
                 }
                 none = false;
                 const auto kept = core::DecodePendingIntent(row->value);
                 if (kept.has_value() && kept->target.shard.value() < shards_ &&
                     cursor <= consumed[kept->target.shard.value()]) {
                   stale_.emplace_back(key);
                 }
                 return true;
               });
  return whole && none;
}

// ---- state

Seq IntentKeeper::through(Incarnation region) const {
  const auto at = away_.find(region);
  return at == away_.end() ? Seq(0) : std::max(at->second, applied_);
}

}  // namespace homeport::replicator
