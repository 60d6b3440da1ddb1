#include "router/api/chat_json.h"

#include "router/api/view_json.h"

namespace homeport::router {

using core::FeedType;
using core::Json;
using core::PutBytes;

namespace {

Json CursorOrNull(const std::string& cursor) {
  return cursor.empty() ? Json() : Json(cursor);
}

std::string UinText(core::Uin uin) {
  return std::to_string(uin.value());
}

struct ChatRenderer {
  const core::ClusterConfig& config;

  Json operator()(const ConversationsPage& page) const {
    Json list = Json::array();
    for (const ListedConversation& conversation : page.conversations) {
      Json& one = list.emplace_back(ConversationJson(conversation));
      const bool is_group = conversation.last_message.group != core::Uin();
      one["kind"] = is_group ? "group" : "user";
      if (is_group) PutBytes(&one, "title", "title_base64", conversation.title);
      one["unread"] = conversation.unread;
      one["last_message"] = MessageJson(conversation.last_message);
    }
    return {{"conversations", std::move(list)}, {"next", CursorOrNull(page.next)}};
  }
  Json operator()(const HistoryPage& page) const {
    Json list = Json::array();
    for (const SyncedMessage& message : page.messages) list.push_back(MessageJson(message));
    return {{"messages", std::move(list)}, {"next", CursorOrNull(page.next)}};
  }
  Json operator()(const GroupsPage& page) const {
    Json list = Json::array();
    for (const AccountView& group : page.groups) list.push_back(AccountJson(config, group));
    return {{"groups", std::move(list)},
            {"next", page.next == core::Uin() ? Json() : Json(UinText(page.next))}};
  }
  Json operator()(const ExportPage& page) const {
    Json list = Json::array();
    for (const std::string& row : page.rows)
      list.push_back(Json::accept(row) ? Json::parse(row) : Json(row));
    return {{"rows", std::move(list)}, {"next", CursorOrNull(page.next)}};
  }
  Json operator()(const FeedPage& page) const {
    Json list = Json::array();
    for (const FeedEvent& event : page.events) list.push_back(FeedEventJson(config, event));
    return {{"events", std::move(list)}, {"next", page.next}, {"more", page.more}};
  }
  Json operator()(const TypingNoted& noted) const {
    return {{"expires_in_ms", noted.expires_in_ms}};
  }
  Json operator()(const Signals& signals) const {
    Json list = Json::array();
    for (const Signals::Typist& typist : signals.typing) {
      Json& one = list.emplace_back();
      one["user"] = UinText(typist.user);
      PutBytes(&one, "name", "name_base64", typist.name);
    }
    return {{"online", signals.is_online}, {"typing", std::move(list)}, {"state", signals.state}};
  }
};

Json DataOf(const core::ClusterConfig& config, const FeedEvent& event) {
  if (event.type == FeedType::kGap) {
    const core::RegionConfig* region = config.FindRegion(event.stream.incarnation());
    return {{"region",
             region != nullptr ? region->name : std::to_string(event.stream.incarnation().value())},
            {"shard", event.stream.shard().value()},
            {"first_entry", std::to_string(event.first.value())},
            {"last_entry", std::to_string(event.last.value())}};
  }
  Json data = {{"subject", UinText(event.subject)},
               {"kind", event.kind == core::AccountKind::kGroup ? "group" : "user"}};
  if (event.type <= FeedType::kMessageRecalled) {
    data["sender"] = UinText(event.other);
    data["message"] = event.message ? MessageJson(*event.message) : Json();
  } else if (event.type <= FeedType::kAccountDeleted) {
    data["account"] = event.account ? AccountJson(config, *event.account) : Json();
  } else if (event.type <= FeedType::kMemberRemoved) {
    data["user"] = UinText(event.other);
  } else if (!event.table.empty()) {
    data["table"] = event.table;
    PutBytes(&data, "key", "key_base64", event.key);
    data["version"] = core::FormatPlace(event.version);
    if (event.value) PutBytes(&data, "value", "base64", *event.value);
  }
  return data;
}

}  // namespace

Json ChatJson(const core::ClusterConfig& config, const ChatResponse& response) {
  return std::visit(ChatRenderer{config}, response);
}

Json FeedEventJson(const core::ClusterConfig& config, const FeedEvent& event) {
  return {{"id", event.id},
          {"type", core::NameOf(event.type)},
          {"timestamp", core::FormatTime(event.at_ms)},
          {"data", DataOf(config, event)}};
}

}  // namespace homeport::router
