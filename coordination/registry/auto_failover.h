// AutoFailover: gives up a region that has lost its lease, where the cluster's configuration allows
// that without an operator.
//
//   it held its lease --(gone)--> counted --(for so long, and all others hold theirs)--> ordered
//
// Every region decides alone, by the same rows, and only the heir acts: the one with the lowest
// number that holds its lease and is open to users. Where orders differ for a moment, since they
// are replicated, nobody acts, or two do: the store lets one of them. A region that was never seen
// with a lease is not given up: it may be on its way into the cluster. Two at once are left to an
// operator: it may be the store that was away. So is one that is drained or blocked: somebody is at
// work there.
//
// REQUIRES: fence = lease, so that whoever lacks its lease accepts no writes. Pure; not thread
// safe. docs/internals/coordination.md, "Without an operator".
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "coordination/registry/takeover_registry.h"
#include "core/time.h"

namespace homeport::coordination {

class AutoFailover {
 public:
  // `configured`: the regions of the configuration.
  AutoFailover(core::Incarnation self, std::vector<IncarnationRecord> configured,
               core::Duration after)
      : self_(self), configured_(std::move(configured)), after_(after) {}

  // Again and again, with all rows of the store; `closed`: the regions that are drained or blocked.
  // Whom to give up now; it is said once, and counted anew.
  std::optional<core::Incarnation> Look(core::Instant now, const RowMap& rows,
                                        const std::set<core::Incarnation>& closed = {});
  std::optional<core::Instant> NextDeadline() const;

 private:
  std::optional<core::Incarnation> WhoLacksItsLease(const RowMap& rows,
                                                    const std::set<core::Incarnation>& closed);

  const core::Incarnation self_;
  const std::vector<IncarnationRecord> configured_;
  const core::Duration after_;
  std::set<core::Incarnation> seen_;  // with a lease
  std::optional<core::Incarnation> lacking_;
  core::Instant since_;
};

}  // namespace homeport::coordination
