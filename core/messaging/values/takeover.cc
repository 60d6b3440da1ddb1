#include "core/messaging/values/takeover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace homeport::core {

bool Takeover::Kills(Incarnation region) const {
  return std::binary_search(dead.begin(), dead.end(), region);
}

Seq Takeover::CutOf(StreamId stream) const {
  const auto at =
      std::lower_bound(cuts.begin(), cuts.end(), stream,
                       [](const Cut& cut, StreamId wanted) { return cut.stream < wanted; });
  return at != cuts.end() && at->stream == stream ? at->last : Seq(0);
}

Status Takeovers::Learn(Takeover takeover) {
  const auto refuse = [&](std::string why) {
    return Status::BadRequest(fmt::format("failover {}: {}", takeover.number, why));
  };
  if (all_.size() >= kTakeoversMax) return refuse("a cluster can have at most 1024 failovers");
  if (takeover.number != count() + 1)
    return refuse(fmt::format("it is out of sequence, because {} failovers are known", count()));
  if (takeover.dead.empty()) return refuse("it names no failed region");
  if (takeover.Kills(takeover.heir)) return refuse("the successor is one of the failed regions");
  if (IsDead(takeover.heir)) return refuse("the successor was failed over earlier");
  for (const Incarnation dead : takeover.dead) {
    if (IsDead(dead))
      return refuse(fmt::format("incarnation {} was failed over earlier", dead.value()));
  }
  for (const Cut& cut : takeover.cuts) {
    if (!takeover.Kills(cut.stream.incarnation()))
      return refuse("it cuts a stream of a live region");
  }
  all_.push_back(std::move(takeover));
  return {};
}

const Takeover* Takeovers::DeathOf(Incarnation region) const {
  for (const Takeover& takeover : all_) {
    if (takeover.Kills(region)) return &takeover;
  }
  return nullptr;
}

Incarnation Takeovers::HeirOf(Incarnation region) const {
  while (const Takeover* death = DeathOf(region)) region = death->heir;
  return region;
}

Seq Takeovers::CutOf(StreamId stream) const {
  const Takeover* death = DeathOf(stream.incarnation());
  return death == nullptr ? kNoCut : death->CutOf(stream);
}

HomeOf Takeovers::HomeNow(HomeOf recorded) const {
  while (const Takeover* death = DeathOf(recorded.home)) {
    recorded.home = death->heir;
    if (recorded.epoch.takeover < death->number) {
      recorded.epoch = {death->number, 0};
    } else {
      ++recorded.epoch.move;
    }
  }
  return recorded;
}

Takeovers Takeovers::Prefix(uint32_t count) const {
  Takeovers first;
  first.all_.assign(all_.begin(), all_.begin() + std::min(count, this->count()));
  return first;
}

}  // namespace homeport::core
