#include "cli/backup/checkpoint_source.h"

#include <fmt/format.h>

#include <utility>

#include "core/io/clock.h"
#include "core/io/files.h"
#include "router/wire/sealed_identity.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kSourcePollEvery{50};
constexpr std::chrono::seconds kResendAfter{3};
constexpr std::chrono::seconds kDeleteWithin{1};
constexpr std::chrono::seconds kFirstResponseWithin{5};
constexpr std::chrono::seconds kSourceRespondsWithin{60};

}  // namespace

Result<std::unique_ptr<CheckpointSource>> CheckpointSource::Connect(const ClusterConfig& config,
                                                                    const core::ProcessInfo& node,
                                                                    uint64_t id,
                                                                    const std::atomic<bool>& stop) {
  std::unique_ptr<CheckpointSource> source(new CheckpointSource(config, node, id, stop));
  ASSIGN_OR_RETURN(
      source->socket_,
      core::DealerSocket::Connect(
          source->context_, node.endpoint, router::kSnapshotRowsBytesMax, core::WhenDown::kDrop,
          router::NewSealedId(core::SnapshotKey::FromSecret(config.secret),
                              router::SealedRole::kOperator, core::RandomBits())));
  return source;
}

CheckpointSource::~CheckpointSource() {
  // Otherwise the node deletes it after an hour.
  if (socket_ != nullptr) (void)Ask({0, 0, router::SnapshotTaken{}}, kDeleteWithin).ok();
}

Result<router::SnapshotAnswer> CheckpointSource::Create() {
  RETURN_IF_ERROR(Ask({0, 0, router::SnapshotTaken{}}, kFirstResponseWithin).status());
  return Ask({0, 0, router::SnapshotFiles{shards_}}, kSourceRespondsWithin);
}

Result<std::string> CheckpointSource::Read(const std::string& file, uint64_t offset) {
  ASSIGN_OR_RETURN(router::SnapshotAnswer part,
                   Ask({0, 0, router::SnapshotBytes{file, offset}}, kSourceRespondsWithin));
  return std::move(part.bytes);
}

Result<router::SnapshotAnswer> CheckpointSource::Ask(router::SnapshotAsk ask,
                                                     core::Duration within) {
  ask.number = ++last_number_;
  ask.snapshot = id_;
  const bool is_cleanup = within == kDeleteWithin;
  core::Poller poller;
  poller.Add(socket_->pollable());
  const core::Instant end = core::SteadyNow() + within;
  for (core::Instant send_at; core::SteadyNow() < end;) {
    if (stop_ && !is_cleanup) return Status::Unavailable("it was interrupted");
    if (core::SteadyNow() >= send_at) {
      const bool is_sent = socket_->Send({core::SharedBytes(std::string(router::kSnapshotFrame)),
                                          core::SharedBytes(router::EncodeSnapshotAsk(ask))});
      send_at = core::SteadyNow() + (is_sent ? kResendAfter : core::Duration(0));
    }
    poller.Wait(std::chrono::microseconds(kSourcePollEvery).count());
    for (core::Frames frames; socket_->Receive(&frames);) {
      Result<router::SnapshotAnswer> response = router::DecodeSnapshotAnswer(frames[0].view());
      if (!response.ok() || response->number != ask.number) continue;
      if (response->status.ok()) return response;
      return Status::Unavailable(fmt::format("{}: {}", name_, response->status.message()));
    }
  }
  return Status::Unavailable(name_ + " does not respond");
}

}  // namespace homeport::cli
