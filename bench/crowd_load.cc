#include "bench/crowd_load.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "bench/message_traffic.h"
#include "core/config/config.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::bench {
namespace {

constexpr size_t kCrowdBodyBytes = 100;
constexpr size_t kCrowdInFlight = 4096;

double MillisecondsOf(core::Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

}  // namespace

CrowdLoad::CrowdLoad(std::unique_ptr<router::Client> client)
    : client_(std::move(client)),
      random_(core::RandomBits()),
      body_(kCrowdBodyBytes, ' '),
      gaps_{std::vector<double>(client_->shards())},
      acknowledged_at_(client_->shards(), core::SteadyNow()) {}

CrowdLoad::~CrowdLoad() {
  stop_ = true;
  if (thread_.joinable()) thread_.join();
}

core::Status CrowdLoad::CreateUsers(uint64_t count, const std::string& home) {
  const auto on_created = [this](const core::Result<router::AccountView>& user) {
    if (user.ok()) return users_.push_back(user->uin);
    last_failure_ = user.status();
  };
  for (uint64_t begun = 0; users_.size() < count && last_failure_.ok();) {
    for (; begun < count && begun - users_.size() < kCrowdInFlight / 4; ++begun) {
      client_->CreateAsync({core::AccountKind::kUser, "user-" + std::to_string(begun), home},
                           on_created);
    }
    client_->Poll(std::chrono::milliseconds(10));
  }
  return last_failure_;
}

void CrowdLoad::EndGap(uint16_t shard, core::Instant now) {
  const double gap_ms = MillisecondsOf(now - std::exchange(acknowledged_at_[shard], now));
  gaps_.longest_ms[shard] = std::max(gaps_.longest_ms[shard], gap_ms);
}

void CrowdLoad::Send() {
  const core::Uin from = users_[random_() % users_.size()];
  const uint16_t shard = core::ShardOf(from, client_->shards()).value();
  const auto on_response = [this, shard, sent_at = core::SteadyNow()](const auto& sent) {
    const std::lock_guard lock(mutex_);
    const core::Instant now = core::SteadyNow();
    ++responses_;
    gaps_.slowest_ms = std::max(gaps_.slowest_ms, MillisecondsOf(now - sent_at));
    if (sent.ok()) return EndGap(shard, now);
    ++gaps_.failed;
    last_failure_ = sent.status();
  };
  FillWithNoise(0, &body_);
  client_->SendAsync(from, client_->NewClientMessageId(), users_[random_() % users_.size()], false,
                     body_, on_response);
}

core::Result<double> CrowdLoad::Fill(uint64_t count) {
  core::Instant halfway_at;
  uint64_t at_halfway = 0;
  for (uint64_t sent = 0; responses_ < count && last_failure_.ok();) {
    if (responses_ <= count / 2) {
      halfway_at = core::SteadyNow();
      at_halfway = responses_;
    }
    for (; sent < count && client_->in_flight() < kCrowdInFlight; ++sent) Send();
    client_->Poll(std::chrono::milliseconds(10));
  }
  RETURN_IF_ERROR(last_failure_);
  return 1000 * static_cast<double>(count - at_halfway) /
         MillisecondsOf(core::SteadyNow() - halfway_at);
}

void CrowdLoad::Start(double per_second) {
  thread_ = std::thread([this, per_second] {
    const core::Instant begun = core::SteadyNow();
    for (uint64_t sent = 0; !stop_; client_->Poll(std::chrono::milliseconds(1))) {
      const auto due =
          static_cast<uint64_t>(per_second * MillisecondsOf(core::SteadyNow() - begun) / 1000);
      for (; sent < due; ++sent) Send();
    }
  });
}

Gaps CrowdLoad::TakeGaps() {
  const std::lock_guard lock(mutex_);
  const core::Instant now = core::SteadyNow();
  for (size_t shard = 0; shard < acknowledged_at_.size(); ++shard)
    EndGap(static_cast<uint16_t>(shard), now);
  return std::exchange(gaps_, {std::vector<double>(acknowledged_at_.size())});
}

}  // namespace homeport::bench
