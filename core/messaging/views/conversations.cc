#include "core/messaging/views/conversations.h"

#include <fmt/format.h>
#include <algorithm>
#include <deque>
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/views/cursor.h"
#include "core/messaging/views/messages.h"

namespace homeport::core {
namespace {

using SendTime = std::pair<int64_t, MessageId>;

SendTime TimeOf(const SyncMessage& message) {
  return {message.sent_at_ms, message.id};
}

// A page merges the inbox with the own messages that it lacks, so it has a position in each.
struct PageStart {
  Stamp inbox = kLastStamp;
  SendTime sent = {INT64_MAX, MessageId(UINT64_MAX)};
};

std::string SealStart(const SyncContext& context, const std::string& purpose, const PageStart& at) {
  return SealCursor(context.key, purpose,
                    EncodeStamp(at.inbox) + EncodeNumber(static_cast<uint64_t>(at.sent.first)) +
                        EncodeNumber(at.sent.second.value()));
}

Result<PageStart> OpenStart(const SyncContext& context, const std::string& purpose,
                            std::string_view cursor) {
  if (cursor.empty()) return PageStart();
  ASSIGN_OR_RETURN(const std::string bytes, OpenCursor(context.key, purpose, cursor));
  return PageStart{StampIn(bytes),
                   {static_cast<int64_t>(NumberIn(bytes, kStampBytes)),
                    MessageId(NumberIn(bytes, kStampBytes + 8))}};
}

// An own message that is not in its sender's inbox.
struct Unfiled {
  SendTime time;
  Uin to;
  ClientMessageId id;
};

class PageReader {
 public:
  PageReader(const StoreView& store, uint16_t shards, const ConversationIndex& index)
      : store_(store), shards_(shards), index_(index), user_(index.user()) {}

  // Returns them newest first.
  std::deque<Unfiled> FindUnfiled() const {
    std::deque<Unfiled> unfiled;
    const ShardId shard = ShardOf(user_, shards_);
    size_t examined = 0;
    store_.Scan(
        RememberedKey(shard, user_, Uin(0), {}), RememberedKey(shard, user_, Uin(1), {}),
        [&](std::string_view key, std::string_view value) {
          const auto sent = DecodeRemembered(DecodeRow(value).value_or(Row()).value);
          if (sent && sent->inbox_version == 0 && !sent->to_sender && sent->to != user_) {
            unfiled.push_back(
                {{sent->at_ms, sent->message}, sent->to, ClientMessageOfRememberedKey(key)});
          }
          return ++examined < kSentIdsExaminedMax;
        });
    std::ranges::sort(unfiled, std::greater(), &Unfiled::time);
    return unfiled;
  }

  std::optional<SyncMessage> Read(const Unfiled& one) const {
    return DeliveredCopy(store_, shards_, user_, one.id, one.to);
  }
  std::optional<SyncMessage> Read(const Stamp& position) const {
    return MessageInInbox(store_, shards_, user_, position);
  }

  // Returns whether the own message is newer than everything in the inbox's conversation.
  bool IsLast(const Unfiled& one) const {
    const std::vector<Stamp> last = index_.ItemsBefore(one.to, kLastStamp, 1);
    const auto message = last.empty() ? std::nullopt : Read(last.front());
    return !message || TimeOf(*message) < one.time;
  }

  // Takes the newest of both lists until the page is full, and advances `at` past them. Each list
  // must be complete or longer than a page. Returns whether any are left.
  bool Merge(const std::vector<Stamp>& inbox, std::deque<Unfiled> unfiled, const SyncLimits& limits,
             PageStart* at, std::vector<SyncMessage>* page) const {
    std::erase_if(unfiled, [&](const Unfiled& one) { return one.time >= at->sent; });
    size_t bytes = 0;
    for (size_t next = 0; next < inbox.size() || !unfiled.empty();) {
      if (std::max(page->size(), next) >= limits.items_max || bytes >= limits.bytes_max)
        return true;
      std::optional<SyncMessage> message = next < inbox.size() ? Read(inbox[next]) : std::nullopt;
      if (!unfiled.empty() && (!message || TimeOf(*message) < unfiled.front().time)) {
        at->sent = unfiled.front().time;
        message = Read(unfiled.front());
        unfiled.pop_front();
        if (message) BorrowPosition(at->inbox, &*message);
      } else {
        at->inbox = inbox[next++];
      }
      if (!message || message->expired) continue;
      bytes += message->body.size();
      page->push_back(std::move(*message));
    }
    return false;
  }

 private:
  // With the position of the item before it, an own message can be marked as read like any other.
  void BorrowPosition(const Stamp& before, SyncMessage* message) const {
    for (const Stamp& position : index_.ItemsBefore(message->with(), before, 1)) {
      message->epoch = position.epoch;
      message->version = position.version.value();
    }
  }

  const StoreView& store_;
  const uint16_t shards_;
  const ConversationIndex& index_;
  const Uin user_;
};

}  // namespace

Result<Page<ConversationSummary>> ListConversations(const StoreView& store,
                                                    const SyncContext& context,
                                                    const ConversationIndex& index,
                                                    std::string_view before,
                                                    const SyncLimits& limits) {
  const Uin user = index.user();
  const std::string purpose = fmt::format("conversations {}", user.value());
  ASSIGN_OR_RETURN(PageStart at, OpenStart(context, purpose, before));
  const PageReader reader(store, context.shards, index);

  std::map<Uin, bool> ends_unfiled;
  std::deque<Unfiled> unfiled;
  for (const Unfiled& one : reader.FindUnfiled()) {
    if (ends_unfiled.contains(one.to) || !reader.Read(one)) continue;
    ends_unfiled[one.to] = reader.IsLast(one);
    if (ends_unfiled[one.to]) unfiled.push_back(one);
  }
  std::vector<Stamp> inbox;
  index.VisitConversations(at.inbox, [&](Uin with, const Stamp& last) {
    if (!ends_unfiled[with]) inbox.push_back(last);
    return inbox.size() <= limits.items_max;
  });

  Page<ConversationSummary> page;
  std::vector<SyncMessage> last_messages;
  if (reader.Merge(inbox, std::move(unfiled), limits, &at, &last_messages))
    page.next = SealStart(context, purpose, at);
  for (SyncMessage& last : last_messages) {
    const Uin with = last.with();
    if (last.group != Uin() && IsDeleted(store, context.shards, with)) continue;
    const auto row = ReadLive(store, ConversationKey(ShardOf(user, context.shards), user, with));
    const Conversation positions = DecodeConversation(row.value_or("")).value_or(Conversation());
    page.items.push_back(
        {{with, positions}, index.ReceivedAfter(with, positions.read.at), std::move(last)});
  }
  return page;
}

Result<Page<SyncMessage>> ReadHistory(const StoreView& store, const SyncContext& context,
                                      const ConversationIndex& index, Uin with,
                                      std::string_view before, const SyncLimits& limits) {
  const std::string purpose = fmt::format("history {} {}", index.user().value(), with.value());
  ASSIGN_OR_RETURN(PageStart at, OpenStart(context, purpose, before));
  const PageReader reader(store, context.shards, index);
  std::deque<Unfiled> unfiled = reader.FindUnfiled();
  std::erase_if(unfiled, [&](const Unfiled& one) { return one.to != with; });

  const ShardId shard = ShardOf(with, context.shards);
  const auto other = DecodeAccount(ReadLive(store, AccountKey(shard, with)).value_or(""));
  if (other && other->kind == AccountKind::kGroup) {
    if (other->is_deleted)
      return Status::BadRequest(fmt::format("account {} was deleted", with.value()));
    if (!ReadLive(store, MemberKey(shard, with, index.user())) && unfiled.empty() &&
        index.ItemsBefore(with, kLastStamp, 1).empty()) {
      return Status::Refused(
          fmt::format("user {} is not a member of group {}", index.user().value(), with.value()));
    }
  }
  Page<SyncMessage> page;
  const std::vector<Stamp> inbox = index.ItemsBefore(with, at.inbox, limits.items_max + 1);
  if (reader.Merge(inbox, std::move(unfiled), limits, &at, &page.items))
    page.next = SealStart(context, purpose, at);
  return page;
}

Status CheckHasMemberships(const StoreView& store) {
  if (store.Get(UpkeepKey(UpkeepRow::kHasMemberships))) return {};
  return Status::Unavailable("this region is still indexing the members of groups; try again");
}

Result<std::vector<AccountInfo>> ListGroupsOf(const StoreView& store, uint16_t shards, Uin user,
                                              Uin after, size_t limit) {
  RETURN_IF_ERROR(CheckHasMemberships(store));
  std::vector<AccountInfo> groups;
  const std::string prefix = OwnerPrefix(ShardOf(user, shards), Table::kMembership, user);
  store.Scan(prefix + EncodeNumber(after.value()) + '\0', PrefixEnd(prefix),
             [&](std::string_view key, std::string_view) {
               const Uin uin = PeerOfKey(key);
               // An older version may have run in between, and it does not update the index.
               if (!ReadLive(store, MemberKey(ShardOf(uin, shards), uin, user))) return true;
               if (auto group = FindAccount(store, shards, uin))
                 groups.push_back(std::move(*group));
               return groups.size() < limit;
             });
  return groups;
}

}  // namespace homeport::core
