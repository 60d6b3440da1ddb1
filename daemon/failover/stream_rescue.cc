#include "daemon/failover/stream_rescue.h"

#include <chrono>
#include <utility>

#include "coordination/backends/open.h"
#include "core/io/log.h"

namespace homeport::router {
namespace {

constexpr std::chrono::seconds kAskWithin{2};
constexpr std::chrono::seconds kCloseWithin{6};

}  // namespace

StreamRescue::StreamRescue(core::Context& context, core::ClusterConfig config,
                           core::Incarnation dead)
    : context_(context), config_(std::move(config)), dead_(dead), thread_([this] { Run(); }) {}

StreamRescue::~StreamRescue() {
  End(false);
  thread_.join();
}

std::optional<StreamRescue::Positions> StreamRescue::committed() const {
  const std::lock_guard lock(mutex_);
  return committed_;
}

void StreamRescue::End(bool has_begun) {
  const std::lock_guard lock(mutex_);
  has_begun_ = has_begun_.value_or(has_begun);
  ended_.notify_one();
}

bool StreamRescue::is_ending() const {
  const std::lock_guard lock(mutex_);
  return has_begun_.has_value();
}

bool StreamRescue::is_over() const {
  const std::lock_guard lock(mutex_);
  return is_over_;
}

core::Result<StreamWriters> StreamRescue::Close() {
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context_, config_));
  coordination::BlockingStore store(std::move(client));
  const core::RegionConfig& region = *config_.FindRegion(dead_);
  auto closed = CloseStreams(context_, config_, region, store, kCloseWithin);
  if (!closed.ok()) {
    core::LogWarn("streams_not_closed",
                  {{"dead", region.name}, {"why", closed.status().message()}});
  }
  return closed;
}

void StreamRescue::Run() {
  const auto found = AskItsReplicas(context_, *config_.FindRegion(dead_), kAskWithin);
  const bool is_recoverable = found.ok() && found->recoverable;
  Positions committed = found.ok() ? found->committed : Positions();
  StreamWriters writers;
  if (is_recoverable) {
    if (auto closed = Close(); closed.ok()) writers = std::move(closed).value();
  }
  for (const auto& [stream, writer] : writers)
    committed[stream] = writer->Status().committed.value();

  std::unique_lock lock(mutex_);
  committed_ = std::move(committed);
  ended_.wait(lock, [this] { return has_begun_.has_value(); });
  const bool closes_again = is_recoverable && has_begun_.value_or(false);
  lock.unlock();
  writers.clear();
  if (closes_again) (void)Close().ok();  // Close logs a failure, and the failover goes on anyway.
  lock.lock();
  is_over_ = true;
}

}  // namespace homeport::router
