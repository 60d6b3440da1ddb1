#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>

#include "router/client/client_impl.h"
#include "router/wire/account_names.h"

namespace homeport::router {

// How an account is made (docs/internals/names.md, "With an account").
//
//   fresh id --> who has the name? --> reserve the handle --> claim the name --> create
//            --> take the handle --> show
//
// One that may be asked for again (NewAccount::once) goes on with the id of its first try.
//
// The handle is reserved for an id that is nobody's yet: who does not get it has made nothing. A
// reservation that comes to nothing ends by itself.

using core::AccountKind;
using core::Incarnation;

namespace {

// So long after an account was created in a region, ids that are held of it are used unasked. Later
// the region may have been drained, and the account would live elsewhere than is wanted.
constexpr core::Duration kOpenFor = std::chrono::seconds(5);

std::string_view Noun(AccountKind kind) {
  return kind == AccountKind::kUser ? "user" : "group";
}

// Bound to the uin of the first try, as any name is for ever: so all tries make one account. No
// other name looks like it by chance. Without the home: where none is wanted, each front says its
// own.
std::string NameOfOnce(const NewAccount& account) {
  const std::string all = fmt::format("{}\n{}\n{}\n{}", account.name, account.handle,
                                      account.owner.value(), account.title);
  return fmt::format("creation {:x} {:016x}", account.once.value(),
                     XXH3_64bits(all.data(), all.size()));
}

// kOverloaded promises that nothing has happened, which is untrue after a creation's first write.
Status AfterFirstWrite(const Status& status) {
  if (status.code() != core::Code::kOverloaded) return status;
  return Status::Unavailable("the creation has begun, so repeat it to finish it: " +
                             status.message());
}

}  // namespace

struct ClientImpl::Creation {
  NewAccount wanted;
  core::Instant deadline;
  CreatedCallback done;
  GatewayAddress home = {};
  Uin uin = {};
  // False: a creation that stopped half-way had bound the name to it.
  bool is_own = true;
  Uin other = {};            // that the name is bound to
  WrittenAnswer claim = {};  // of the handle
  bool has_written = false;
};

template <class Answer>
void ClientImpl::Next(const CreationPtr& creation, const Route& route, RequestBody body,
                      void (ClientImpl::*then)(const CreationPtr&, const Answer&)) {
  Start<Answer>(
      route, std::move(body), creation->deadline,
      [this, creation, then](const Result<Answer>& answer) {
        if (answer.ok()) return (this->*then)(creation, *answer);
        // The region may be closed by now: before another name is bound to an id that is
        // held of it, it is asked. Not erased: an answer under way refers to it.
        const auto held = held_ids_.find(creation->home.incarnation);
        if (held != held_ids_.end()) held->second.created_at = Now() - 2 * kOpenFor;
        creation->done(creation->has_written ? AfterFirstWrite(answer.status()) : answer.status());
      });
}

Incarnation ClientImpl::NamePartition(const std::string& name) const {
  std::vector<Incarnation> incarnations;
  for (const GatewayAddress& region : regions_) incarnations.push_back(region.incarnation);
  return NamePartitionHome(name, shards_, std::move(incarnations));
}

Result<AccountView> ClientImpl::Make(const NewAccount& account) {
  std::optional<Result<AccountView>> made;
  CreateAsync(account, [&](const Result<AccountView>& result) { made = result; });
  while (!made) Turn(std::chrono::seconds(1));
  return *std::move(made);
}

Result<AccountView> ClientImpl::Create(AccountKind kind, const std::string& name,
                                       const std::string& home_region, const std::string& handle) {
  return Make({kind, name, home_region, handle});
}

Result<AccountView> ClientImpl::CreateGroup(const std::string& name, const std::string& home_region,
                                            Uin owner, const std::string& title,
                                            const std::string& handle) {
  return Make({AccountKind::kGroup, name, home_region, handle, owner, title});
}

void ClientImpl::CreateAsync(const NewAccount& account, CreatedCallback callback) {
  const auto done = [this, callback = std::move(callback)](const Result<AccountView>& made) {
    calls_.set_token(token_);  // What the caller starts next is not part of this creation.
    callback(made);
  };
  WithToken(account.token.empty() ? token_ : std::make_shared<const std::string>(account.token),
            [&] { BeginCreation(account, done); });
}

void ClientImpl::BeginCreation(const NewAccount& account, CreatedCallback callback) {
  const auto creation =
      std::make_shared<Creation>(Creation{account, Deadline(), std::move(callback)});
  Result<GatewayAddress> home = RegionNamed(account.home_region);
  if (!home.ok()) return Later({}, [creation, home] { creation->done(home.status()); });
  creation->home = *std::move(home);
  const Incarnation region = creation->home.incarnation;
  if (const auto uin = HeldUin(region)) return OnFreshUin(creation, {*uin});
  if (account.once == ClientMessageId()) return OnTriesKnown(creation, {});
  // The region may have died since the first try: it is asked only for an id that is needed.
  const std::string name = NameOfOnce(account);
  Next(creation, Near(NamePartition(name)), ResolveRequest{account.kind, name},
       &ClientImpl::OnTriesKnown);
}

void ClientImpl::OnTriesKnown(const CreationPtr& creation, const ResolvedAnswer& tries) {
  if (tries.account) return OnFirstKnown(creation, tries);
  if (tries.bound != Uin()) return OnFirstUin(creation, {tries.bound});
  Next(creation, Fixed(creation->home.incarnation), core::NewUin{}, &ClientImpl::OnFreshUin);
}

std::optional<Uin> ClientImpl::HeldUin(Incarnation region) {
  const auto at = held_ids_.find(region);
  const core::Instant now = Now();
  if (at == held_ids_.end() || now - at->second.created_at > kOpenFor) return std::nullopt;
  AccountIds& ids = at->second.ids;
  const std::optional<Uin> uin = ids.Next();
  if (const auto block = ids.Ask(now, next_client_message_++)) {
    Start<UinAnswer>(Fixed(region), *block, Deadline(),
                     [this, &ids](const Result<UinAnswer>& first) {
                       ids.Answer(Now(), first.ok() ? std::optional(first->uin) : std::nullopt);
                     });
  }
  return uin;
}

void ClientImpl::OnFreshUin(const CreationPtr& creation, const UinAnswer& fresh) {
  creation->uin = fresh.uin;
  const NewAccount& wanted = creation->wanted;
  if (wanted.once == ClientMessageId()) return LookUpName(creation);
  const std::string name = NameOfOnce(wanted);
  Next(creation, Near(NamePartition(name)), core::ClaimName{wanted.kind, name, fresh.uin},
       &ClientImpl::OnFirstUin);
}

void ClientImpl::OnFirstUin(const CreationPtr& creation, const UinAnswer& first) {
  if (first.uin == creation->uin) return LookUpName(creation);
  // Of an earlier try, which may have been made for another region.
  creation->uin = first.uin;
  const Incarnation birth = core::BirthIncarnation(first.uin);
  if (const GatewayAddress* home = FindRegion(birth)) creation->home = *home;
  Next(creation, Near(birth), ShowRequest{first.uin}, &ClientImpl::OnFirstKnown);
}

void ClientImpl::OnFirstKnown(const CreationPtr& creation, const ResolvedAnswer& first) {
  if (!first.account) return LookUpName(creation);
  const AccountView account = Named(*first.account);
  const std::string& handle = creation->wanted.handle;
  if (handle.empty()) return creation->done(account);
  // The first try may have stopped before it. Any region can tell, the home may be away.
  HandlesOfAsync(account.uin, [this, creation, account](const Result<core::OwnedHandles>& has) {
    const std::string& wanted = creation->wanted.handle;
    const bool is_taken =
        has.ok() && std::any_of(has->handles.begin(), has->handles.end(), [&](const auto& one) {
          return one.spelled == wanted && one.lost_to == Uin();
        });
    if (is_taken) return creation->done(account);
    ClaimUntil(creation->deadline, account.uin, wanted,
               [creation, account](const Result<bool>& taken) {
                 if (taken.ok()) return creation->done(account);
                 creation->done(WithoutHandle(*creation, taken.status()));
               });
  });
}

void ClientImpl::LookUpName(const CreationPtr& creation) {
  const NewAccount& wanted = creation->wanted;
  // Whoever wants no handle hears who has the name by claiming it.
  if (wanted.handle.empty()) return ClaimName(creation);
  Next(creation, Near(NamePartition(wanted.name)), ResolveRequest{wanted.kind, wanted.name},
       &ClientImpl::OnNameKnown);
}

void ClientImpl::OnNameKnown(const CreationPtr& creation, const ResolvedAnswer& known) {
  const Uin has = known.account ? known.account->uin : known.bound;
  if (has != Uin() && has != creation->uin) return LookAtOther(creation, has);
  ReserveHandle(creation);
}

void ClientImpl::ReserveHandle(const CreationPtr& creation) {
  const std::string& handle = creation->wanted.handle;
  if (handle.empty()) return ClaimName(creation);
  Next(creation, AnyRegion(), core::ReserveHandle{{}, creation->uin, handle},
       &ClientImpl::OnHandleReserved);
}

void ClientImpl::OnHandleReserved(const CreationPtr& creation, const WrittenAnswer& claim) {
  creation->claim = claim;
  creation->has_written = true;
  ClaimName(creation);
}

void ClientImpl::ClaimName(const CreationPtr& creation) {
  const NewAccount& wanted = creation->wanted;
  Next(creation, Near(NamePartition(wanted.name)),
       core::ClaimName{wanted.kind, wanted.name, creation->uin}, &ClientImpl::OnNameBound);
}

void ClientImpl::OnNameBound(const CreationPtr& creation, const UinAnswer& bound) {
  if (bound.uin != creation->uin) return LookAtOther(creation, bound.uin);
  creation->has_written = true;
  const NewAccount& wanted = creation->wanted;
  RequestBody create = core::CreateAccount{creation->uin, wanted.kind, wanted.name};
  if (wanted.owner != Uin()) {
    create = core::ChangeCommand(
        core::CreateGroup{creation->uin, wanted.name, wanted.owner, wanted.title});
  }
  // Or its heir, which goes on with births that a dead region had begun.
  Next(creation, Near(core::BirthIncarnation(creation->uin)), std::move(create),
       &ClientImpl::OnCreated);
}

// The name is bound to another id: of an account, or of a creation that stopped half-way.
void ClientImpl::LookAtOther(const CreationPtr& creation, Uin other) {
  creation->other = other;
  Next(creation, Near(core::BirthIncarnation(other)), ShowRequest{other},
       &ClientImpl::OnOtherKnown);
}

void ClientImpl::OnOtherKnown(const CreationPtr& creation, const ResolvedAnswer& known) {
  const Incarnation birth = core::BirthIncarnation(creation->other);
  if (known.account) return creation->done(NameTaken(*creation));
  // Of a dead region: the account may be somebody else's, whole, and come back with its tail.
  if (calls_.IsBlocked(birth) || FindRegion(birth) == nullptr) {
    return creation->done(NameTaken(*creation));
  }
  if (birth == creation->home.incarnation) return FinishOther(creation);
  // Nobody can be told to choose a drained home. Only that region's own refusal says that it is.
  const auto on_id = [this, creation, birth](const Result<UinAnswer>& id) {
    if (!id.ok() && id.status().code() == core::Code::kRefused) return FinishOther(creation);
    const std::string born_in = RegionName(birth);
    creation->done(Status::Taken(
        creation->other,
        fmt::format("the name {} is bound to {} of region {} by a creation that did not finish; to "
                    "finish it, create the account again with home {}",
                    Quoted(creation->wanted.name), creation->other.value(), born_in, born_in)));
  };
  Start<UinAnswer>(Fixed(birth), core::NewUin{}, creation->deadline, on_id);
}

void ClientImpl::FinishOther(const CreationPtr& creation) {
  creation->uin = creation->other;
  creation->is_own = false;
  ReserveHandle(creation);
}

Status ClientImpl::NameTaken(const Creation& creation) const {
  const Uin other = creation.other;
  return Status::Taken(
      other, fmt::format("the name {} belongs to {} {}, created in {}",
                         Quoted(creation.wanted.name), Noun(creation.wanted.kind), other.value(),
                         RegionName(core::BirthIncarnation(other))));
}

void ClientImpl::OnCreated(const CreationPtr& creation, const ChangedAnswer& created) {
  // Another one finished it first.
  if (!created.changed && !creation->is_own) return creation->done(NameTaken(*creation));
  const NewAccount& wanted = creation->wanted;
  if (wanted.handle.empty()) return ShowCreated(creation);
  TakeUntil(creation->deadline, creation->uin, wanted.handle, creation->claim,
            [this, creation](const Result<bool>& taken) {
              if (taken.ok()) return ShowCreated(creation);
              creation->done(WithoutHandle(*creation, taken.status()));
            });
}

Status ClientImpl::WithoutHandle(const Creation& creation, const Status& why) {
  const NewAccount& made = creation.wanted;
  Status status(AfterFirstWrite(why).code(),
                fmt::format("{} {} exists, but without the name {}: {}", Noun(made.kind),
                            Quoted(made.name), Quoted(made.handle), why.message()));
  status.set_detail(why.detail());
  return status;
}

void ClientImpl::ShowCreated(const CreationPtr& creation) {
  Next(creation, Near(core::BirthIncarnation(creation->uin)), ShowRequest{creation->uin},
       &ClientImpl::OnCreatedKnown);
}

void ClientImpl::OnCreatedKnown(const CreationPtr& creation, const ResolvedAnswer& known) {
  if (known.account) {
    // Whoever creates one account may create more; but not in a region that sends them on.
    const Incarnation wanted = creation->home.incarnation;
    const auto held = held_ids_.try_emplace(wanted, shards_).first;
    held->second.created_at = known.account->home == wanted ? Now() : Now() - 2 * kOpenFor;
    return creation->done(Named(*known.account));
  }
  creation->done(Status::Unavailable(
      fmt::format("{} {} was created, but {} does not show it", Noun(creation->wanted.kind),
                  Quoted(creation->wanted.name), creation->home.region)));
}

}  // namespace homeport::router
