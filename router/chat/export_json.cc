#include "router/chat/export_json.h"

#include "core/messaging/model/conflict_codec.h"
#include "core/messaging/model/executed.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/records.h"
#include "router/api/chat_json.h"
#include "router/api/view_json.h"

namespace homeport::router {

using core::FormatTime;
using core::Json;
using core::PutBytes;
using core::Table;

namespace {

template <class Value>
Value OrEmpty(std::optional<Value> value) {
  return std::move(value).value_or(Value());
}

Json FieldsOf(const core::ClusterConfig& config, std::string_view key, std::string_view value,
              NameCache* names) {
  Json json = Json::object();
  switch (core::TableOf(key)) {
    case Table::kAccount:
      return AccountJson(config, {OrEmpty(core::DecodeAccount(value)), ""});
    case Table::kRemembered: {
      const core::Remembered id = OrEmpty(core::DecodeRemembered(value));
      const core::Uin sender = core::SenderOfRememberedKey(key);
      const bool is_own = sender == core::Uin();
      return {
          {is_own ? "to" : "sender", std::to_string((is_own ? id.to : sender).value())},
          {"client_message_id", std::to_string(core::ClientMessageOfRememberedKey(key).value())},
          {"id", IdOrNull(id.message)},
          {"at", FormatTime(id.at_ms)}};
    }
    case Table::kCounters:
      json["devices"] = Json::array();
      for (const core::DevicePosition& device : OrEmpty(core::DecodeCounters(value)).devices) {
        json["devices"].push_back({{"device", device.number.value()},
                                   {"seen_at", FormatTime(device.seen_at_ms)},
                                   {"acknowledged", core::FormatPlace(device.acknowledged)}});
      }
      return json;
    case Table::kDevice: {
      const core::Device device = OrEmpty(core::DecodeDevice(value));
      json = {{"device", core::DeviceOfKey(key).value()},
              {"install", std::to_string(device.install)},
              {"registered_at", FormatTime(device.registered_at_ms)}};
      PutBytes(&json, "name", "name_base64", device.name);
      return json;
    }
    case Table::kContact: {
      const core::Contact contact = OrEmpty(core::DecodeContact(value));
      const core::Uin peer = core::PeerOfKey(key);
      return ContactJson({peer, names->Of(peer), contact.relation(), contact.text, contact.blocked,
                          contact.remark, contact.changed_at_ms});
    }
    case Table::kConversation:
      return ConversationJson({{core::PeerOfKey(key), OrEmpty(core::DecodeConversation(value))},
                               names->Of(core::PeerOfKey(key))});
    case Table::kRecord: {
      const core::Record record = OrEmpty(core::DecodeRecord(value));
      json["record_table"] = core::TableOfRecordKey(key);
      PutBytes(&json, "key", "key_base64", core::KeyOfRecordKey(key));
      PutBytes(&json, "value", "base64", record.value);
      json["changed_at"] = FormatTime(record.changed_at_ms);
      return json;
    }
    case Table::kExecuted:
      for (const core::ExecutedCommand& command : OrEmpty(core::DecodeExecuted(value))) {
        json["idempotency_keys"].push_back(std::to_string(command.once.value()));
      }
      return json;
    case Table::kOwnedHandles:
      return {{"names", OwnedHandlesJson(OrEmpty(core::DecodeOwnedHandles(value)))}};
    case Table::kConflict: {
      const core::Conflict conflict = OrEmpty(core::DecodeConflict(value));
      const std::string_view row = core::RowOfConflictKey(key);
      json = {{"written_at", FormatTime(conflict.written_at_ms)}, {"deleted", conflict.deleted}};
      if (const std::optional<Table> table = core::ReplicatedTableOf(row)) {
        json[std::string(core::TableName(*table))] = FieldsOf(config, row, conflict.value, names);
      }
      return json;
    }
    case Table::kMembership:
      json["group"] = std::to_string(core::PeerOfKey(key).value());
      PutBytes(&json, "group_name", "group_name_base64", names->Of(core::PeerOfKey(key)));
      json["joined_at"] = FormatTime(OrEmpty(core::DecodeMember(value)));
      return json;
    default:
      return json;
  }
}

}  // namespace

std::string ExportedJson(const core::ClusterConfig& config, const core::ExportedRow& row,
                         NameCache* names) {
  Json json = {{"table", core::TableName(core::TableOf(row.key))}};
  json.update(FieldsOf(config, row.key, row.value, names));
  if (row.message) json["message"] = MessageJson(names->Named(*row.message));
  return core::ToText(json);
}

}  // namespace homeport::router
