// Applier: applies the entries of one stream to the region's store, in order, one batch each.
//
// What the store cannot take now (a full disk) is tried again a little later; nothing is ever
// skipped. An entry that cannot be understood stops the region: going on without it would make this
// region differ from the others for ever.
//
// Not thread safe. Design section 5, rule 2.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/messaging/entries/entry.h"
#include "core/store/store.h"
#include "core/time.h"
#include "replicator/outbox.h"

namespace homeport::replicator {

class Applier {
 public:
  // `store` outlives it.
  // With `waits_for_cuts`, an entry that announces a failover waits until the failed regions'
  // streams are applied up to their cuts. A follower can read the entry before that.
  Applier(StreamId stream, core::ApplyContext context, core::Store* store,
          bool waits_for_cuts = false);

  // Applies entry applied() + 1, which takes `log_bytes` in the stream; its news and intents go to
  // `out`. False when it was not applied: the store refused it (blocked() until it takes one) or
  // the entry is corrupt (the region stops).
  bool Apply(Instant now, std::string_view payload, uint64_t log_bytes, Outbox* out);
  bool Apply(Instant now, std::string_view payload, Outbox* out) {
    return Apply(now, payload, payload.size(), out);
  }

  Seq applied() const { return applied_; }
  // The last entry that another region acts on: it has an intent for one, or changes a home.
  Seq last_awaited() const { return last_awaited_; }
  // The last entry with an intent for a shard of this region.
  Seq last_for_own_shards() const { return last_for_own_shards_; }
  // When the last applied entry was written at its home; 0 when none was since the start.
  core::WallMs written_at() const { return written_at_; }
  // The store refused the last entry, or it waits for cuts. Apply tries again from NextDeadline().
  bool blocked() const { return retry_at_.has_value(); }
  // Returns the store's error while it refuses the entry, and an empty string otherwise.
  const std::string& store_error() const { return store_error_; }
  std::optional<Instant> NextDeadline() const { return corrupt_ ? std::nullopt : retry_at_; }

 private:
  void NoteNeeded(const std::vector<core::Position>& deps, core::WriteBatch* batch) const;
  bool MayLearn(const core::Takeover& takeover) const;
  void Refused(Instant now, const core::Status& status, Outbox* out);

  const StreamId stream_;
  const core::ApplyContext context_;
  core::Store* store_;
  const bool waits_for_cuts_;
  Seq applied_;
  Seq last_awaited_;
  Seq last_for_own_shards_;
  core::WallMs written_at_{0};
  std::optional<Instant> retry_at_;
  std::string store_error_;
  bool corrupt_ = false;
};

}  // namespace homeport::replicator
