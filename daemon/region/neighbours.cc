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
constexpr uint64_t kAnswerBytesMax = 1 << 20;

bool SamePlaces(const std::vector<QueueGroup>& a, const std::vector<QueueGroup>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const QueueGroup& x, const QueueGroup& y) {
                      return x.id == y.id && x.endpoints == y.endpoints;
                    });
}

}  // namespace

Neighbours::Neighbours(const core::ClusterConfig& config, core::Incarnation self)
    : key_(core::SnapshotKey::FromSecret(config.secret)) {
  const std::string& own = config.FindRegion(self)->name;
  for (const core::RegionConfig& region : config.regions) {
    if (region.incarnation == self) continue;
    neighbours_[region.incarnation].gateway = config.SeenFrom(own, region.gateway);
  }
}

core::Status Neighbours::Connect(core::Context& context) {
  for (auto& [region, neighbour] : neighbours_) {
    ASSIGN_OR_RETURN(neighbour.socket,
                     core::DealerSocket::Connect(
                         context, neighbour.gateway, kAnswerBytesMax, core::WhenDown::kDrop,
                         // It asks for all users here: no limit of one.
                         NewSealedId(key_, SealedRole::kFront, core::RandomBits())));
  }
  return {};
}

void Neighbours::AddTo(core::Poller* poller) const {
  for (const auto& [region, neighbour] : neighbours_) poller->Add(neighbour.socket->pollable());
}

std::vector<Neighbours::News> Neighbours::Turn(core::Instant now) {
  std::vector<News> news;
  core::Frames frames;
  if (!begun_) begun_ = now;
  for (auto& [region, neighbour] : neighbours_) {
    while (neighbour.socket->Receive(&frames)) {
      if (frames.size() != 1) continue;
      core::Result<Response> response = DecodeResponse(frames[0].view());
      if (!response.ok() || !Take(now, *response, &neighbour)) continue;
      news.push_back({region, neighbour.groups});
    }
  }
  if (now < ask_at_) return news;
  ++asked_;
  bool all_known = true;
  for (auto& [region, neighbour] : neighbours_) {
    neighbour.socket->Send({core::SharedBytes(EncodeRequest(asked_, QueueGroupsRequest{}))});
    if (neighbour.has_reported) continue;
    neighbour.socket->Send({core::SharedBytes(EncodeRequest(asked_, StatusRequest{}))});
    all_known = false;
  }
  ask_at_ = now + (all_known || now - *begun_ > kAskFirstFor ? kAskEvery : kAskFirstEvery);
  return news;
}

// An id is its question's number, too: the others never come so far.
void Neighbours::Inquire(core::Incarnation region, core::Uin uin) {
  neighbours_.at(region).socket->Send(
      {core::SharedBytes(EncodeRequest(uin.value(), ShowRequest{uin}))});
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
