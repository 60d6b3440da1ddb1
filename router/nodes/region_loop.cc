#include "router/nodes/region_loop.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "replicator/relay_streams/deadlines.h"

namespace homeport::router {

using core::Instant;

RegionLoop::RegionLoop(const GatewayOptions& options, core::Store* rows,
                       LoopEnvironment* environment)
    : environment_(environment),
      gateway_(options, rows, this),
      janitor_(rows, options.config.shards, options.config.messaging) {}

Instant RegionLoop::NextDeadline() const {
  return std::min({janitor_.NextDeadline(), MachineDeadline().value_or(Instant::max()),
                   gateway_.NextDeadline().value_or(Instant::max())});
}

void RegionLoop::TakeWork(Instant now) {
  for (const core::Uin user : output_.to_index) janitor_.Hurry(user);
  output_.to_index.clear();
  for (replicator::Execute& command : output_.commands) Step(now, std::move(command));
  output_.commands.clear();
  for (const GatewayOutput::Digest& wanted : output_.digests) environment_->Digest(wanted);
  output_.digests.clear();
  for (const GatewayOutput::RelayRead& wanted : output_.relay_reads) ReadRelay(now, wanted);
  output_.relay_reads.clear();
  for (const GatewayOutput::Inquiry& inquiry : output_.inquiries) environment_->Inquire(inquiry);
  output_.inquiries.clear();
  for (auto& order : output_.orders) environment_->Order(std::move(order));
  output_.orders.clear();
}

bool RegionLoop::StartNext(Instant now) {
  if (!gateway_.StartNext(now, &output_)) return false;
  TakeWork(now);
  return true;
}

void RegionLoop::EndTurn(Instant now) {
  if (replicator::IsDue(MachineDeadline(), now)) Step(now, replicator::RegionTick{});
  EndMachineTurn(now);
  environment_->CompareWithNeighbours(now);
  if (janitor_.NextDeadline() <= now) StepJanitor(now);
  if (replicator::IsDue(gateway_.NextDeadline(), now)) gateway_.Tick(now, &output_);
  // Held requests may have become commands, and the next iteration may be a long time away.
  for (Route(now); !output_.commands.empty() || !output_.inquiries.empty(); Route(now)) {
    TakeWork(now);
    EndMachineTurn(now);
  }
  TakeWork(now);
}

void RegionLoop::EndMachineTurn(Instant now) {
  Step(now, replicator::EndOfTurn{environment_->Wall()});
  CarryOut();
}

void RegionLoop::StepJanitor(Instant now) {
  replicator::News news;
  news.inboxes = janitor_.Step(now, trusted_time_);
  if (!news.inboxes.empty()) gateway_.OnNews(now, news, &output_);
}

void RegionLoop::CarryOut() {
  while (!effects_.empty()) {
    for (replicator::RegionEffect& effect : std::exchange(effects_, {})) {
      environment_->Carry(effect);
      if (const auto* done = std::get_if<replicator::Done>(&effect)) {
        TakeDone(*done);
      } else if (const auto* news = std::get_if<replicator::News>(&effect)) {
        gateway_.OnNews(environment_->Now(), *news, &output_);
      }
    }
  }
  environment_->FlushQueues();
}

void RegionLoop::TakeDone(const replicator::Done& done) {
  gateway_.OnDone(environment_->Now(), done, &output_);
}

void RegionLoop::SendReplies() {
  for (GatewayOutput::Reply& reply : output_.replies) {
    if (environment_->SendToClient(reply.peer, core::SharedBytes(std::move(reply.bytes)))) continue;
    gateway_.ReplyRefused(reply.peer, reply.number);
  }
  output_.replies.clear();
}

}  // namespace homeport::router
