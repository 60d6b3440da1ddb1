#include "router/wire/chat.h"

#include <sodium.h>
#include <cctype>
#include <charconv>
#include "router/wire/wire_parts.h"

namespace homeport::router {

using core::Data;
using core::Status;
using core::Uin;

namespace {

struct ChatRequestWriter {
  wire::ChatRequest::Builder to;

  void Common(Uin user, Uin other, std::string_view cursor, uint32_t limit = 0,
              uint32_t wait_ms = 0) {
    to.setUser(user.value());
    to.setOther(other.value());
    to.setCursor(Data(cursor));
    to.setLimit(limit);
    to.setWaitMs(wait_ms);
  }
  void operator()(const ConversationsRequest& from) {
    to.setConversations();
    Common(from.user, {}, from.cursor, from.limit);
  }
  void operator()(const HistoryRequest& from) {
    to.setHistory();
    Common(from.user, from.with, from.cursor, from.limit);
  }
  void operator()(const GroupsRequest& from) {
    to.setGroups();
    Common(from.user, from.after, "", from.limit);
  }
  void operator()(const ExportRequest& from) {
    to.setExport();
    Common(from.user, {}, from.cursor);
  }
  void operator()(const FeedRequest& from) {
    to.setFeed();
    to.setListsRecipients(from.lists_recipients);
    Common({}, {}, from.cursor, from.limit, from.wait_ms);
  }
  void operator()(const SignalsRequest& from) {
    to.setSignals();
    Common(from.user, from.with, from.state, 0, from.wait_ms);
  }
  void operator()(const TypingRequest& from) {
    auto typing = to.initTyping();
    typing.setIsGroup(from.is_group);
    typing.setIsTyping(from.is_typing);
    Common(from.user, from.with, "");
  }
};

void FillEvent(wire::FeedEvent::Builder to, const FeedEvent& from) {
  to.setId(Data(from.id));
  to.setType(static_cast<uint8_t>(from.type));
  to.setAtMs(from.at_ms);
  to.setSubject(from.subject.value());
  to.setKind(static_cast<uint8_t>(from.kind));
  to.setOther(from.other.value());
  to.setTable(Data(from.table));
  to.setKey(Data(from.key));
  if (from.value) to.setValue(Data(*from.value));
  FillVersion(from.version, to.initVersion());
  to.setStream(from.stream.value());
  to.setFirst(from.first.value());
  to.setLast(from.last.value());
  if (from.message) FillMessage(to.initMessage(), *from.message);
  if (from.account) FillAccount(to.initAccount(), *from.account);
  if (!from.recipients) return;
  auto recipients = to.initRecipients(from.recipients->size());
  for (unsigned i = 0; i < recipients.size(); ++i) recipients.set(i, (*from.recipients)[i].value());
}

Status ReadEvent(wire::FeedEvent::Reader from, FeedEvent* to) {
  if (from.getType() >= core::kFeedTypeNames.size())
    return Status::BadRequest("the response has an event of an unknown type");
  to->id = String(from.getId());
  to->type = static_cast<core::FeedType>(from.getType());
  to->at_ms = from.getAtMs();
  to->subject = Uin(from.getSubject());
  to->other = Uin(from.getOther());
  to->table = String(from.getTable());
  to->key = String(from.getKey());
  if (from.hasValue()) to->value = String(from.getValue());
  to->version = ReadVersion(from.getVersion());
  to->stream = core::StreamId::FromValue(from.getStream());
  to->first = core::Seq(from.getFirst());
  to->last = core::Seq(from.getLast());
  if (from.hasMessage()) RETURN_IF_ERROR(ReadMessage(from.getMessage(), &to->message.emplace()));
  if (from.hasAccount()) RETURN_IF_ERROR(ReadAccount(from.getAccount(), &to->account.emplace()));
  if (from.hasRecipients()) to->recipients.emplace();
  for (const uint64_t user : from.getRecipients()) to->recipients->emplace_back(user);
  return ReadKind(from.getKind(), &to->kind);
}

void FillListed(wire::ListedConversation::Builder to, const ListedConversation& from) {
  FillConversation(to.initPositions(), from);
  to.setTitle(Data(from.title));
  to.setUnread(from.unread);
  FillMessage(to.initLast(), from.last_message);
}

Status ReadListed(wire::ListedConversation::Reader from, ListedConversation* to) {
  *to = {ReadConversation(from.getPositions()), String(from.getTitle()), from.getUnread(), {}};
  return ReadMessage(from.getLast(), &to->last_message);
}

template <class List, class Item, class FillOne>
void FillEach(List to, const std::vector<Item>& from, FillOne fill_one) {
  for (unsigned i = 0; i < from.size(); ++i) fill_one(to[i], from[i]);
}

template <class List, class Item, class ReadOne>
Status ReadEach(List from, std::vector<Item>* to, ReadOne read_one) {
  for (const auto item : from) RETURN_IF_ERROR(read_one(item, &to->emplace_back()));
  return {};
}

struct ChatResponseWriter {
  wire::ChatResponse::Builder to;

  void operator()(const ConversationsPage& from) {
    to.setNext(Data(from.next));
    FillEach(to.initConversations(from.conversations.size()), from.conversations, FillListed);
  }
  void operator()(const HistoryPage& from) {
    to.setNext(Data(from.next));
    FillEach(to.initHistory(from.messages.size()), from.messages, FillMessage);
  }
  void operator()(const GroupsPage& from) {
    auto groups = to.initGroups();
    groups.setAfter(from.next.value());
    FillEach(groups.initAccounts(from.groups.size()), from.groups, FillAccount);
  }
  void operator()(const ExportPage& from) {
    to.setNext(Data(from.next));
    auto rows = to.initExport(from.rows.size());
    for (unsigned i = 0; i < rows.size(); ++i) rows.set(i, Data(from.rows[i]));
  }
  void operator()(const FeedPage& from) {
    to.setNext(Data(from.next));
    auto feed = to.initFeed();
    feed.setMore(from.more);
    FillEach(feed.initEvents(from.events.size()), from.events, FillEvent);
  }
  void operator()(const TypingNoted& from) { to.setTyping(from.expires_in_ms); }
  void operator()(const Signals& from) {
    to.setNext(Data(from.state));
    auto signals = to.initSignals();
    signals.setIsOnline(from.is_online);
    FillEach(signals.initTypists(from.typing.size()), from.typing,
             [](auto one, const auto& typist) {
               one.setUser(typist.user.value());
               one.setName(Data(typist.name));
             });
  }
};

}  // namespace

void FillChat(wire::ChatRequest::Builder to, const ChatRequest& from) {
  std::visit(ChatRequestWriter{to}, from);
}

void FillChat(wire::ChatResponse::Builder to, const ChatResponse& from) {
  std::visit(ChatResponseWriter{to}, from);
}

Status ReadChat(wire::ChatRequest::Reader from, RequestBody* to) {
  const Uin user(from.getUser());
  const Uin other(from.getOther());
  const std::string cursor = String(from.getCursor());
  switch (from.which()) {
    case wire::ChatRequest::CONVERSATIONS:
      *to = ConversationsRequest{user, cursor, from.getLimit()};
      return {};
    case wire::ChatRequest::HISTORY:
      *to = HistoryRequest{user, other, cursor, from.getLimit()};
      return {};
    case wire::ChatRequest::GROUPS:
      *to = GroupsRequest{user, other, from.getLimit()};
      return {};
    case wire::ChatRequest::EXPORT:
      *to = ExportRequest{user, cursor};
      return {};
    case wire::ChatRequest::FEED:
      *to = FeedRequest{cursor, from.getLimit(), from.getWaitMs(), from.getListsRecipients()};
      return {};
    case wire::ChatRequest::SIGNALS:
      *to = SignalsRequest{user, other, cursor, from.getWaitMs()};
      return {};
    case wire::ChatRequest::TYPING:
      *to =
          TypingRequest{user, other, from.getTyping().getIsGroup(), from.getTyping().getIsTyping()};
      return {};
  }
  return Status::BadRequest(
      fmt::format("no such chat request: {}", static_cast<int>(from.which())));
}

Status ReadChat(wire::ChatResponse::Reader from, ChatResponse* to) {
  const std::string next = String(from.getNext());
  switch (from.which()) {
    case wire::ChatResponse::CONVERSATIONS:
      *to = ConversationsPage{{}, next};
      return ReadEach(from.getConversations(), &std::get<ConversationsPage>(*to).conversations,
                      ReadListed);
    case wire::ChatResponse::HISTORY:
      *to = HistoryPage{{}, next};
      return ReadEach(from.getHistory(), &std::get<HistoryPage>(*to).messages, ReadMessage);
    case wire::ChatResponse::GROUPS:
      *to = GroupsPage{{}, Uin(from.getGroups().getAfter())};
      return ReadEach(from.getGroups().getAccounts(), &std::get<GroupsPage>(*to).groups,
                      ReadAccount);
    case wire::ChatResponse::EXPORT:
      *to = ExportPage{{}, next};
      for (const auto row : from.getExport()) std::get<ExportPage>(*to).rows.push_back(String(row));
      return {};
    case wire::ChatResponse::FEED:
      *to = FeedPage{{}, next, from.getFeed().getMore()};
      return ReadEach(from.getFeed().getEvents(), &std::get<FeedPage>(*to).events, ReadEvent);
    case wire::ChatResponse::SIGNALS:
      *to = Signals{from.getSignals().getIsOnline(), {}, next};
      for (const auto one : from.getSignals().getTypists()) {
        std::get<Signals>(*to).typing.push_back({Uin(one.getUser()), String(one.getName())});
      }
      return {};
    case wire::ChatResponse::TYPING:
      *to = TypingNoted{from.getTyping()};
      return {};
  }
  return Status::BadRequest(
      fmt::format("no such chat response: {}", static_cast<int>(from.which())));
}

std::optional<core::ClientMessageId> ParseIdempotencyKey(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size())
    return core::ClientMessageId(number);

  std::string uuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  if (text.size() != uuid.size()) return std::nullopt;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (uuid[i] == '-' ? c != '-' : std::isxdigit(c) == 0) return std::nullopt;
    uuid[i] = static_cast<char>(std::tolower(c));
  }
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), Data(uuid).begin(), uuid.size());
  for (size_t i = 0; i < sizeof number; ++i) number = number << 8 | hash.at(i);
  return core::ClientMessageId(number);
}

}  // namespace homeport::router
