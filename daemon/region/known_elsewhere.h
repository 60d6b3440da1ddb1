// KnownElsewhere: what the other regions know of this one that must keep it from serving. They are
// asked at its start, each once.
//
//   it was taken over            the coordination store says so too, but may be away
//   its directory is an old copy, put back with its replicas: nothing in it can tell, but the
//   others have entries of its streams that it lacks. It would write other entries in their places.
//
// Such a region gives out what it has and serves nobody (tail_host.h); it comes back as a new
// incarnation. Of one replica's directory alone: quorum_queue/admitter.h. Pure.
// docs/internals/return.md.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/ids.h"
#include "core/status.h"
#include "replicator/region.h"
#include "router/wire/views.h"

namespace homeport::router {

class KnownElsewhere {
 public:
  // `name`: of its region, for the commands that the operator is told.
  KnownElsewhere(core::Incarnation self, std::string name) : self_(self), name_(std::move(name)) {}

  // What another region says of itself.
  void Take(const RegionReport& report);
  // Whether Check could find something new.
  bool IsDue() const { return !over_.empty() || !known_.empty(); }
  // kFenced, with a sentence for the operator: it must not go on. A shard is compared once its
  // writer has found what its replicas hold; all that was ever committed is among it.
  core::Status Check(const replicator::RegionStatus& own);

 private:
  struct Known {
    RegionReport::Stream stream;
    std::string region;
  };
  const core::Incarnation self_;
  const std::string name_;
  std::vector<Known> known_;  // of own streams, by each region that said so
  std::string over_;          // who says that it was taken over
};

}  // namespace homeport::router
