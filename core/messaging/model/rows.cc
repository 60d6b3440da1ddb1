#include "core/messaging/model/rows.h"

#include <bit>
#include <cstring>

#include "core/check.h"
#include "core/codec.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {
namespace {

std::optional<AccountKind> KindOf(uint8_t kind) {
  if (kind > static_cast<uint8_t>(AccountKind::kPartition)) return std::nullopt;
  return static_cast<AccountKind>(kind);
}

// What stands before the value in a wire::Row of one segment (capnproto.org/encoding.html). A
// message passes some twenty rows, and the library's builder and reader cost more to set up than
// a row to copy. Rows that are laid out in any other way are left to the library.
struct RowHead {
  static constexpr size_t kWordBytes = 8;

  static RowHead Of(const Stamp& stamp, bool deleted, uint64_t value_bytes) {
    const uint64_t words = (sizeof(RowHead) + value_bytes - 1) / kWordBytes;
    return {.segment_words = static_cast<uint32_t>(words),
            .takeover = stamp.epoch.takeover,
            .move = stamp.epoch.move,
            .version = stamp.version.value(),
            .deleted = deleted,
            .value = 1 | uint64_t{2} << 32 | value_bytes << 35};
  }
  Stamp stamp() const { return {{takeover, move}, Version(version)}; }
  size_t value_bytes() const { return value >> 35; }
  size_t row_bytes() const { return (size_t{segment_words} + 1) * kWordBytes; }
  bool operator==(const RowHead&) const = default;

  uint32_t more_segments = 0;
  uint32_t segment_words = 0;
  uint64_t root = uint64_t{3} << 32 | uint64_t{1} << 48;  // a struct of 3 words and 1 pointer
  uint32_t takeover = 0;
  uint32_t move = 0;
  uint64_t version = 0;
  uint64_t deleted = 0;
  uint64_t value = 0;  // points to a list of bytes, right behind it
};
static_assert(std::endian::native == std::endian::little && sizeof(RowHead) == 48);

std::optional<RowHead> HeadOf(std::string_view row) {
  RowHead head;
  if (row.size() < sizeof head) return std::nullopt;
  std::memcpy(&head, row.data(), sizeof head);
  const bool is_usual = head == RowHead::Of(head.stamp(), head.deleted != 0, head.value_bytes());
  return is_usual && row.size() == head.row_bytes() ? std::optional(head) : std::nullopt;
}

}  // namespace

std::string EncodeRow(const Stamp& stamp, bool deleted, std::string_view value) {
  const RowHead head = RowHead::Of(stamp, deleted, value.size());
  CHECK(head.value_bytes() == value.size(), "a value fits into an entry", value.size());
  std::string row(head.row_bytes(), '\0');
  std::memcpy(row.data(), &head, sizeof head);
  value.copy(row.data() + sizeof head, value.size());
  return row;
}

std::optional<Row> DecodeRow(std::string_view bytes) {
  if (const std::optional<RowHead> head = HeadOf(bytes)) {
    return Row{head->stamp(), head->deleted != 0,
               std::string(bytes.substr(sizeof(RowHead), head->value_bytes()))};
  }
  Row out;
  const Status status = Decode<wire::Row>(bytes, [&](wire::Row::Reader row) -> Status {
    out.stamp = {{row.getTakeover(), row.getMove()}, Version(row.getVersion())};
    out.deleted = row.getDeleted();
    out.value = View(row.getValue());
    return {};
  });
  if (!status.ok()) return std::nullopt;
  return out;
}

std::optional<Stamp> StampOfRow(std::string_view bytes) {
  if (const std::optional<RowHead> head = HeadOf(bytes)) return head->stamp();
  const std::optional<Row> row = DecodeRow(bytes);
  return row.has_value() ? std::optional(row->stamp) : std::nullopt;
}

std::optional<Row> ReadRow(const StoreView& store, std::string_view key) {
  std::optional<std::string> bytes = store.Get(key);
  if (!bytes.has_value()) return std::nullopt;
  if (const std::optional<RowHead> head = HeadOf(*bytes)) {  // the value keeps the row's memory
    bytes->erase(0, sizeof(RowHead)).resize(head->value_bytes());
    return Row{head->stamp(), head->deleted != 0, std::move(*bytes)};
  }
  std::optional<Row> row = DecodeRow(*bytes);
  CHECK(row.has_value(), "only ApplyEntry writes rows, and in this format", bytes->size());
  return row;
}

std::optional<std::string> ReadLive(const StoreView& store, std::string_view key) {
  std::optional<Row> row = ReadRow(store, key);
  if (!row.has_value() || row->deleted) return std::nullopt;
  return std::move(row->value);
}

std::string EncodeAccount(const AccountInfo& account) {
  return Encode<wire::Account>([&](wire::Account::Builder out) {
    out.setVersion(kRowVersion);
    out.setUin(account.uin.value());
    out.setKind(static_cast<uint8_t>(account.kind));
    out.setName(Data(account.name));
    out.setCreatedAtMs(account.created_at_ms);
    out.setHome(account.home.value());
    out.setTakeover(account.epoch.takeover);
    out.setMove(account.epoch.move);
    out.setAdopted(account.adopted);
    if (!account.deps.empty()) {
      auto deps = out.initDeps(static_cast<unsigned>(account.deps.size()));
      for (unsigned i = 0; i < deps.size(); ++i) {
        deps[i].setStream(account.deps[i].stream.value());
        deps[i].setSeq(account.deps[i].seq.value());
      }
    }
    out.setOwner(account.owner.value());
    if (!account.title.empty()) out.setTitle(Data(account.title));
    out.setClosed(account.closed);
    out.setIsDeleted(account.is_deleted);
    if (account.changed != Stamp()) FillStamp(account.changed, out.initChanged());
    out.setChangedAtMs(account.changed_at_ms);
    if (account.fields.empty()) return;
    auto fields = out.initFields(static_cast<unsigned>(account.fields.size()));
    for (unsigned i = 0; i < fields.size(); ++i) {
      fields[i].setName(Data(account.fields[i].name));
      fields[i].setValue(Data(account.fields[i].value));
    }
  });
}

std::optional<AccountInfo> DecodeAccount(std::string_view bytes) {
  return DecodeValue<wire::Account, AccountInfo>(bytes, [](auto in, AccountInfo* out) -> Status {
    const auto kind = KindOf(in.getKind());
    if (!kind.has_value()) return Status::BadRequest("unknown account kind");
    out->uin = Uin(in.getUin());
    out->kind = *kind;
    out->name = View(in.getName());
    out->home = Incarnation(in.getHome());
    out->epoch = {in.getTakeover(), in.getMove()};
    out->created_at_ms = in.getCreatedAtMs();
    out->owner = Uin(in.getOwner());
    out->title = View(in.getTitle());
    out->closed = in.getClosed();
    out->is_deleted = in.getIsDeleted();
    out->changed = ReadStamp(in.getChanged());
    out->changed_at_ms = in.getChangedAtMs();
    out->adopted = in.getAdopted();
    for (const auto position : in.getDeps()) {
      out->deps.push_back({StreamId::FromValue(position.getStream()), Seq(position.getSeq())});
    }
    for (const auto field : in.getFields()) {
      out->fields.push_back(
          {std::string(View(field.getName())), std::string(View(field.getValue()))});
    }
    return {};
  });
}

std::string EncodeName(AccountKind kind, Uin uin) {
  return Encode<wire::Name>([&](wire::Name::Builder out) {
    out.setVersion(kRowVersion);
    out.setKind(static_cast<uint8_t>(kind));
    out.setUin(uin.value());
  });
}

std::optional<Uin> DecodeName(std::string_view bytes) {
  return DecodeValue<wire::Name, Uin>(bytes, [](auto in, Uin* out) -> Status {
    *out = Uin(in.getUin());
    return {};
  });
}

std::string EncodeMember(int64_t joined_at_ms) {
  return Encode<wire::Member>([&](wire::Member::Builder out) {
    out.setVersion(kRowVersion);
    out.setJoinedAtMs(joined_at_ms);
  });
}

std::optional<int64_t> DecodeMember(std::string_view bytes) {
  return DecodeValue<wire::Member, int64_t>(bytes, [](auto in, int64_t* out) -> Status {
    *out = in.getJoinedAtMs();
    return {};
  });
}

std::string EncodeRemembered(const Remembered& remembered) {
  return Encode<wire::Remembered>([&](wire::Remembered::Builder out) {
    out.setVersion(kRowVersion);
    out.setMessage(remembered.message.value());
    out.setAtMs(remembered.at_ms);
    out.setGroupSeq(remembered.group_seq);
    out.setTo(remembered.to.value());
    out.setInboxVersion(remembered.inbox_version);
    out.setRecalled(remembered.recalled);
    out.setToSender(remembered.to_sender);
    out.setFingerprint(remembered.fingerprint);
    if (remembered.content_type.empty() && remembered.revision == Stamp()) return;
    auto content = out.initContent();
    content.setType(Data(remembered.content_type));
    if (remembered.revision == Stamp()) return;
    FillStamp(remembered.revision, content.initRevision());
    FillStamp({remembered.first_epoch, {}}, content.initFirstEpoch());
    FillStamp(remembered.notice, content.initNotice());
  });
}

std::optional<Remembered> DecodeRemembered(std::string_view bytes) {
  return DecodeValue<wire::Remembered, Remembered>(bytes, [](auto in, Remembered* out) -> Status {
    *out = {MessageId(in.getMessage()), in.getAtMs(),     in.getGroupSeq(), Uin(in.getTo()),
            in.getInboxVersion(),       in.getRecalled(), in.getToSender(), in.getFingerprint()};
    if (!in.hasContent()) return {};
    const auto content = in.getContent();
    out->content_type = View(content.getType());
    out->revision = ReadStamp(content.getRevision());
    out->first_epoch = ReadStamp(content.getFirstEpoch()).epoch;
    out->notice = ReadStamp(content.getNotice());
    return {};
  });
}

void FillMessage(const Message& message, wire::Message::Builder builder) {
  builder.setId(message.id.value());
  builder.setSender(message.sender.value());
  builder.setClientMessageId(message.client_message.value());
  builder.setSentAtMs(message.sent_at_ms);
  builder.setBody(Data(message.body));
  builder.setTakeover(message.epoch.takeover);
  builder.setMove(message.epoch.move);
  if (!message.has_content()) return;
  auto content = builder.initContent();
  content.setType(Data(message.content_type));
  if (message.revision != Stamp()) FillStamp(message.revision, content.initRevision());
  content.setEditedAtMs(message.edited_at_ms);
  content.setMembersKnownUs(message.members_known_us);
}

Message ReadMessage(wire::Message::Reader reader) {
  Message message{MessageId(reader.getId()),
                  Uin(reader.getSender()),
                  ClientMessageId(reader.getClientMessageId()),
                  reader.getSentAtMs(),
                  std::string(View(reader.getBody())),
                  {reader.getTakeover(), reader.getMove()}};
  if (!reader.hasContent()) return message;
  const auto content = reader.getContent();
  message.content_type = View(content.getType());
  message.revision = ReadStamp(content.getRevision());
  message.edited_at_ms = content.getEditedAtMs();
  message.members_known_us = content.getMembersKnownUs();
  return message;
}

std::string EncodeGroupMessage(const GroupMessage& message) {
  return Encode<wire::GroupMessage>([&](wire::GroupMessage::Builder out) {
    out.setVersion(kRowVersion);
    out.setGroupSeq(message.group_seq);
    FillMessage(message.message, out.initMessage());
    out.setRecalled(message.recalled);
    out.setIsRecall(message.is_recall);
    out.setAtMs(message.at_ms);
    out.setToSender(message.to_sender);
    out.setIsEdit(message.is_edit);
    out.setPostedUs(message.posted_us);
    out.setEditedUs(message.edited_us);
    if (!message.withheld_from.empty()) {
      auto users = out.initWithheldFrom(static_cast<unsigned>(message.withheld_from.size()));
      for (unsigned i = 0; i < users.size(); ++i) users.set(i, message.withheld_from[i].value());
    }
    if (message.event == GroupEvent()) return;
    auto event = out.initEvent();
    event.setKind(static_cast<uint8_t>(message.event.kind));
    event.setSubject(message.event.subject.value());
    event.setText(Data(message.event.text));
  });
}

std::optional<GroupMessage> DecodeGroupMessage(std::string_view bytes) {
  return DecodeValue<wire::GroupMessage, GroupMessage>(
      bytes, [](auto in, GroupMessage* out) -> Status {
        const auto event = in.getEvent();
        if (event.getKind() > static_cast<uint8_t>(GroupEventKind::kOpened)) {
          return Status::BadRequest("unknown kind of event");
        }
        *out = {in.getGroupSeq(),
                ReadMessage(in.getMessage()),
                {static_cast<GroupEventKind>(event.getKind()), Uin(event.getSubject()),
                 std::string(View(event.getText()))},
                in.getRecalled(),
                in.getIsRecall(),
                in.getAtMs(),
                in.getToSender(),
                in.getIsEdit(),
                in.getPostedUs(),
                in.getEditedUs()};
        for (const uint64_t user : in.getWithheldFrom()) out->withheld_from.emplace_back(user);
        return {};
      });
}

std::string EncodeInboxItem(const InboxItem& item) {
  return Encode<wire::InboxItem>([&](wire::InboxItem::Builder out) {
    out.setVersion(kRowVersion);
    out.setAtMs(item.at_ms);
    out.setRecalled(item.recalled);
    out.setIsRecall(item.is_recall);
    out.setIsEdit(item.is_edit);
    out.setUndelivered(static_cast<uint8_t>(item.undelivered));
    out.setTo(item.to.value());
    if (item.message.has_value()) {
      FillMessage(*item.message, out.initMessage());
    } else {
      auto group = out.initGroupMessage();
      group.setGroup(item.group.value());
      group.setGroupSeq(item.group_seq);
    }
  });
}

std::optional<InboxItem> DecodeInboxItem(std::string_view bytes) {
  return DecodeValue<wire::InboxItem, InboxItem>(bytes, [](auto in, InboxItem* out) -> Status {
    out->at_ms = in.getAtMs();
    out->recalled = in.getRecalled();
    out->is_recall = in.getIsRecall();
    out->is_edit = in.getIsEdit();
    out->undelivered = static_cast<Undelivered::Reason>(in.getUndelivered());
    out->to = Uin(in.getTo());
    switch (in.which()) {
      case wire::InboxItem::MESSAGE:
        out->message = ReadMessage(in.getMessage());
        return {};
      case wire::InboxItem::GROUP_MESSAGE:
        out->group = Uin(in.getGroupMessage().getGroup());
        out->group_seq = in.getGroupMessage().getGroupSeq();
        return {};
    }
    return Status::BadRequest("unknown kind of inbox item");
  });
}

std::string EncodeNumber(uint64_t n) {
  std::string bytes(8, '\0');
  for (size_t i = 0; i < 8; ++i) bytes[i] = static_cast<char>(n >> (8 * (7 - i)));
  return bytes;
}

uint64_t DecodeNumber(std::string_view bytes) {
  CHECK(bytes.size() == 8, "a number is 8 bytes", bytes.size());
  uint64_t n = 0;
  for (const char c : bytes) n = n << 8 | static_cast<uint8_t>(c);
  return n;
}

uint64_t ReadNumber(const StoreView& store, std::string_view key) {
  const std::optional<std::string> bytes = store.Get(key);
  return bytes.has_value() ? DecodeNumber(*bytes) : 0;
}

}  // namespace homeport::core
