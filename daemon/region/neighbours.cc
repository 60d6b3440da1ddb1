#include "daemon/region/neighbours.h"

#include <algorithm>
#include <utility>

#include "core/io/files.h"
#include "router/requests/strangers.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

namespace {

constexpr core::Duration kAskEvery = std::chrono::seconds(1);
// While somebody has not said a word yet, and for so long. What is asked before a connection stands
// is lost.
constexpr core::Duration kAskFirstEvery = std::chrono::milliseconds(50);
constexpr core::Duration kAskFirstFor = std::chrono::seconds(3);

bool SamePlaces(const std::vector<QueueGroup>& a, const std::vector<QueueGroup>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const QueueGroup& x, const QueueGroup& y) {
                      return x.id == y.id && x.endpoints == y.endpoints;
                    });
}

}  // namespace

Neighbours::Neighbours(const core::ClusterConfig& config, core::Incarnation self)
    : config_(config),
      region_(config.FindRegion(self)->name),
      key_(core::SnapshotKey::FromSecret(config.secret)) {
  for (const core::RegionConfig& region : config.regions) {
    if (region.incarnation != self) neighbours_.try_emplace(region.incarnation);
  }
}

core::Status Neighbours::Connect(core::Context& context) {
  for (auto& [region, neighbour] : neighbours_) {
    RegionLinkOptions link = LinkBetween(config_, region_, *config_.FindRegion(region));
    link.when_down = core::WhenDown::kDrop;
    // It asks for all users here: no limit of one.
    link.new_identity = SealedIdentities(key_, SealedRole::kFront);
    link.watch = [this](core::DealerSocket& socket, core::Reconnects& reconnects) {
      if (poller_ != nullptr) WatchWith(poller_)(socket, reconnects);
    };
    ASSIGN_OR_RETURN(neighbour.link, RegionLink::Connect(context, std::move(link)));
  }
  return {};
}

void Neighbours::AddTo(core::Poller* poller) const {
  for (const auto& [region, neighbour] : neighbours_) neighbour.link->AddTo(poller);
}

void Neighbours::KeepAddingTo(core::Poller* poller) {
  poller_ = poller;
  AddTo(poller);
}

std::vector<Neighbours::News> Neighbours::Turn(core::Instant now) {
  std::vector<News> news;
  core::SharedBytes bytes;
  if (!begun_) begun_ = now;
  for (auto& [region, neighbour] : neighbours_) {
    while (neighbour.link->Receive(&bytes)) {
      core::Result<Response> response = DecodeResponse(bytes.view());
      if (!response.ok() || !Take(now, *response, &neighbour)) continue;
      news.push_back({region, neighbour.groups});
    }
    neighbour.link->Turn();  // What is lost is asked again within a second.
  }
  if (now < ask_at_) return news;
  ++asked_;
  bool all_known = true;
  for (auto& [region, neighbour] : neighbours_) {
    neighbour.link->Send(core::SharedBytes(EncodeRequest(asked_, QueueGroupsRequest{})));
    if (neighbour.has_reported) continue;
    neighbour.link->Send(core::SharedBytes(EncodeRequest(asked_, StatusRequest{})));
    all_known = false;
  }
  ask_at_ = now + (all_known || now - *begun_ > kAskFirstFor ? kAskEvery : kAskFirstEvery);
  return news;
}

// An id is its question's number, too: the others never come so far.
void Neighbours::Inquire(core::Incarnation region, core::Uin uin) {
  neighbours_.at(region).link->Send(
      core::SharedBytes(EncodeRequest(uin.value(), ShowRequest{uin})));
}

// Whether its groups are others than before.
bool Neighbours::Take(core::Instant now, Response& response, Neighbour* neighbour) {
  if (core::BirthIncarnation(core::Uin(response.number)) != core::Incarnation()) {
    words_.push_back({core::Uin(response.number), SaysNobody(response.body)});
    return false;
  }
  if (response.number > asked_) return false;
  if (auto* report = std::get_if<RegionReport>(&response.body)) {
    if (!std::exchange(neighbour->has_reported, true)) reports_.push_back(std::move(*report));
    return false;
  }
  if (response.number <= neighbour->heard) return false;  // an older answer came behind a newer one
  auto* groups = std::get_if<QueueGroups>(&response.body);
  if (groups == nullptr || groups->groups.empty()) return false;
  neighbour->heard = response.number;
  neighbour->heard_at = now;
  if (SamePlaces(groups->groups, neighbour->groups)) return false;
  neighbour->groups = std::move(groups->groups);
  return true;
}

core::Duration Neighbours::SilenceOf(core::Incarnation region, core::Instant now) const {
  return now - neighbours_.at(region).heard_at.value_or(begun_.value_or(now));
}

}  // namespace homeport::router
