// The requests for conversations, signals, exports and the change feed, and their responses. Pass
// one to Client::Call. docs/build/conversations.md, docs/build/deletion.md and docs/build/feed.md
// describe them.
//
// A cursor is empty for the first page, and then the `next` of the previous page. A limit of 0
// means the default. `subject()` is the account whose home serves the request.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>
#include "core/messaging/values/feed_event.h"
#include "router/wire/views.h"

namespace homeport::router {

inline constexpr uint32_t kPageItemsDefault = 50;
inline constexpr uint32_t kPageItemsMax = 200;
inline constexpr uint32_t kFeedEventsDefault = 100;
inline constexpr uint32_t kFeedEventsMax = 1000;

struct ListedConversation : ConversationView {
  std::string title;  // Only a group has a title.
  uint64_t unread = 0;
  SyncedMessage last_message;
};
struct ConversationsPage {
  std::vector<ListedConversation> conversations;  // Newest first.
  std::string next;                               // Empty on the last page.
};
struct ConversationsRequest {
  core::Uin user;
  std::string cursor = {};
  uint32_t limit = 0;
  using Response = ConversationsPage;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return user; }
};

struct HistoryPage {
  std::vector<SyncedMessage> messages;  // Newest first.
  std::string next;
};
struct HistoryRequest {
  core::Uin user;
  core::Uin with;  // A user or a group.
  std::string cursor = {};
  uint32_t limit = 0;
  using Response = HistoryPage;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return user; }
};

struct GroupsPage {
  std::vector<AccountView> groups;
  core::Uin next;  // 0 on the last page.
};
struct GroupsRequest {
  core::Uin user;
  core::Uin after = {};
  uint32_t limit = 0;
  using Response = GroupsPage;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return user; }
};

struct ExportPage {
  std::vector<std::string> rows;  // Each is a JSON object with the key "table".
  std::string next;
};
struct ExportRequest {
  core::Uin user;
  std::string cursor = {};
  using Response = ExportPage;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return user; }
};

struct FeedEvent : core::FeedChange {
  std::optional<SyncedMessage> message = {};
  std::optional<AccountView> account = {};
};
struct FeedPage {
  std::vector<FeedEvent> events;
  std::string next;  // Never empty. Store it after the events have been processed.
  bool more = false;
};
struct FeedRequest {
  std::string cursor = {};  // "now" skips all earlier events.
  uint32_t limit = 0;
  uint32_t wait_ms = 0;           // How long to wait for an event, up to 30 s.
  bool lists_recipients = false;  // Fills in `recipients` of new posts.
  using Response = FeedPage;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  static core::Uin subject() { return {}; }  // Any region serves it.
};

struct TypingNoted {
  uint32_t expires_in_ms = 0;
};
struct TypingRequest {
  core::Uin user;
  core::Uin with;
  bool is_group = false;
  bool is_typing = true;
  using Response = TypingNoted;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return is_group ? with : user; }
};

struct Signals {
  struct Typist {
    core::Uin user;
    std::string name;
  };
  bool is_online = false;
  std::vector<Typist> typing;
  std::string state;  // It changes whenever the other fields do.
};
// Asks whether `with` is online, and who is typing to `user` there. A service may leave `user` 0.
struct SignalsRequest {
  core::Uin user;
  core::Uin with;
  std::string state = {};  // The request waits while this is the current state.
  uint32_t wait_ms = 0;
  using Response = Signals;
  static constexpr core::Issuer kIssuer = core::Issuer::kClient;
  core::Uin subject() const { return with; }
};

using ChatRequest = std::variant<ConversationsRequest, HistoryRequest, GroupsRequest, ExportRequest,
                                 FeedRequest, TypingRequest, SignalsRequest>;
using ChatResponse = std::variant<ConversationsPage, HistoryPage, GroupsPage, ExportPage, FeedPage,
                                  TypingNoted, Signals>;

template <class Request>
concept ChatCall = requires(const Request& request) {
  typename Request::Response;
  request.subject();
};

// Returns the number that an idempotency key stands for: a decimal number, or a UUID in either
// case. Returns nullopt for any other text.
std::optional<core::ClientMessageId> ParseIdempotencyKey(std::string_view text);

}  // namespace homeport::router
