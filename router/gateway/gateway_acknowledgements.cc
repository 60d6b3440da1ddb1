// What devices acknowledge by the snapshots that they bring (acknowledgements.h).
#include "router/gateway/gateway_impl.h"

namespace homeport::router {

using core::Uin;

void Gateway::Impl::Acknowledge(const core::SyncHead& head, const core::Acknowledge& what,
                                const core::Stamp& given) {
  if (!region->AcceptsWrites().ok()) return;  // it brings the same again
  if (acknowledgements.Tell(now, what, given, head.user.account->epoch)) TellShard(what);
}

void Gateway::Impl::TellWhatWaited() {
  if (!region->AcceptsWrites().ok()) return;
  for (const core::Acknowledge& what : acknowledgements.TakeDue(now)) TellShard(what);
}

void Gateway::Impl::TellShard(const core::Acknowledge& what) {
  Execute(what, {.told = what});
}

// Who sent one to one wants to hear that it has come to a device.
void Gateway::Impl::NoteAwaited(Uin user, const SyncResult& page) {
  for (auto at = page.messages.rbegin(); at != page.messages.rend(); ++at) {
    if (at->group != Uin() || at->to != Uin() || at->is_recall) continue;
    return acknowledgements.OnAwaited(user, {at->epoch, core::Version(at->version)});
  }
}

}  // namespace homeport::router
