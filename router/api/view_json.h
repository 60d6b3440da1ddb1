// View JSON: what a region shows, as JSON that is the same at the command line and over HTTP.
#pragma once

#include <string>
#include <utility>

#include "core/json.h"
#include "core/messaging/model/handles.h"
#include "core/text.h"
#include "router/wire/views.h"

namespace homeport::router {

// Adds what only a group has (owner, title, closed), or only a user (profile).
// docs/reference/cli.md.
inline void PutAccountDetails(core::Json* json, const AccountView& account) {
  if (account.kind == core::AccountKind::kGroup) {
    (*json)["owner"] = nullptr;
    if (account.owner != core::Uin()) (*json)["owner"] = std::to_string(account.owner.value());
    core::PutBytes(json, "title", "title_base64", account.title);
    (*json)["closed"] = account.closed;
    return;
  }
  core::Json& profile = (*json)["profile"] = core::Json::array();
  for (const core::ProfileField& field : account.fields) {
    core::Json one;
    core::PutBytes(&one, "name", "name_base64", field.name);
    core::PutBytes(&one, "value", "base64", field.value);
    profile.push_back(std::move(one));
  }
}

inline std::string PlaceOf(const core::SyncMessage& message) {
  return core::FormatPlace({message.epoch, core::Version(message.version)});
}

// Where a message lies in its reader's inbox, and where it stands among all that its sender sent:
// of two from one sender the one with the lower `sent` was sent first. An event has its place in
// the group only.
inline void PutPlaces(core::Json* json, const core::SyncMessage& message) {
  (*json)["place"] = PlaceOf(message);
  if (message.event.kind != core::GroupEventKind::kNone || message.expired) return;
  (*json)["sent"] = core::FormatPlace({message.sender_epoch, core::Version(message.id.value())});
}

// Adds the content type and the state of edits, where a message has them.
inline void PutContent(core::Json* json, const core::SyncMessage& message) {
  if (!message.content_type.empty()) (*json)["content_type"] = message.content_type;
  if (message.revision == core::Stamp()) return;
  (*json)["revision"] = core::FormatPlace(message.revision);
  (*json)["edited_at"] = core::FormatTime(message.edited_at_ms);
  if (message.is_edit) (*json)["edit"] = true;
}

inline void PutMemberships(core::Json* json, const SyncResult& page) {
  for (const MembershipView& membership : page.memberships) {
    core::Json one = {{"group", std::to_string(membership.group.value())}};
    core::PutBytes(&one, "group_name", "group_name_base64", membership.group_name);
    one["member"] = membership.is_member;
    (*json)["memberships"].push_back(std::move(one));
  }
}

inline core::Json IdOrNull(core::MessageId id) {
  if (id == core::MessageId()) return nullptr;
  return std::to_string(id.value());
}

inline void PutUndelivered(core::Json* json, const SyncResult& page) {
  for (const core::Undelivered& notice : page.undelivered) {
    core::Json one = {{"to", std::to_string(notice.to.value())},
                      {"reason", core::ReasonName(notice.reason)}};
    if (notice.message != core::MessageId()) {
      one["id"] = std::to_string(notice.message.value());
      one["client_message_id"] = std::to_string(notice.client_message.value());
    }
    if (notice.revision != core::Stamp()) one["revision"] = core::FormatPlace(notice.revision);
    (*json)["undelivered"].push_back(std::move(one));
  }
}

inline core::Json ConversationJson(const ConversationView& view) {
  const core::Conversation& conversation = view.conversation;
  core::Json json = {{"with", std::to_string(view.with.value())}};
  core::PutBytes(&json, "with_name", "with_name_base64", view.with_name);
  json["read"] = nullptr;
  if (const core::Mark& read = conversation.read; read.at != core::Stamp()) {
    json["read"] = {{"place", core::FormatPlace(read.at)}, {"id", IdOrNull(read.message)}};
    if (read.group_seq != 0) json["read"]["seq"] = read.group_seq;
  }
  json["peer_read"] = IdOrNull(conversation.peers_read.message);
  json["peer_delivered"] = IdOrNull(conversation.peers_delivered.message);
  return json;
}

// What is known of a name in the whole cluster (docs/internals/names.md).
inline core::Json HandleJson(const core::Handle& handle) {
  using core::HandleState;
  core::Json json = {{"name", handle.spelled}, {"state", core::StateName(handle.state)}};
  if (handle.state == HandleState::kFree) return json;
  json["owner"] = std::to_string(handle.owner.value());
  json["since"] = core::FormatTime(handle.since_ms);
  if (handle.state != HandleState::kHeld) return json;
  if (handle.until_ms > 0) json["held_until"] = core::FormatTime(handle.until_ms);
  if (handle.heir != core::Uin()) json["held_for"] = std::to_string(handle.heir.value());
  return json;
}

inline core::Json OwnedHandlesJson(const core::OwnedHandles& owned) {
  core::Json names = core::Json::array();
  for (const core::OwnedHandle& one : owned.handles) {
    core::Json json = {{"name", one.spelled}, {"since", core::FormatTime(one.since_ms)}};
    if (one.lost_to != core::Uin()) json["lost_to"] = std::to_string(one.lost_to.value());
    names.push_back(std::move(json));
  }
  return names;
}

}  // namespace homeport::router
