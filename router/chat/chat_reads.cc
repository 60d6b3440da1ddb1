#include "router/chat/chat_reads.h"

#include <fmt/format.h>
#include <xxhash.h>
#include "core/messaging/views/feed.h"
#include "router/chat/export_json.h"

namespace homeport::router {

using core::Result;
using core::Status;
using core::Uin;

namespace {

Result<core::SyncLimits> LimitsOf(uint32_t limit, uint32_t usual = kPageItemsDefault,
                                  uint32_t most = kPageItemsMax) {
  if (limit <= most) return core::SyncLimits{limit == 0 ? usual : limit, kSyncBytesMax};
  return Status::TooLarge(most, fmt::format("a page may have at most {} items", most));
}

}  // namespace

ChatReads::ChatReads(const core::ClusterConfig* config, const core::StoreView* store,
                     const LocalReads* reads)
    : config_(*config),
      store_(*store),
      reads_(*reads),
      context_{config->shards, core::SyncKeyOf(*config)} {}

Result<ConversationsPage> ChatReads::Read(const ConversationsRequest& request,
                                          const core::ConversationIndex& index) const {
  ASSIGN_OR_RETURN(const core::SyncLimits limits, LimitsOf(request.limit));
  ASSIGN_OR_RETURN(auto found,
                   core::ListConversations(store_, context_, index, request.cursor, limits));
  NameCache names(&store_, config_.shards);
  ConversationsPage page{{}, std::move(found.next)};
  for (core::ConversationSummary& one : found.items) {
    const auto other =
        core::FindAccount(store_, config_.shards, one.with).value_or(core::AccountInfo());
    page.conversations.push_back({{{one.with, one.conversation}, other.name},
                                  visibility_.MaySeeTitle(request.user, other) ? other.title : "",
                                  one.unread,
                                  names.Named(std::move(one.last_message))});
  }
  return page;
}

Result<HistoryPage> ChatReads::Read(const HistoryRequest& request,
                                    const core::ConversationIndex& index) const {
  ASSIGN_OR_RETURN(const core::SyncLimits limits, LimitsOf(request.limit));
  if (core::BirthIncarnation(request.with) == core::Incarnation()) {
    return Status::BadRequest(fmt::format("{} is not a valid uin", request.with.value()));
  }
  ASSIGN_OR_RETURN(
      auto found, core::ReadHistory(store_, context_, index, request.with, request.cursor, limits));
  NameCache names(&store_, config_.shards);
  HistoryPage page{{}, std::move(found.next)};
  for (core::SyncMessage& one : found.items) page.messages.push_back(names.Named(std::move(one)));
  return page;
}

Result<GroupsPage> ChatReads::Read(const GroupsRequest& request) const {
  ASSIGN_OR_RETURN(const core::SyncLimits limits, LimitsOf(request.limit));
  ASSIGN_OR_RETURN(auto groups, core::ListGroupsOf(store_, config_.shards, request.user,
                                                   request.after, limits.items_max + 1));
  GroupsPage page;
  if (groups.size() > limits.items_max) {
    groups.pop_back();
    page.next = groups.back().uin;
  }
  size_t countable = kMembersCountedMax;
  for (core::AccountInfo& group : groups) {
    if (!visibility_.MaySeeTitle(request.user, group)) {
      if (!visibility_.HasAllOf(group.uin)) {
        return Status::Unavailable(
            "a group has moved, and its members are not here yet; try again");
      }
      group.title.clear();
    }
    page.groups.push_back(reads_.ViewOf(std::move(group), &countable));
  }
  return page;
}

Result<ExportPage> ChatReads::Read(const ExportRequest& request) const {
  ASSIGN_OR_RETURN(auto found, core::ExportUser(store_, context_, request.user, request.cursor,
                                                {kPageItemsMax, kSyncBytesMax / 4}));
  NameCache names(&store_, config_.shards);
  ExportPage page{{}, std::move(found.next)};
  for (const core::ExportedRow& row : found.items)
    page.rows.push_back(ExportedJson(config_, row, &names));
  return page;
}

Result<FeedPage> ChatReads::Read(const FeedRequest& request) const {
  if (!core::HasChatFormat(store_, config_.messaging)) return core::NotFinalized("the change feed");
  if (config_.messaging.feed_retention.count() == 0) {
    return Status::Refused("the change feed is off, because feed_retention_seconds is 0");
  }
  ASSIGN_OR_RETURN(const core::SyncLimits limits,
                   LimitsOf(request.limit, kFeedEventsDefault, kFeedEventsMax));
  ASSIGN_OR_RETURN(auto found, core::ReadFeed(store_, context_, request.cursor, limits,
                                              request.lists_recipients));
  NameCache names(&store_, config_.shards);
  size_t countable = kMembersCountedMax;
  FeedPage page{{}, std::move(found.next), found.more};
  for (core::FeedItem& item : found.items) {
    FeedEvent& event = page.events.emplace_back(FeedEvent{std::move(item.change)});
    if (item.message) event.message = names.Named(std::move(*item.message));
    if (item.account) event.account = reads_.ViewOf(std::move(*item.account), &countable);
  }
  return page;
}

Status ChatReads::CheckMember(Uin group, Uin user) const {
  if (visibility_.IsMember(group, user)) return {};
  return Status::Refused(
      fmt::format("user {} is not a member of group {}", user.value(), group.value()));
}

Signals ChatReads::SignalsOfUser(const SignalsRequest& request, const SignalBoard& board,
                                 bool is_online) const {
  if (request.user == Uin()) return Describe(is_online, {});
  if (visibility_.EitherBlocks(request.user, request.with)) return Describe(false, {});
  if (!board.IsTyping(request.with, request.user)) return Describe(is_online, {});
  return Describe(is_online, {request.with});
}

Result<Signals> ChatReads::SignalsOfGroup(const SignalsRequest& request,
                                          const SignalBoard& board) const {
  RETURN_IF_ERROR(CheckMember(request.with, request.user));
  std::vector<Uin> typists = board.TypistsIn(request.with);
  std::erase_if(typists, [&](Uin typist) {
    return typist == request.user || !visibility_.IsMember(request.with, typist) ||
           visibility_.EitherBlocks(request.user, typist);
  });
  return Describe(false, typists);
}

Signals ChatReads::Describe(bool is_online, const std::vector<Uin>& typists) const {
  NameCache names(&store_, config_.shards);
  Signals signals{is_online, {}, {}};
  std::string all = is_online ? "online" : "offline";
  for (const Uin user : typists) {
    signals.typing.push_back({user, names.Of(user)});
    all += core::EncodeNumber(user.value());
  }
  signals.state = fmt::format("{:016x}", XXH3_64bits(all.data(), all.size()));
  return signals;
}

}  // namespace homeport::router
