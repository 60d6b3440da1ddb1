#include <fmt/format.h>

#include <algorithm>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/planted.h"

namespace homeport::core {

// Moving a user or group from home to home (docs/internals/mastership.md).

namespace {

// Some are left for who registers after very many takeovers.
constexpr uint16_t kDeviceNumbersEnd = 60'000;

// For a row that says anew where the account lives, and nothing else.
std::optional<AccountInfo> RecordOf(const std::optional<Row>& row) {
  if (!row.has_value() || row->deleted) return std::nullopt;
  std::optional<AccountInfo> account = DecodeAccount(row->value);
  if (account.has_value() && account->changed == Stamp()) account->changed = row->stamp;
  return account;
}

std::string_view NounOf(AccountKind kind) {
  if (kind == AccountKind::kPartition) return "partition";
  return kind == AccountKind::kUser ? "user" : "group";
}

}  // namespace

// The Transfer. What was asked of it before stands before it in the stream, and from here on it is
// not served. Its row carries what the store had applied; the stream of this entry needs no
// mention, for who has the row has applied the entry.
CommandResult Evaluator::Impl::operator()(const MoveHome& command) {
  const Uin uin = command.subject;
  if (IsHandlePartition(uin) && CheckPartition(uin).ok()) BearPartition(uin);
  const Residence residence = view.ResidenceOf(uin);
  CommandResult result;
  if (residence.at.known && residence.at.home == command.to) return result;
  if (Status bad = CheckServed(uin, residence.kind, NounOf(residence.kind)); !bad.ok()) {
    return Refused(std::move(bad));
  }
  if (command.to == Incarnation()) {
    return Refused(Status::BadRequest("a move needs a target incarnation other than 0"));
  }
  if (view.takeovers().IsDead(command.to)) {
    return Refused(Status::BadRequest(
        fmt::format("incarnation {} is dead; its successor is incarnation {}", command.to.value(),
                    view.takeovers().HeirOf(command.to).value())));
  }
  const std::string key = AccountKey(shard(), uin);
  std::optional<AccountInfo> account = RecordOf(view.Find(key));
  CHECK(account.has_value(), "who is served here has an account", uin);
  CHECK(account->epoch.move < UINT32_MAX, "nobody moves that often", uin);
  const Version version = NextAccountVersion(uin);
  // Its new home parks, and counts, for itself.
  Count(uin).unparking = false;
  account->home = command.to;
  ++account->epoch.move;
  account->adopted = false;
  account->deps = AppliedPositions(view.store(), shard());
  Put(key, {account->epoch, version}, EncodeAccount(*account));
  view.AccountDrafted(uin);
  result.changed = true;
  return result;
}

std::optional<Position> Evaluator::Impl::NotReplayed(const AccountInfo& account) const {
  if (HOMEPORT_PLANTED("adopts-unreplayed")) return std::nullopt;
  const bool capped = !HOMEPORT_PLANTED("deps-uncapped");
  return FirstMissing(view.store(), capped ? view.takeovers() : Takeovers(), account.deps);
}

// What a dead region gave out beyond the cut is nobody else's.
void Evaluator::Impl::SkipForgottenDevices(const AccountInfo& account) {
  if (account.kind != AccountKind::kUser) return;
  DeviceNumber& last = Count(account.uin).last_device;
  last = std::max(last, DeviceNumber(static_cast<uint16_t>(
                            std::min(last.value() + kDevicesMax, uint64_t{kDeviceNumbersEnd}))));
}

void Evaluator::Impl::RecordHome(Uin uin, MastershipEpoch epoch) {
  const std::string key = AccountKey(shard(), uin);
  std::optional<AccountInfo> account = RecordOf(view.Find(key));
  CHECK(account.has_value(), "who is served here has an account", uin);
  account->home = options.self;
  account->epoch = epoch;
  account->adopted = true;
  account->deps = AppliedPositions(view.store(), shard());
  SkipForgottenDevices(*account);
  Put(key, {epoch, NextAccountVersion(uin)}, EncodeAccount(*account));
  view.AccountDrafted(uin);
  ClaimAnew(uin);
}

Evaluator::Adoption Evaluator::Adopt(Uin uin) {
  CHECK(impl_->draft.has_value(), "Adopt needs an open entry");
  return impl_->Adopt(uin);
}

Evaluator::Adoption Evaluator::Impl::Adopt(Uin uin) {
  const std::string key = AccountKey(shard(), uin);
  // As stored: what is drafted may be an older Transfer of ours, behind which the user came back.
  std::optional<AccountInfo> account = RecordOf(ReadRow(view.store(), key));
  if (!account.has_value()) return {};
  const HomeOf now = view.takeovers().HomeNow({account->home, account->epoch});
  const bool served = account->home == options.self && account->adopted;
  if (now.home != options.self || served) return {};
  const auto drafted = DecodeAccount(view.FindLive(key).value_or(std::string()));
  if (drafted.has_value() &&
      (drafted->epoch > now.epoch || (drafted->epoch == now.epoch && drafted->adopted))) {
    return {};  // adopted already
  }
  if (const auto missing = NotReplayed(*account)) return {false, missing};
  if (account->adopted) {
    // Of a dead region: served since all is here, perhaps by an entry under way.
    Unpark(uin);
    return {};
  }
  // What is known of an earlier stay. Its entries are applied: the Transfer away was, and was read
  // by another home, before this one.
  view.Forget(uin);
  account->home = options.self;
  account->epoch = now.epoch;
  account->adopted = true;
  // It moved on from a region that died with what another dead one had given it. That is as if it
  // had lost its home itself, and others must be able to tell.
  const uint32_t takeovers = view.takeovers().count();
  const bool forgot = FirstMissing(view.store(), Takeovers(), account->deps).has_value();
  if (forgot && account->epoch.takeover < takeovers) {
    account->epoch = {takeovers, 0};
    SkipForgottenDevices(*account);
  }
  // After a restart it is not served before this store is here again.
  account->deps = AppliedPositions(view.store(), shard());
  if (IsHandlePartition(uin)) owned_names = {};  // its former home may not have asked about all
  const Version version = NextAccountVersion(uin);
  Put(key, {account->epoch, version}, EncodeAccount(*account));
  view.AccountDrafted(uin);
  for (const Position& entry : account->deps) draft->NoteAfter(entry);
  draft->Note(NoteOfRow(FeedType::kAccountMoved, account->kind, key, {account->epoch, version}));
  ClaimAnew(uin);
  Unpark(uin);
  return {true, {}};
}

void Evaluator::Learned(Uin uin) {
  impl_->view.Moved(uin);
}

void Evaluator::Unpark(Uin uin) {
  CHECK(impl_->draft.has_value(), "Unpark needs an open entry");
  impl_->Unpark(uin);
}

}  // namespace homeport::core
