// The invariants of docs/internals/nodes.md, as far as one node can check them. A planted bug is
// exempt from
// the check that it breaks, because it must show that the simulator's own checkers find it.
#include "core/check.h"
#include "core/planted.h"
#include "replicator/node/node_impl.h"

namespace homeport::replicator {

void Node::Impl::CheckInvariants() {
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    Shard& state = shards[shard.value()];
    const Seq applied = region.AppliedOf(StreamOf(shard));
    CHECK(applied >= state.checked_applied, "no entry is rolled back", shard, applied,
          state.checked_applied);
    state.checked_applied = applied;

    const RelayIndex& relayed = RelayOf(shard).index();
    CHECK(state.flushed <= applied && state.relay_flushed <= relayed.saved(),
          "a copy reports as flushed only what it has stored", shard, state.flushed, applied,
          state.relay_flushed, relayed.saved());
    CHECK(!state.checked_view.IsNewerThan(relayed.view()) ||
              HOMEPORT_PLANTED("freeze-ignored-after-promotion"),
          "the views in a relay stream only get newer", shard);
    if (relayed.view().IsNewerThan(state.checked_view)) state.checked_view = relayed.view();

    CHECK(state.term <= state.epoch, "a term is the epoch of its first grant", shard, state.term,
          state.epoch);
    CHECK(!state.serves || state.term != core::WriterEpoch(), "a follower does not serve", shard);
    CHECK(state.serves || state.confirmed == Round(), "a read index ends with its term", shard);
    CHECK(
        state.primary.node != options.number || (state.serves && state.primary.term == state.term),
        "a node accepts requests only for the term in which it serves", shard, state.term);
  }
  CHECK(shards[0].term <= keeper_term && keeper_term <= shards[0].epoch,
        "the keeper runs under a grant of the leader's term", keeper_term, shards[0].term);
}

void Node::Impl::CheckTrim(ShardId shard, Seq through, Seq relay_through) const {
  if (HOMEPORT_PLANTED("trimmed-by-primary-alone")) return;
  for (const NodeEntry& node : record.nodes) {
    if (!node.is_listed()) continue;
    const Heartbeat* beat = node.number == options.number ? &own : peers.Last(node.number);
    CHECK(beat != nullptr && beat->copy == node.copy,
          "a listed copy that has not reported holds trimming", shard, node.copy);
    const ShardBeat& reported = beat->shards[shard.value()];
    CHECK(through <= reported.flushed && relay_through <= reported.relay_flushed,
          "no stream is trimmed beyond what a listed copy has flushed", shard, node.copy, through,
          relay_through);
  }
}

}  // namespace homeport::replicator
