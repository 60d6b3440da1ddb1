#include "router/directory/directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/check.h"
#include "core/messaging/query/queries.h"

namespace homeport::router {

using core::HomeOf;
using core::Incarnation;
using core::Status;
using core::Uin;

Directory::Directory(const core::ClusterConfig* config, Incarnation self,
                     const core::StoreView* store, const RegionStates* states)
    : config_(config), self_(self), store_(store), states_(states) {}

HomeOf Directory::Home(Uin uin) const {
  return core::FindHome(*store_, config_->shards, uin);
}

std::string Directory::RegionName(Incarnation incarnation) const {
  const core::RegionConfig* region = config_->FindRegion(incarnation);
  return region != nullptr ? region->name : fmt::format("incarnation {}", incarnation.value());
}

Status Directory::ServedHere(Uin uin) const {
  return ServedHere(uin, Home(uin));
}

Status Directory::ServedHere(Uin uin, const HomeOf& recorded) const {
  const core::Takeovers& takeovers = states_->takeovers();
  HomeOf home = recorded;
  if (takeovers.IsDead(home.home)) home = Home(uin);
  // Its shard does not act by all takeovers yet.
  if (takeovers.IsDead(home.home)) {
    const HomeOf heir = takeovers.HomeNow(home);
    if (heir.home != self_) return Moved(fmt::format("{}", uin.value()), heir);
    return Status::Unavailable(fmt::format("{} is still completing the failover of {}; try again",
                                           RegionName(self_), RegionName(home.home)));
  }
  if (home.home == self_ && home.adopted) return {};
  if (home.home == self_) {
    return Status::Unavailable(
        fmt::format("{} is moving here, to {}; try again", uin.value(), RegionName(self_)));
  }
  return Moved(fmt::format("{}", uin.value()), home);
}

Status Directory::LivesSomewhere(Uin uin, const HomeOf& home) const {
  if (home.home == self_ || config_->FindRegion(home.home) != nullptr) return {};
  return Moved(fmt::format("{}", uin.value()), home);
}

Status Directory::BornHere(Uin uin) const {
  const HomeOf birth{.home = core::BirthIncarnation(uin), .epoch = {}, .known = false};
  return ServedHere(uin, birth);
}

Status Directory::NameServedHere(std::string_view name) const {
  const Incarnation recorded = NamePartitionHome(name, *config_);
  const Incarnation home = states_->takeovers().HeirOf(recorded);
  if (home != self_) {
    return Moved("the partition of the name " + Quoted(name),
                 {.home = home, .epoch = {}, .known = false});
  }
  if (recorded == self_) return {};
  const core::ShardId shard = core::ShardOfName(name, config_->shards);
  if (core::ActingBy(*store_, shard).HeirOf(recorded) == self_) return {};
  return Status::Unavailable(fmt::format("{} is still completing the failover of {}; try again",
                                         RegionName(self_), RegionName(recorded)));
}

Status Directory::Moved(const std::string& what, const HomeOf& home) const {
  if (config_->FindRegion(home.home) == nullptr) {
    return Status::BadRequest(
        fmt::format("{} belongs to incarnation {}, which is not a region of cluster {}", what,
                    home.home.value(), config_->cluster));
  }
  RETURN_IF_ERROR(states_->CheckUnblocked(home.home));
  return Status::Moved(home.home, home.epoch,
                       fmt::format("{} is homed in {}, not in {}; send the request there", what,
                                   RegionName(home.home), RegionName(self_)));
}

}  // namespace homeport::router
