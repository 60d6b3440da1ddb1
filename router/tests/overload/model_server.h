// A server of fixed capacity behind the real RequestQueue, and callers with the real EarlyRefusal.
// Time advances in steps of a millisecond.
#pragma once

#include <algorithm>
#include <deque>
#include <random>
#include <vector>

#include "router/overload/early_refusal.h"
#include "router/overload/load_fields.h"
#include "router/overload/request_queue.h"

namespace homeport::router {

struct Demand {
  double load = 0;  // In multiples of the capacity.
  RequestClass request_class = RequestClass::kSend;
  uint64_t users = 100'000;
  bool refuses_early = true;
  size_t in_flight_max = SIZE_MAX;
};

struct Outcome {
  double offered = 0;
  double refused = 0;
  double goodput = 0;  // In multiples of the capacity.
  std::vector<int64_t> latencies_ms;

  int64_t P99() {
    std::ranges::sort(latencies_ms);
    return latencies_ms.at(latencies_ms.size() * 99 / 100);
  }
};

class ModelServer {
 public:
  static constexpr double kPerMs = 5;
  static constexpr double kRefusalCost = 0.02;  // A request that is served costs 1.

  explicit ModelServer(uint64_t seed) : random_(seed) {}

  std::vector<Outcome> Run(int ms, const std::vector<Demand>& demands) {
    outcomes_.assign(kDemandsMax, {});
    for (int i = 0; i < ms; ++i) {
      now_ += std::chrono::milliseconds(1);
      for (size_t demand = 0; demand < demands.size(); ++demand) Offer(demand, demands[demand]);
      if (!is_stalled) Work();
      queued_max = std::max(queued_max, queue.size());
    }
    for (Outcome& outcome : outcomes_) outcome.goodput /= kPerMs * ms;
    return outcomes_;
  }

  struct Call {
    size_t demand = 0;
    Priority priority;
    core::Instant due;
    core::Instant started_at = {};
    core::Instant committed_at = {};
  };
  RequestQueue<Call> queue;
  bool has_control = true;
  bool is_stalled = false;
  core::Duration commit_time = std::chrono::milliseconds(2);
  // If it is not 0, commits pause for this long, then run for 10 ms, and so on.
  core::Duration commit_pause{0};
  size_t queued_max = 0;

 private:
  static constexpr size_t kDemandsMax = 3;

  size_t InProgress() const { return started_.size() + committing_.size(); }
  void Offer(size_t index, const Demand& demand) {
    const int count = std::poisson_distribution(demand.load * kPerMs)(random_);
    for (int i = 0; i < count && InProgress() + queue.size() < demand.in_flight_max; ++i) {
      ++outcomes_[index].offered;
      const uint64_t user = 1 + random_() % demand.users;
      const Call call{index, {demand.request_class, core::Uin(user), user, true}, now_};
      if (!has_control) {
        started_.push_back(call);
      } else if (demand.refuses_early && callers_.Refuses(now_, call.priority)) {
        ++outcomes_[index].refused;
      } else if (!queue.Push(now_, {call, call.priority, core::Instant::max(), 200})) {
        Refuse(call);
      }
    }
  }
  void Work() {
    while (auto next = queue.Pop(now_, InProgress())) {
      next->request.started_at = now_;
      next->exit == QueueExit::kStart ? started_.push_back(next->request) : Refuse(next->request);
    }
    for (cpu_ = std::min(cpu_, 0.0) + kPerMs; cpu_ > 0 && !started_.empty(); started_.pop_front()) {
      committing_.emplace_back(started_.front()).committed_at = now_ + commit_time;
      --cpu_;
    }
    const core::Duration period = commit_pause + std::chrono::milliseconds(10);
    if (now_.time_since_epoch() % period < commit_pause) return;
    for (; !committing_.empty() && committing_.front().committed_at <= now_;
         committing_.pop_front()) {
      const Call& call = committing_.front();
      queue.Finished(now_, now_ - call.started_at, true);
      Outcome& outcome = outcomes_[call.demand];
      outcome.goodput += outcome.latencies_ms.emplace_back((now_ - call.due) /
                                                           std::chrono::milliseconds(1)) <= 500;
      Respond(call, nullptr);
    }
  }
  void Refuse(const Call& call) {
    cpu_ -= kRefusalCost;
    ++outcomes_[call.demand].refused;
    Respond(call, &ShedError(call.priority.request_class));
  }
  void Respond(const Call& call, const core::Status* error) {
    if (!queue.is_shedding()) return;
    SetAdmissionLevel(queue.Level(), &response_);
    callers_.Learn(now_, call.priority, response_, error);
  }

  std::mt19937_64 random_;
  core::Instant now_;
  double cpu_ = 0;
  std::deque<Call> started_;
  std::deque<Call> committing_;
  EarlyRefusal callers_;
  std::string response_ = EncodeResponse(1, SentAnswer{});
  std::vector<Outcome> outcomes_;
};

}  // namespace homeport::router
