// NodeFailover is a node's part in failing over another region.
//
// It keeps the newest FailoverView that the node has seen, in the global coordination store or in a
// relay stream. The primaries freeze by appending that view (relay_streams/shard_relay.h). The
// leader reports the region's positions once every relay stream is frozen, and confirms once the
// cuts are applied. Nothing needs a flush, because all of it is committed in the relay streams.
//
// It does no I/O and reads no clock. Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "replicator/region.h"
#include "replicator/relay_streams/shard_relay.h"

namespace homeport::replicator {

class NodeFailover {
 public:
  using Relays = std::vector<std::unique_ptr<ShardRelay>>;

  // `region` and `relays` must outlive it.
  NodeFailover(const RegionOptions& options, const Region* region, const Relays* relays);

  void See(const FailoverView& view);
  // Returns the committed failovers that the Region may know, if it does not know them all yet.
  // A failover may be known only when the failed regions' streams are applied up to its cuts.
  std::optional<TakeoverStateKnown> Learnable() const;
  // Reports or confirms, if this node is the leader and the time has come.
  void EndOfTurn(Instant now, bool is_leader, Outbox* out);

  const FailoverView& view() const { return view_; }
  // Fills in the attempt that the region takes part in, and what it waits for.
  void AddTo(TakeoverStatus* status) const;
  std::optional<Instant> NextDeadline() const { return tell_at_; }

 private:
  bool IsFrozen(const core::TakeoverAttempt& attempt) const;
  bool IsSettled(const core::TakeoverAttempt& attempt) const;
  std::vector<core::Cut> Positions(const core::TakeoverAttempt& attempt) const;
  std::vector<core::Cut> Missing(const std::vector<core::Cut>& cuts) const;

  const Incarnation self_;
  std::vector<Incarnation> regions_;
  const core::Duration tell_every_;
  const Region* const region_;
  const Relays* const relays_;
  FailoverView view_;
  std::optional<Instant> tell_at_;  // When to repeat the last report or confirmation.
};

}  // namespace homeport::replicator
