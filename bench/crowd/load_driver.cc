#include "bench/crowd/load_driver.h"

#include <algorithm>
#include <cmath>
#include <thread>

#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::bench {

using core::Duration;
using core::Instant;
using core::SteadyNow;
using namespace std::chrono_literals;

namespace {

constexpr Duration kGoodWithin = 500ms;
constexpr size_t kNoiseBytes = 16 << 20;
constexpr size_t kReceiversKept = 2048;
// A generator that is behind its schedule must still read responses.
constexpr int kStartedPerPoll = 512;

Duration DurationOfSeconds(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace

LoadDriver::LoadDriver(const CrowdOptions& options, Population* people, Ledger* ledger, Role role)
    : options_(options),
      people_(*people),
      ledger_(ledger),
      role_(role),
      random_(core::RandomBits()) {}

core::Status LoadDriver::Connect() {
  noise_.resize(kNoiseBytes + options_.body_bytes);
  FillWithNoise(0, &noise_);
  const auto connect = options_.protocol == CrowdProtocol::kClient ? ConnectByClient : ConnectByWeb;
  ASSIGN_OR_RETURN(transport_,
                   connect(options_, &people_, std::bind_front(&LoadDriver::Finish, this)));
  return {};
}

double LoadDriver::Uniform() {
  return static_cast<double>(random_() >> 11) * 0x1p-53;
}

// This inverts the continuous approximation of Zipf's distribution.
uint32_t LoadDriver::PickUser() {
  const double share =
      options_.skew == 0 ? Uniform() : std::pow(Uniform(), 1 / (1 - options_.skew));
  return static_cast<uint32_t>(share * people_.active);
}

void LoadDriver::Start(Instant due) {
  Operation operation{OperationKind::kSend, PickUser(), {}, random_() | 1, due};
  const double choice = Uniform();
  if (role_ == Role::kHotUser) {
    operation.kind = OperationKind::kHotSend;
    operation.to = people_.users[std::exchange(operation.user, options_.users)];
  } else if (choice < options_.sync_share) {
    operation.kind = OperationKind::kSync;
    // The newest receivers are left for later, because their messages are still on the way.
    if (receivers_.size() > kReceiversKept / 2) {
      operation.user = receivers_.front();
      receivers_.pop_front();
    }
    operation.user -= operation.user % people_.online_every;
  } else if (choice < options_.sync_share + options_.group_share) {
    operation.kind = OperationKind::kGroupSend;
    operation.user %= people_.groups.size() * options_.group_size;
    operation.to = people_.groups[operation.user / options_.group_size];
  } else {
    uint32_t to = PickUser();
    if (to == operation.user) to = (to + 1) % people_.active;
    operation.to = people_.users[to];
    if (to % people_.online_every == 0 && receivers_.size() < kReceiversKept)
      receivers_.push_back(to);
  }
  ++in_flight_;
  figures_[static_cast<size_t>(operation.kind)].offered += IsMeasured(due);
  if (operation.kind == OperationKind::kSync) {
    return transport_->Start(operation, people_.sync_tokens[operation.user / people_.online_every]);
  }
  noise_at_ = (noise_at_ + options_.body_bytes) % kNoiseBytes;
  body_.assign(noise_, noise_at_, options_.body_bytes);
  if (ledger_ != nullptr) Ledger::Mark(operation.id, &body_);
  transport_->Start(operation, body_);
}

void LoadDriver::Finish(const Operation& operation, const core::Status& status,
                        std::string_view sync_token) {
  --in_flight_;
  const auto kind = static_cast<size_t>(operation.kind);
  OperationFigures& figures = figures_[kind];
  if (operation.kind == OperationKind::kSync) {
    if (status.ok()) people_.sync_tokens[operation.user / people_.online_every] = sync_token;
  } else if (ledger_ != nullptr) {
    ledger_->Record(operation.id, status.code(),
                    operation.kind == OperationKind::kGroupSend ? options_.group_size - 1 : 1);
  }
  if (!status.ok()) {
    if (!core::IsNotNow(status.code())) failure_ = status;
    (status.code() == core::Code::kOverloaded ? figures.refused : figures.failed) +=
        IsMeasured(operation.due);
    return;
  }
  const Instant now = SteadyNow();
  if (IsMeasured(now)) {
    figures.per_s += 1 / options_.seconds;
    if (now - operation.due <= kGoodWithin) figures.goodput_per_s += 1 / options_.seconds;
  }
  if (!IsMeasured(operation.due)) return;
  ++figures.acknowledged;
  latencies_[kind].Add((now - operation.due) / 1ns);
}

core::Result<CrowdFigures> LoadDriver::Run(Instant begin) {
  measured_from_ = begin + DurationOfSeconds(options_.warmup_seconds);
  end_ = measured_from_ + DurationOfSeconds(options_.seconds);
  const bool is_open_loop = options_.rate > 0;
  const size_t in_flight_max = options_.protocol == CrowdProtocol::kClient
                                   ? options_.in_flight
                                   : std::min(options_.in_flight, options_.connections);
  double started = 0;
  for (Instant now = SteadyNow(), due = begin; now < end_ && failure_.ok(); now = SteadyNow()) {
    while (!is_open_loop && in_flight_ < in_flight_max) Start(now);
    for (int i = 0; is_open_loop && due <= now && i < kStartedPerPoll; ++i) {
      Start(due);
      due = begin + DurationOfSeconds(++started / options_.rate);
    }
    RETURN_IF_ERROR(transport_->Poll(is_open_loop ? 0ms : 10ms));
    // Working in steps of a millisecond leaves the cores to the servers.
    if (is_open_loop && due > now) std::this_thread::sleep_for(now + 1ms - SteadyNow());
  }
  const Instant give_up_at = SteadyNow() + options_.timeout_ms * 1ms + 30s;
  while (in_flight_ > 0 && failure_.ok()) {
    if (SteadyNow() > give_up_at) return core::Status::Unavailable("some requests got no response");
    RETURN_IF_ERROR(transport_->Poll(10ms));
  }
  RETURN_IF_ERROR(failure_);
  for (size_t kind = 0; kind < figures_.size(); ++kind) {
    const Latencies latencies = latencies_[kind].Take();
    figures_[kind].p50_ms = latencies.p50 / 1000;
    figures_[kind].p99_ms = latencies.p99 / 1000;
  }
  return figures_;
}

}  // namespace homeport::bench
