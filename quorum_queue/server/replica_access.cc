#include "quorum_queue/server/replica_access.h"

#include <fmt/format.h>

#include <array>
#include <variant>

namespace homeport::quorum_queue {
namespace {

using core::Role;

bool IsOpenEntry(const EntryRun& run) {
  return run.count() == 1 && run.sizes.front() == 0;
}

// Opening a stream fences its writer, completes the entries that it left, and commits them with one
// empty entry. A peer that may do this can also rewrite the end of the stream.
bool IsPartOfFencing(const ReplicaRequest& request) {
  const auto* fill = std::get_if<Fill>(&request);
  const auto* append = std::get_if<Append>(&request);
  return std::holds_alternative<Fence>(request) ||
         (fill != nullptr && fill->run.epoch < fill->epoch) ||
         (append != nullptr && (append->run.empty() || IsOpenEntry(append->run)));
}

bool IsAllowed(const ReplicaAccess& access, const core::PeerIdentity& peer,
               const ReplicaRequest& request) {
  const bool is_own = peer.region == access.region;
  const bool reads = std::holds_alternative<Read>(request);
  switch (peer.role) {
    case Role::kNode:
      return is_own || reads || IsInquiry(request) ||
             (access.others_may_fence && IsPartOfFencing(request));
    case Role::kWriter:
      return is_own && access.is_standalone;
    case Role::kReader:
      return is_own && (reads || IsInquiry(request));
    case Role::kViewer:
    case Role::kOperator:
    case Role::kAdmin:
      return IsInquiry(request) || (reads && peer.may_read_bodies) ||
             (peer.role == Role::kAdmin && IsPartOfFencing(request));
    case Role::kReplica:
    case Role::kGateway:
    case Role::kCoordinator:
    case Role::kService:
      break;
  }
  return false;
}

}  // namespace

core::Status CheckAccess(const ReplicaAccess& access, const core::PeerIdentity& peer,
                         const ReplicaRequest& request) {
  if (IsAllowed(access, peer, request)) return {};
  return core::Status::Refused(fmt::format("a replica of {} does not take this from {}",
                                           access.region, core::FormatIdentity(peer)));
}

bool IsInquiry(const ReplicaRequest& request) {
  return std::holds_alternative<StatusRequest>(request) ||
         std::holds_alternative<Holdings>(request) || std::holds_alternative<AskLife>(request);
}

std::string DescribeRequest(const ReplicaRequest& request) {
  constexpr std::array kVerbs = {"fence",
                                 "fill",
                                 "append to",
                                 "trim",
                                 "read",
                                 "ask for status",
                                 "list",
                                 "recover",
                                 "restore",
                                 "end a restore",
                                 "ask for the process start",
                                 "admit"};
  static_assert(kVerbs.size() == std::variant_size_v<ReplicaRequest>);
  return std::visit(
      [&](const auto& one) -> std::string {
        if constexpr (requires { one.stream; }) {
          return fmt::format("{} stream {}/{}", kVerbs.at(request.index()),
                             one.stream.incarnation().value(), one.stream.shard().value());
        }
        return kVerbs.at(request.index());
      },
      request);
}

}  // namespace homeport::quorum_queue
