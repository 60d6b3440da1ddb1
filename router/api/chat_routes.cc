#include "router/api/chat_routes.h"

namespace homeport::router {

using core::Uin;

namespace {

Uin UserOf(ApiArgs& args) {
  return Uin(args.TakeId("user"));
}

}  // namespace

RequestBody ReadConversations(ApiArgs& args) {
  return ConversationsRequest{UserOf(args), args.TakeText("before", ""),
                              args.TakeNumber("limit", kPageItemsMax)};
}

RequestBody ReadHistory(ApiArgs& args) {
  return HistoryRequest{UserOf(args), Uin(args.TakeId("with")), args.TakeText("before", ""),
                        args.TakeNumber("limit", kPageItemsMax)};
}

RequestBody ReadGroups(ApiArgs& args) {
  return GroupsRequest{UserOf(args), Uin(args.TakeId("after", 0)),
                       args.TakeNumber("limit", kPageItemsMax)};
}

RequestBody ReadEdit(ApiArgs& args) {
  return core::ChangeCommand(core::EditMessage{
      Uin(args.TakeId("from")), args.TakeKey("message"),
      args.TakeBytes("text", "base64", core::kBodyBytesMax), args.TakeText("content_type", "")});
}

RequestBody ReadGetRecord(ApiArgs& args) {
  ReadRecordRequest read{UserOf(args), args.TakeText("table"), args.TakeBytes("key", "key_base64")};
  const std::string level = args.TakeText("level", args.Has("at_least") ? "critical" : "latest");
  if (level == "critical") {
    read.level = ReadLevel::kCritical;
    read.at_least = args.TakePlace("at_least");
  } else if (level == "any") {
    read.level = ReadLevel::kAny;
  } else if (level != "latest") {
    args.Fail("level must be latest, any or critical");
  }
  return read;
}

RequestBody ReadTyping(ApiArgs& args) {
  const bool is_group = args.Has("group");
  if (is_group && args.Has("to")) args.Fail("name the recipient with one of to and group");
  return TypingRequest{Uin(args.TakeId("from")), Uin(args.TakeId(is_group ? "group" : "to")),
                       is_group, args.TakeFlag("typing", true)};
}

RequestBody ReadSignals(ApiArgs& args) {
  return SignalsRequest{UserOf(args), Uin(args.TakeId("with")), args.TakeText("state", ""),
                        args.TakeNumber("wait_ms", kWaitMsMax)};
}

RequestBody ReadPresence(ApiArgs& args) {
  return SignalsRequest{
      {}, UserOf(args), args.TakeText("state", ""), args.TakeNumber("wait_ms", kWaitMsMax)};
}

RequestBody ReadDeleteUser(ApiArgs& args) {
  return core::ChangeCommand(core::DeleteUser{UserOf(args)});
}

RequestBody ReadDeleteGroup(ApiArgs& args) {
  return core::ChangeCommand(
      core::DeleteGroup{Uin(args.TakeId("group")), Uin(args.TakeId("by", 0))});
}

RequestBody ReadExport(ApiArgs& args) {
  return ExportRequest{UserOf(args), args.TakeText("cursor", "")};
}

RequestBody ReadFeed(ApiArgs& args) {
  return FeedRequest{args.TakeText("cursor", ""), args.TakeNumber("limit", kFeedEventsMax),
                     args.TakeNumber("wait_ms", kWaitMsMax)};
}

}  // namespace homeport::router
