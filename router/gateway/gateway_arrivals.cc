// Requests about who is moving here (arrivals.h, docs/internals/mastership.md).
#include "router/gateway/gateway_impl.h"

#include <fmt/format.h>

#include <utility>

#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::HomeOf;
using core::Instant;
using core::Status;
using core::Uin;

// Whether this is to wait: its move is not known here yet, or has not come to its end. Only who
// was told of a move asks for one that is not at its end. Who is served here is, whatever a
// client says that it was told: only this region could have sent him on.
bool Gateway::Impl::IsArriving(Uin subject, core::MastershipEpoch known) const {
  const HomeOf home = directory.Home(subject);
  return home.home == self ? !home.adopted : known > home.epoch;
}

void Gateway::Impl::AnswerOrAwaitArrival(const Origin& origin, RequestBody request,
                                         core::MastershipEpoch known, Instant deadline) {
  const auto subject = SubjectOfRequest(request);
  const bool was_told = known != core::MastershipEpoch{};
  if (!subject || !was_told || !IsArriving(*subject, known)) {
    return std::visit([&](auto& body) { Answer(origin, std::move(body)); }, request);
  }
  const bool has_enough = !IsFront(sealing_key, origin.peer) &&
                          arrivals.HeldOf(origin.peer) >= options.arrivals_of_peer_max;
  if (arrivals.full() || has_enough) {
    return Reply(
        origin,
        Status::Overloaded(
            100, "too many requests are waiting for users that are moving here; try again"));
  }
  arrivals.Add(*subject,
               {origin.peer, origin.number, deadline, std::move(request), known, lease, start_by});
  repeats.Wait(origin);
}

void Gateway::Impl::LookAtArrivals(Uin subject) {
  for (Arrivals::Held& held : arrivals.Take(subject)) {
    const Origin origin{held.peer, held.number};
    repeats.StopWaiting(origin);
    // The user's revocations may have arrived with the user.
    lease = held.lease;
    start_by = held.start_by;
    if (const Status ended = CheckLease(origin, lease); !ended.ok()) {
      Reply(origin, ended);
      continue;
    }
    AnswerOrAwaitArrival(origin, std::move(held.request), held.known, held.deadline);
  }
}

void Gateway::Impl::RefuseLateArrivals() {
  for (const Arrivals::Held& held : arrivals.TakeExpired(now)) {
    Release({held.peer, held.number},
            Status::Unavailable(fmt::format(
                "the account's move to {} has not finished yet; try again", options.region)));
  }
}

}  // namespace homeport::router
