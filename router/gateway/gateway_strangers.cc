// What is for receivers that are not known here (strangers.h, docs/build/gateway.md).
#include "router/gateway/gateway_impl.h"

#include <utility>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/query/queries.h"

namespace homeport::router {

using core::Instant;
using core::Status;
using core::Uin;

core::Result<std::optional<Uin>> Gateway::Impl::AwaitedWord(
    Uin sender, const std::optional<Admission::Stranger>& receiver) {
  // What one sends comes in the order in which it was sent, whoever it is for.
  const std::optional<Uin> before = strangers.WaitsFor(sender);
  if (!receiver) return before;
  const std::optional<bool> is_nobody = strangers.IsNobody(now, receiver->uin);
  if (is_nobody == true) return admission.Nobody(receiver->uin);
  if (is_nobody.has_value() || !CanAskAbout(*receiver)) return before;
  const bool is_first = strangers.Expect(now, receiver->uin);
  if (is_first) out->inquiries.push_back({receiver->teller, receiver->uin});
  return before ? before : receiver->uin;
}

void Gateway::Impl::HoldForWord(const Origin& origin, Uin about, Uin sender, core::Command command,
                                Instant came) {
  if (strangers.full() || strangers.HasMany(sender)) {
    return Reply(
        origin,
        Status::Overloaded(
            100, "too many messages are waiting for a lookup of their recipient; try again"));
  }
  repeats.Wait(origin);
  strangers.Hold(now, about, sender,
                 [this, origin, came, deadline = start_by, command = std::move(command)]() mutable {
                   repeats.StopWaiting(origin);
                   const Instant outer = std::exchange(start_by, deadline);
                   Submit(origin, std::move(command), came);
                   start_by = outer;
                 });
}

bool Gateway::Impl::AwaitsJoining(const core::SendMessage& message) const {
  if (!message.to_group) return false;
  const uint16_t shards = options.config.shards;
  const auto group = core::FindAccount(*store, shards, message.to);
  if (!group || group->owner == Uin() || group->home == self) return false;
  // A retry gets its first response, whatever has happened since.
  const std::string sent = core::RememberedKey(core::ShardOf(message.from, shards), message.from,
                                               Uin(), message.client_message);
  return !core::Visibility(store, shards).IsMember(message.to, message.from) &&
         !core::ReadLive(*store, sent);
}

// A joining is an event in the new member's inbox.
void Gateway::Impl::LookAtJoining(Uin user) {
  if (strangers.WaitsFor(user) != user) return;
  for (const Strangers::Held& held : strangers.OnWord(now, user, false)) held();
}

// Else they count as somebody: what is for them waits at the region of their birth.
bool Gateway::Impl::CanAskAbout(const Admission::Stranger& stranger) const {
  return !strangers.full() && region->SilenceOf(stranger.teller, now) <= options.silence_max;
}

void Gateway::OnWord(Instant now, Uin uin, bool is_nobody, GatewayOutput* out) {
  impl_->Begin(now, out);
  for (const Strangers::Held& held : impl_->strangers.OnWord(now, uin, is_nobody)) held();
}

}  // namespace homeport::router
