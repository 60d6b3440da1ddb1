#include "core/messaging/query/sync.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/config/config.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/group_places.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/query/visibility.h"

namespace homeport::core {

// Whether a dead home gave out this place of the group in an entry beyond the cut: its message
// comes never, or at another place.
bool IsBeyondCut(const StoreView& store, uint16_t shards, Uin group, uint64_t group_seq) {
  const ShardId shard = ShardOf(group, shards);
  const Takeovers takeovers = ActingBy(store, shard);
  if (takeovers.count() == 0) return false;
  const auto bytes = ReadLive(store, AccountKey(shard, group));
  const auto account = bytes.has_value() ? DecodeAccount(*bytes) : std::nullopt;
  const HomeOf recorded = account.has_value() ? HomeOf{account->home, account->epoch}
                                              : HomeOf{BirthIncarnation(group), {}};
  if (takeovers.HomeNow(recorded).epoch.takeover <= TakeoverOfPlace(group_seq)) return false;
  // Then all is here that its homes wrote before the takeover.
  return !account.has_value() || !FirstMissing(store, takeovers, account->deps).has_value();
}

// Makes the reader's message of one inbox item. kUnavailable: the group's row has not arrived here.
Status ReadItem(const StoreView& store, uint16_t shards, std::string_view value, SyncMessage* out) {
  std::optional<InboxItem> item = DecodeInboxItem(value);
  if (!item.has_value()) return Status::Corrupt("an inbox item of unknown form is stored");
  if (!item->message.has_value()) {
    const ShardId shard = ShardOf(item->group, shards);
    const auto bytes = ReadLive(store, GroupMessageKey(shard, item->group, item->group_seq));
    out->group = item->group;
    out->group_seq = item->group_seq;
    if (!bytes.has_value()) {
      if (item->group_seq >
          ReadCounters(store, shard, item->group).counters.floor.version.value()) {
        return Status::Unavailable("the group's message is not here yet");
      }
      out->expired = true;
      return {};
    }
    std::optional<GroupMessage> row = DecodeGroupMessage(*bytes);
    if (!row.has_value()) return Status::Corrupt("a group message of unknown form is stored");
    item->message = std::move(row->message);
    item->recalled = row->recalled;
    item->is_recall = row->is_recall;
    item->is_edit = row->is_edit;
    out->event = std::move(row->event);
  }
  out->recalled = item->recalled;
  out->is_recall = item->is_recall;
  out->is_edit = item->is_edit;
  out->content_type = std::move(item->message->content_type);
  out->revision = item->message->revision;
  out->edited_at_ms = item->message->edited_at_ms;
  out->id = item->message->id;
  out->sender = item->message->sender;
  out->to = item->to;
  out->client_message = item->message->client_message;
  out->sent_at_ms = item->message->sent_at_ms;
  out->sender_epoch = item->message->epoch;
  out->body = std::move(item->message->body);
  return {};
}

namespace {

// Up to where the inbox was emptied once, for all that its counters tell.
Stamp ClearedThrough(const StoredCounters& stored) {
  const Counters& counters = stored.counters;
  return counters.messages > 0 ? Stamp{stored.epoch, Version(counters.messages)} : counters.floor;
}

// Pager: fills one page, table after table; a table that does not fit ends it.
class Pager {
 public:
  Pager(const StoreView& store, const SyncContext& context, const SyncLimits& limits,
        const SyncHead& head, SyncPage* page)
      : store_(store),
        shards_(context.shards),
        shard_(ShardOf(head.brought.user, context.shards)),
        limits_(limits),
        head_(head),
        counters_(head.user.counters.counters),
        epoch_(head.user.counters.epoch),
        page_(page),
        next_(head.brought) {}

  // Fills the page and answers the snapshot of what is in it.
  Result<Snapshot> Fill() {
    // Else the token of a first page without a message would be below the floor.
    next_.messages = std::max(next_.messages, counters_.floor);
    FillAccount();
    RETURN_IF_ERROR(FillContacts());
    if (page_->more) return next_;
    RETURN_IF_ERROR(FillMessages());
    return next_;
  }

 private:
  // Whether a row of so many bytes goes into this page; else there is more.
  bool Take(size_t bytes) {
    const bool fits =
        items_ == 0 || (items_ < limits_.items_max && bytes_ + bytes <= limits_.bytes_max);
    if (!fits) {
      page_->more = true;
      return false;
    }
    ++items_;
    bytes_ += bytes;
    return true;
  }

  void FillAccount() {
    const Stamp account{epoch_, Version(counters_.account)};
    const bool changed = next_.account < account;
    next_.account = account;
    if (!changed) return;
    if (!head_.user.account.has_value()) return;
    SyncAccount& to = page_->account.emplace();
    to.account = *head_.user.account;
    ResolveHome(store_, ActingBy(store_, shard_), &to.account);
    for (const DevicePosition& position : counters_.devices) {
      const auto row = ReadLive(store_, DeviceKey(shard_, next_.user, position.number));
      std::optional<Device> device = row.has_value() ? DecodeDevice(*row) : std::nullopt;
      if (!device.has_value()) continue;
      to.devices.push_back({position.number, std::move(*device), position.seen_at_ms});
    }
    const auto row = ReadLive(store_, OwnedHandlesKey(shard_, next_.user));
    const auto owned = row.has_value() ? DecodeOwnedHandles(*row) : std::nullopt;
    if (!owned.has_value()) return;
    for (const OwnedHandle& one : owned->handles) {
      if (one.lost_to != Uin()) to.lost.push_back(one);
    }
  }

  // Contacts and conversations, in the order of their changes.
  Status FillContacts() {
    const Stamp last{epoch_, Version(counters_.contacts)};
    if (next_.contacts < last) {
      Status failed;
      store_.Scan(ChangeKey(shard_, next_.user, next_.contacts) + '\0',
                  PrefixEnd(ChangePrefix(shard_, next_.user)),
                  [&](std::string_view key, std::string_view row_key) {
                    failed = TakeChanged(row_key);
                    if (!failed.ok() || page_->more) return false;
                    next_.contacts = StampOfChangeKey(key);
                    return true;
                  });
      RETURN_IF_ERROR(failed);
      if (page_->more) {
        // A token has one epoch for both; the account comes again, which is harmless.
        next_.account.epoch = next_.contacts.epoch;
        return {};
      }
    }
    next_.contacts = last;
    return {};
  }

  // A contact or conversation goes into the page, if it fits.
  Status TakeChanged(std::string_view key) {
    const std::string bytes = ReadLive(store_, key).value_or(std::string());
    if (TableOf(key) == Table::kConversation) {
      const std::optional<Conversation> conversation = DecodeConversation(bytes);
      if (!conversation.has_value()) {
        return Status::Corrupt("a conversation of unknown form is stored");
      }
      if (Take(0)) page_->conversations.push_back({PeerOfKey(key), *conversation});
      return {};
    }
    std::optional<Contact> contact = DecodeContact(bytes);
    if (!contact.has_value()) return Status::Corrupt("a contact of unknown form is stored");
    if (Take(contact->text.size() + contact->remark.size())) {
      page_->contacts.push_back({PeerOfKey(key), std::move(*contact)});
    }
    return {};
  }

  // Position of the last item in the inbox; also when older ones are gone.
  Stamp LastMessage() const {
    if (head_.last_message.has_value()) return *head_.last_message;
    const Stamp cleared = ClearedThrough(head_.user.counters);
    const auto last = store_.Last(InboxPrefix(shard_, next_.user), InboxEndKey(shard_, next_.user));
    return last ? std::max(cleared, PlaceOfInboxKey(last->first).stamp) : cleared;
  }

  // Whoever serves a user under a later epoch than `epoch` has all that will ever come of what was
  // seen under that one: the rest was lost by a takeover. Else this region has not heard yet that
  // the user has moved on, or has no room for what it did itself.
  bool HasMovedSince(MastershipEpoch epoch) const {
    if (!head_.user.account.has_value()) return true;
    AccountInfo account = *head_.user.account;
    ResolveHome(store_, ActingBy(store_, shard_), &account);
    return account.epoch > epoch;
  }

  // Nothing in the inbox comes after next_.messages.
  Status EndMessages(const Stamp& last) {
    if (next_.messages > last && !HasMovedSince(next_.messages.epoch)) {
      return Status::Unavailable(
          "this region has not yet applied everything that the client has seen; try again");
    }
    next_.messages = std::min(next_.messages, last);
    return {};
  }

  // next_.messages moves to the last item taken.
  Status FillMessages() {
    // The head's read went from the snapshot's place to the end and met nothing.
    if (head_.last_message.has_value()) return EndMessages(*head_.last_message);
    bool found = false;
    Status failed;
    store_.Scan(
        InboxKey(shard_, next_.user, next_.messages) + '\0', InboxEndKey(shard_, next_.user),
        [&](std::string_view key, std::string_view value) {
          found = true;
          SyncMessage message;
          Status status = ReadItem(store_, shards_, value, &message);
          if (status.ok()) Visibility(&store_, shards_).Redact(next_.user, &message);
          if (!status.ok()) {
            const bool is_awaited = status.code() == Code::kUnavailable;
            if (is_awaited && IsBeyondCut(store_, shards_, message.group, message.group_seq)) {
              next_.messages = PlaceOfInboxKey(key).stamp;
              return true;
            }
            if (!is_awaited) failed = std::move(status);
            page_->awaits_group = message.group;
            return false;
          }
          if (message.is_edit && message.recalled) {  // It is a notice, or has been replaced.
            if (const auto reason = DecodeInboxItem(value)->undelivered;
                reason != Undelivered::Reason::kNone) {
              if (!Take(0)) return false;
              page_->undelivered.push_back(
                  {reason, message.to, message.id, message.client_message, message.revision});
            }
            next_.messages = PlaceOfInboxKey(key).stamp;
            return true;
          }
          if (!Take(message.body.size())) return false;
          next_.messages = PlaceOfInboxKey(key).stamp;
          message.version = next_.messages.version.value();
          message.epoch = next_.messages.epoch;
          page_->messages.push_back(std::move(message));
          return true;
        });
    return found || !failed.ok() ? failed : EndMessages(LastMessage());
  }

  const StoreView& store_;
  const uint16_t shards_;
  const ShardId shard_;
  const SyncLimits limits_;
  const SyncHead& head_;
  const Counters& counters_;
  const MastershipEpoch epoch_;
  SyncPage* page_;
  Snapshot next_;  // at first what was brought
  size_t items_ = 0;
  size_t bytes_ = 0;
};

Status ParseBrought(const SyncContext& context, std::string_view token, Snapshot* brought) {
  if (token.empty()) return {};
  ASSIGN_OR_RETURN(const Snapshot parsed, ParseSnapshot(context.key, token));
  if (parsed.user != brought->user) {
    return Status::BadRequest("this sync token belongs to another user");
  }
  if (parsed.device != brought->device) {
    return Status::BadRequest("this sync token belongs to another device of the user");
  }
  *brought = parsed;
  return {};
}

}  // namespace

SyncHead ReadSyncHead(const StoreView& store, const SyncContext& context, Uin user,
                      DeviceNumber device, std::string_view snapshot) {
  SyncHead head;
  head.first = snapshot.empty();
  head.brought.user = user;
  head.brought.device = device;
  head.token = ParseBrought(context, snapshot, &head.brought);
  const ShardId shard = ShardOf(user, context.shards);
  const Stamp& place = head.brought.messages;
  std::optional<UserRows> rows;
  bool is_there = false;  // what lies at the place
  if (!head.first && head.token.ok()) {
    const std::string end = InboxEndKey(shard, user);
    store.Scan(InboxKey(shard, user, place), end + '\0',
               [&](std::string_view key, std::string_view value) {
                 if (key == end) {
                   rows = DecodeUserEnd(value);
                   return false;
                 }
                 if (PlaceOfInboxKey(key).stamp != place) return false;
                 is_there = true;
                 return true;
               });
  }
  head.user = ReadUserHead(rows.has_value() ? *rows : LoadUserRows(store, shard, user));
  if (!rows.has_value()) return head;
  const Stamp cleared = ClearedThrough(head.user.counters);
  // Else the token may be of what a takeover lost: where the inbox ends must be looked up.
  if (is_there || cleared >= place) head.last_message = std::max(cleared, place);
  return head;
}

Result<SyncPage> ReadSync(const StoreView& store, const SyncContext& context, const SyncHead& head,
                          const SyncLimits& limits) {
  RETURN_IF_ERROR(head.token);
  const Snapshot& brought = head.brought;
  const Counters& counters = head.user.counters.counters;
  SyncPage page;
  if (brought.device != DeviceNumber()) {
    const DevicePosition* known = counters.Find(brought.device);
    if (known == nullptr) {
      return Status::BadRequest(fmt::format("user {} has no device {}; register it",
                                            brought.user.value(), brought.device.value()));
    }
    if (!head.first) page.acknowledges = {brought.messages, known->acknowledged};
  }
  if (!head.first && brought.messages < counters.floor) {
    return Status::Resync(counters.floor.version.value(),
                          fmt::format("the messages after this sync token are no longer kept; sync "
                                      "again without a token, which starts after message {}",
                                      counters.floor.version.value()));
  }
  Pager pager(store, context, limits, head, &page);
  ASSIGN_OR_RETURN(const Snapshot next, pager.Fill());
  ASSIGN_OR_RETURN(page.snapshot, FormatSnapshot(context.key, next));
  return page;
}

Result<SyncPage> ReadSync(const StoreView& store, const SyncContext& context, Uin user,
                          DeviceNumber device, std::string_view snapshot,
                          const SyncLimits& limits) {
  return ReadSync(store, context, ReadSyncHead(store, context, user, device, snapshot), limits);
}

}  // namespace homeport::core
