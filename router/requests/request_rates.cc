#include "router/requests/request_rates.h"

#include <optional>
#include <type_traits>
#include <variant>

#include "router/wire/request_traits.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Status;
using core::Uin;

namespace {

// So many reads are as much as one command.
constexpr uint32_t kReadsOfOne = 4;

struct Asker {
  Uin user;
  uint32_t share = 1;  // of one request, as TokenBucket has it
};

// The user who asks; nullopt: it may be anybody.
std::optional<Asker> AskerOf(const RequestBody& request) {
  // A claim of a handle is charged once, when it is taken.
  if (std::holds_alternative<core::ReserveHandle>(request)) return std::nullopt;
  if (const std::optional<Uin> actor = ActorOfCommand(request)) return Asker{*actor};
  return std::visit(
      []<class Body>(const Body& body) -> std::optional<Asker> {
        if constexpr (std::is_same_v<Body, SyncRequest> || std::is_same_v<Body, RecordsRequest> ||
                      std::is_same_v<Body, AwaitNewsRequest>) {
          return Asker{body.user, kReadsOfOne};
        } else {
          return std::nullopt;
        }
      },
      request);
}

}  // namespace

RequestRates::RequestRates(const core::ClusterConfig& config)
    : sealing_key_(core::SealingKeyOf(config)),
      limits_connections_(config.connection_rate > 0),
      connections_(config.connection_rate),
      users_(config.user_rate) {}

Status RequestRates::Take(core::Instant now, ClientPeer peer, const RequestBody& request) {
  RETURN_IF_ERROR(TakeOfConnection(now, peer));
  return TakeOfUser(now, request);
}

Status RequestRates::TakeOfConnection(core::Instant now, ClientPeer peer) {
  // What passes on others' requests limits them itself; an operator's commands ask for many users.
  const bool is_limited = limits_connections_ && !IsFront(sealing_key_, peer) &&
                          !IsSealed(sealing_key_, SealedRole::kOperator, peer);
  if (is_limited) {
    const auto wait = connections_.Take(now, peer.value());
    if (wait) return TooFast(*wait, "this connection");
  }
  return {};
}

Status RequestRates::TakeOfUser(core::Instant now, const RequestBody& request) {
  const std::optional<Asker> asker = AskerOf(request);
  const auto wait = asker ? users_.Take(now, asker->user.value(), asker->share) : std::nullopt;
  return wait ? TooFast(*wait, "this user") : Status();
}

}  // namespace homeport::router
