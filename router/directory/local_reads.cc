#include "router/directory/local_reads.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/messaging/model/chat_rows.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
#include "router/directory/name_cache.h"

namespace homeport::router {

using core::AccountInfo;
using core::AccountKind;
using core::Result;
using core::Uin;

namespace {

uint32_t Clamped(uint32_t asked, uint32_t most) {
  return asked == 0 ? most : std::min(asked, most);
}

}  // namespace

AccountView LocalReads::ViewOf(AccountInfo account, size_t* countable) const {
  AccountView view;
  static_cast<AccountInfo&>(view) = std::move(account);
  if (view.kind == AccountKind::kGroup) {
    view.members = core::ListMembers(*store_, shards_, view.uin, Uin(), *countable).size();
    *countable -= view.members;
  }
  return view;
}

ResolvedAnswer LocalReads::Resolve(const ResolveRequest& request) const {
  const std::optional<Uin> uin = core::FindName(*store_, shards_, request.kind, request.name);
  if (!uin) return {};
  ResolvedAnswer answer = Show({*uin});
  if (!answer.account && !core::IsDeleted(*store_, shards_, *uin)) answer.bound = *uin;
  return answer;
}

ResolvedAnswer LocalReads::Show(const ShowRequest& request) const {
  ResolvedAnswer answer;
  size_t countable = kMembersCountedMax;
  if (auto account = core::FindAccount(*store_, shards_, request.uin)) {
    answer.account = ViewOf(std::move(*account), &countable);
  }
  return answer;
}

AccountsAnswer LocalReads::ListPartitions(const ListRequest& request) const {
  std::vector<Uin> partitions;
  for (uint16_t number = 0; number < names_->partitions; ++number) {
    const Uin uin = core::HandlePartition(number, *names_);
    if (uin > request.after && core::ShardOf(uin, shards_) == request.shard) {
      partitions.push_back(uin);
    }
  }
  std::sort(partitions.begin(), partitions.end());
  AccountsAnswer answer;
  for (const Uin uin : partitions) {
    if (answer.accounts.size() == Clamped(request.limit, kListLimitMax)) {
      answer.next = answer.accounts.back().uin;
      break;
    }
    AccountView& view = answer.accounts.emplace_back();
    if (auto account = core::FindAccount(*store_, shards_, uin)) {
      static_cast<AccountInfo&>(view) = std::move(*account);
      continue;
    }
    const core::HomeOf at = core::FindHome(*store_, shards_, uin);
    view.uin = uin;
    view.kind = AccountKind::kPartition;
    view.home = at.home;
    view.epoch = at.epoch;
  }
  return answer;
}

AccountsAnswer LocalReads::List(const ListRequest& request) const {
  if (request.kind == AccountKind::kPartition) return ListPartitions(request);
  AccountsAnswer answer;
  size_t countable = kMembersCountedMax;
  for (AccountInfo& account :
       core::ListAccounts(*store_, request.shard, request.kind, request.after,
                          Clamped(request.limit, kListLimitMax), &answer.next)) {
    answer.accounts.push_back(ViewOf(std::move(account), &countable));
  }
  return answer;
}

MembersAnswer LocalReads::Members(const MembersRequest& request) const {
  MembersAnswer answer;
  answer.members = core::ListMembers(*store_, shards_, request.group, request.after,
                                     Clamped(request.limit, kListLimitMax), &answer.next);
  return answer;
}

Result<LocalReads::SyncRead> LocalReads::Sync(const SyncRequest& request,
                                              const core::SyncHead& head) const {
  const core::SyncLimits limits{.items_max = Clamped(request.items_max, kSyncItemsMax),
                                .bytes_max = Clamped(request.bytes_max, kSyncBytesMax)};
  ASSIGN_OR_RETURN(core::SyncPage page, core::ReadSync(*store_, sync_, head, limits));
  SyncRead read;
  read.acknowledges = page.acknowledges;
  read.awaits_group = page.awaits_group;
  SyncResult& result = read.result;
  result.snapshot = std::move(page.snapshot);
  result.more = page.more;
  result.undelivered = std::move(page.undelivered);
  if (page.account) {
    static_cast<AccountInfo&>(result.account.emplace()) = std::move(page.account->account);
    result.devices = std::move(page.account->devices);
    for (core::OwnedHandle& lost : page.account->lost) {
      result.lost_names.push_back({std::move(lost.spelled), lost.lost_to});
    }
  }
  NameCache names(store_, shards_);
  for (core::SyncContact& one : page.contacts) {
    core::Contact& contact = one.contact;
    result.contacts.push_back({one.peer, names.Of(one.peer), contact.relation(),
                               std::move(contact.text), contact.blocked, std::move(contact.remark),
                               contact.changed_at_ms});
  }
  for (const core::SyncConversation& one : page.conversations) {
    if (const core::Membership& membership = one.conversation.membership;
        membership.at != core::Stamp()) {
      result.memberships.push_back({one.with, names.Of(one.with), membership.is_member});
      if (one.conversation.read == core::Mark()) continue;
    }
    result.conversations.push_back({one, names.Of(one.with)});
  }
  for (core::SyncMessage& message : page.messages) {
    result.messages.push_back(names.Named(std::move(message)));
  }
  return read;
}

Result<core::RecordsPage> LocalReads::Records(const RecordsRequest& request) const {
  const core::SyncLimits limits{.items_max = Clamped(request.items_max, kSyncItemsMax),
                                .bytes_max = Clamped(request.bytes_max, kSyncBytesMax)};
  return core::ReadRecords(*store_, sync_, request.user, request.table, request.snapshot, limits);
}

}  // namespace homeport::router
