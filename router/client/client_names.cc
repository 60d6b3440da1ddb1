#include <fmt/format.h>

#include "router/client/client_impl.h"
#include "router/wire/account_names.h"

namespace homeport::router {

// Names that are unique in the cluster, and blocks of ids (docs/internals/names.md). Every gateway
// knows the partition of a name, and where that is at home.

namespace {

// Of a name whose release is still on its way.
constexpr core::Duration kBetweenClaims = std::chrono::milliseconds(100);

}  // namespace

Result<bool> ClientImpl::ClaimHandle(Uin owner, const std::string& name) {
  std::optional<Result<bool>> claimed;
  ClaimHandleAsync(owner, name, [&](const Result<bool>& result) { claimed = result; });
  while (!claimed) Turn(std::chrono::seconds(1));
  return *std::move(claimed);
}

void ClientImpl::ClaimHandleAsync(Uin owner, const std::string& name, ChangedCallback callback) {
  ClaimUntil(Deadline(), owner, name, std::move(callback));
}

void ClientImpl::ClaimUntil(core::Instant deadline, Uin owner, const std::string& name,
                            ChangedCallback callback) {
  Start<WrittenAnswer>(
      AnyRegion(), core::ReserveHandle{{}, owner, name}, deadline,
      [=, this, callback = std::move(callback)](const Result<WrittenAnswer>& reserved) {
        if (!reserved.ok()) return callback(reserved.status());
        TakeUntil(deadline, owner, name, *reserved, callback);
      });
}

// A claim that has ended is still given out until the name's partition hears of it, as just after a
// release: then the name is reserved again.
void ClientImpl::TakeUntil(core::Instant deadline, Uin owner, const std::string& name,
                           const WrittenAnswer& claim, ChangedCallback callback) {
  Start<ChangedAnswer>(
      HomeOf(owner), core::ChangeCommand(core::TakeHandle{owner, name, claim.number, claim.proof}),
      deadline, [=, this, callback = std::move(callback)](const Result<ChangedAnswer>& taken) {
        if (taken.ok()) return callback(taken->changed);
        const bool is_late = Now() + kBetweenClaims >= deadline;
        if (taken.status().code() != core::Code::kRefused || is_late) {
          return callback(taken.status());
        }
        Later(kBetweenClaims, [=, this] { ClaimUntil(deadline, owner, name, callback); });
      });
}

// As it is compared; gateways of before do not say how.
Result<std::string> ClientImpl::Folded(const std::string& name) {
  ASSIGN_OR_RETURN(const HandleAnswer near,
                   Ask<HandleAnswer>(AnyRegion(), FindHandleRequest{name, false}, Deadline()));
  return near.name.empty() ? core::FoldName(name, {}) : near.name;
}

Result<bool> ClientImpl::RenameHandle(Uin owner, const std::string& from, const std::string& to) {
  ASSIGN_OR_RETURN(const std::string old, Folded(from));
  ASSIGN_OR_RETURN(const std::string wanted, Folded(to));
  ASSIGN_OR_RETURN(const core::OwnedHandles owned, HandlesOf(owner, true));
  const bool has_old = owned.Find(old) != nullptr;
  if (!has_old && owned.Find(wanted) == nullptr) {
    return Status::BadRequest(fmt::format("{} has no name {}", owner.value(), Quoted(from)));
  }
  RETURN_IF_ERROR(ClaimHandle(owner, to).status());
  if (!has_old || old == wanted) return false;
  return Change(core::ReleaseHandle{owner, from});
}

Result<bool> ClientImpl::TransferHandle(Uin owner, const std::string& name, Uin heir) {
  ASSIGN_OR_RETURN(const bool released, Change(core::ReleaseHandle{owner, name, heir}));
  if (!released) {
    ASSIGN_OR_RETURN(const std::optional<core::Handle> known, FindHandle(name, true));
    if (!known || (known->heir != heir && known->owner != heir)) {
      return Status::BadRequest(fmt::format("{} has no name {}", owner.value(), Quoted(name)));
    }
  }
  // The name's partition hears of the release a moment later; until then it is still taken.
  const core::Instant deadline = Deadline();
  while (true) {
    const Result<bool> claimed = ClaimHandle(heir, name);
    if (!released || claimed.status().code() != core::Code::kTaken) return claimed;
    if (Now() >= deadline) return claimed;
    Poll(kBetweenClaims);
  }
}

Result<std::optional<core::Handle>> ClientImpl::FindHandle(const std::string& name, bool latest) {
  const core::Instant deadline = Deadline();
  const FindHandleRequest request{name, latest};
  if (!latest) {
    ASSIGN_OR_RETURN(const HandleAnswer near, Ask<HandleAnswer>(AnyRegion(), request, deadline));
    return near.handle;
  }
  ASSIGN_OR_RETURN(HandleAnswer answer, Ask<HandleAnswer>(AnyRegion(), request, deadline));
  using core::HandleState;
  if (!answer.handle) return answer.handle;
  core::Handle& handle = *answer.handle;
  if (handle.state != HandleState::kReserved && handle.state != HandleState::kOwned) {
    return answer.handle;
  }
  // What counts is what its owner's home says: the partition hears of it a little later.
  ASSIGN_OR_RETURN(const core::OwnedHandles owned, HandlesOf(handle.owner, true));
  // Gateways of before do not say how the name is compared.
  const std::string folded = answer.name.empty() ? core::FoldName(name, {}) : answer.name;
  if (owned.Has(folded)) {
    handle.state = HandleState::kOwned;
  } else if (handle.state == HandleState::kOwned) {
    handle.state = HandleState::kHeld;
  }
  return answer.handle;
}

void ClientImpl::FindHandleAsync(const std::string& name, HandleCallback callback) {
  Start<HandleAnswer>(
      AnyRegion(), FindHandleRequest{name, false}, Deadline(),
      [callback = std::move(callback)](const Result<HandleAnswer>& near) {
        callback(near.ok() ? Result<std::optional<core::Handle>>(near->handle) : near.status());
      });
}

Result<core::OwnedHandles> ClientImpl::HandlesOf(Uin owner, bool latest) {
  return Ask<core::OwnedHandles>(latest ? HomeOf(owner) : AnyRegion(),
                                 HandlesOfRequest{owner, latest}, Deadline());
}

void ClientImpl::HandlesOfAsync(Uin owner, HandlesCallback callback) {
  Start<core::OwnedHandles>(AnyRegion(), HandlesOfRequest{owner, false}, Deadline(),
                            std::move(callback));
}

Result<IdBlock> ClientImpl::AllocateIds(const std::string& region, uint32_t count) {
  ASSIGN_OR_RETURN(const GatewayAddress asked, RegionNamed(region));
  // Each shard has its share of an incarnation's ids; so they are used up together.
  const core::ShardId shard(static_cast<uint16_t>(next_client_message_++ % shards_));
  const Route route{
      .kind = Route::Kind::kFixed, .region = asked.incarnation, .subject = {}, .hold_until = {}};
  ASSIGN_OR_RETURN(const UinAnswer first,
                   Ask<UinAnswer>(route, core::AllocateIds{count, shard}, Deadline()));
  return IdBlock{first.uin.value(), count, shards_};
}

}  // namespace homeport::router
