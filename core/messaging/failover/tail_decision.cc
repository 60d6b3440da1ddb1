#include "core/messaging/failover/tail_decision.h"

namespace homeport::core {

bool IsUnchangedSince(uint32_t takeover, const Stamp& stamp, const Stamp& last_change) {
  return last_change.epoch.takeover < takeover && last_change < stamp;
}

TailDecision DecideTailRow(const TailRowFacts& facts) {
  // A version arrives again, and late, if a successor forwarded it and then failed too. The
  // conflict is checked as well as the note because release 9b9a805 kept only one failover's note.
  if (facts.note && facts.stamp < facts.note->stamp) return {};
  if (facts.conflict && facts.stamp < *facts.conflict) return {};

  TailDecision decision;
  decision.is_free = IsUnchangedSince(facts.takeover, facts.stamp, facts.last_change) ||
                     (facts.note && facts.note->as == facts.last_change);
  // A conflict on a free row records a value that was refused. It is retried, because the refusal
  // may have been for lack of a row that has arrived since.
  decision.drops_conflict = facts.note && facts.conflict && decision.is_free;
  const bool is_repeated = facts.note && facts.stamp == facts.note->stamp;
  if (is_repeated && !decision.drops_conflict) return {};
  decision.lists_conflict = !is_repeated;
  if (facts.is_equal) {
    decision.action = TailAction::kAccept;
  } else {
    decision.action = decision.is_free ? TailAction::kApply : TailAction::kConflict;
  }
  return decision;
}

}  // namespace homeport::core
