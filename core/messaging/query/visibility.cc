#include "core/messaging/query/visibility.h"

#include <algorithm>

#include "core/config/config.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/member_history.h"
#include "core/messaging/query/queries.h"

namespace homeport::core {

bool Visibility::IsMember(Uin group, Uin user) const {
  return ReadLive(store_, MemberKey(ShardOf(group, shards_), group, user)).has_value();
}

bool Visibility::EitherBlocks(Uin user, Uin peer) const {
  const auto blocks = [&](Uin one, Uin other) {
    const auto row = ReadLive(store_, ContactKey(ShardOf(one, shards_), one, other));
    return row && DecodeContact(*row).value_or(Contact()).blocked;
  };
  return blocks(user, peer) || blocks(peer, user);
}

bool Visibility::HasAllOf(Uin group) const {
  if (!store_.Get(OutrunKey(ShardOf(group, shards_), group))) return true;
  const std::optional<AccountInfo> account = FindAccount(store_, shards_, group);
  return !account || !FirstMissing(store_, LoadTakeovers(store_), account->deps);
}

bool Visibility::MayLookUp(Uin user, const AccountInfo& account) const {
  return !account.closed || (IsMember(account.uin, user) && HasAllOf(account.uin));
}

bool Visibility::MaySeeTitle(Uin user, const AccountInfo& group) const {
  if (MayLookUp(user, group)) return true;
  const ShardId shard = ShardOf(group.uin, shards_);
  const MemberHistory history = ReadMemberHistory(store_, shard, group.uin, user);
  const Stamp changed = group.changed != Stamp()
                            ? group.changed
                            : ReadRow(store_, AccountKey(shard, group.uin)).value_or(Row()).stamp;
  return changed < history.row && history.MayRead({StartOfMs(group.changed_at_ms) - 1, UINT64_MAX});
}

void Visibility::Redact(Uin reader, SyncMessage* message) const {
  const Uin group = message->group;
  const bool is_edited_post = group != Uin() && message->revision != Stamp() && !message->is_edit;
  if (!is_edited_post || message->sender == reader) return;
  const ShardId shard = ShardOf(group, shards_);
  // The row's stamp has the position of the edit.
  const Row row =
      ReadRow(store_, GroupMessageKey(shard, group, message->group_seq)).value_or(Row());
  const GroupMessage post = DecodeGroupMessage(row.value).value_or(GroupMessage());
  const GroupMoment edit{post.edited_us != 0 ? post.edited_us : EndOfMs(message->edited_at_ms),
                         row.stamp.version.value()};
  const MemberHistory history = ReadMemberHistory(store_, shard, group, reader);
  bool may_read = history.MayRead(edit);
  if (!HasAllOf(group)) {  // The history may lack the reader's join, or its leave.
    may_read = (may_read || !history.MayHold(MomentOf(post))) &&
               std::ranges::count(post.withheld_from, reader) == 0;
  }
  if (may_read) return;
  message->recalled = true;
  message->body.clear();
  message->content_type.clear();
  message->revision = {};
  message->edited_at_ms = 0;
}

std::vector<Uin> Visibility::RecipientsOf(Uin group, uint64_t group_seq, size_t* examined) const {
  const ShardId shard = ShardOf(group, shards_);
  const auto post =
      DecodeGroupMessage(ReadLive(store_, GroupMessageKey(shard, group, group_seq)).value_or(""));
  if (!post) return {};
  std::vector<Uin> users = ListMembers(store_, shards_, group, {}, kGroupMembersMax);
  *examined += users.size();
  std::erase_if(users, [&](Uin user) {
    const MemberHistory history = ReadMemberHistory(store_, shard, group, user);
    return user == post->message.sender || !history.is_member() ||
           !history.Receives(MomentOf(*post));
  });
  return users;
}

}  // namespace homeport::core
