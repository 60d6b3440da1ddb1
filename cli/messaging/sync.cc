// homeport sync: what a user has received, from a snapshot on. homeport read: how far it has read.
#include <fmt/format.h>

#include "cli/common/accounts.h"
#include "cli/common/messages.h"
#include "cli/common/verbs.h"
#include "cli/messaging/undelivered.h"
#include "core/messaging/values/reading_order.h"
#include "router/api/view_json.h"

namespace homeport::cli {
namespace {

using router::SyncedMessage;

struct Options {
  std::string user;
  std::string snapshot;
  uint16_t device = 0;
  bool follow = false;
  std::string with;
  std::string group;
  std::string through;
};

constexpr std::chrono::seconds kFollowWait{10};

void PrintAsLines(const std::vector<SyncedMessage>& messages) {
  for (const SyncedMessage& message : messages) PrintLine(LineOf(message));
}

void PrintPage(const Globals& globals, const router::SyncResult& page) {
  if (globals.format == Format::kTable) {
    PrintAsLines(core::InReadingOrder(page.messages));
    for (const core::Undelivered& notice : page.undelivered) SayUndelivered(notice);
    for (const router::LostName& lost : page.lost_names) {
      Say(
          fmt::format("the handle {} belongs to user {}, who had it first; claim another one, and "
                      "release this one (`homeport name release`)",
                      Printable(lost.name), lost.owner.value()));
    }
    return;
  }
  Json json = {{"snapshot", page.snapshot}, {"messages", Json::array()}};
  for (const SyncedMessage& message : page.messages) json["messages"].push_back(ToJson(message));
  if (page.account) json["account"] = ToJson(*page.account);
  for (const router::LostName& lost : page.lost_names) {
    json["lost_names"].push_back(
        {{"name", lost.name}, {"owner", std::to_string(lost.owner.value())}});
  }
  for (const router::ContactView& contact : page.contacts) {
    json["contacts"].push_back(ToJson(contact));
  }
  for (const router::ConversationView& conversation : page.conversations) {
    json["conversations"].push_back(router::ConversationJson(conversation));
  }
  router::PutMemberships(&json, page);
  router::PutUndelivered(&json, page);
  PrintJson(json);
}

int Sync(const Globals& globals, const Options& options) {
  const auto connection = ConnectCluster(globals, std::chrono::seconds(30));
  if (!connection.ok()) return PrintError("sync", connection.status());
  router::Client& client = *connection->client;
  const auto user = FindAccount(client, core::AccountKind::kUser, options.user);
  if (!user.ok()) return PrintError("sync", user.status());
  std::string snapshot = options.snapshot;
  bool first = true;
  do {
    const core::Duration wait = first ? core::Duration(0) : core::Duration(kFollowWait);
    const auto page =
        ReadAll(client, user->uin, core::DeviceNumber(options.device), wait, snapshot);
    if (!page.ok()) {
      // A region that is restarted comes back; who follows waits for it.
      const bool passing = !first && page.status().code() == core::Code::kUnavailable;
      if (!passing) return PrintError("sync", page.status());
      Say(page.status().ToString());
      continue;
    }
    const bool news = !page->messages.empty() || !page->contacts.empty() ||
                      !page->conversations.empty() || !page->memberships.empty() ||
                      !page->undelivered.empty() || page->account;
    snapshot = page->snapshot;
    if (first || news) PrintPage(globals, *page);
    first = false;
  } while (options.follow);
  if (globals.format == Format::kTable)
    Say(fmt::format("continue from here with --snapshot {}", snapshot));
  return kExitOk;
}

// Where the last message of the conversation lies.
core::Result<core::Stamp> LastOf(router::Client& client, core::Uin user, core::Uin with) {
  ASSIGN_OR_RETURN(const auto all, ReadAll(client, user, {}, core::Duration(0), ""));
  for (auto at = all.messages.rbegin(); at != all.messages.rend(); ++at) {
    // A recall says nothing of what came before it.
    if (at->with() == with && !at->is_recall)
      return core::Stamp{at->epoch, core::Version(at->version)};
  }
  return core::Status::BadRequest("the inbox has no message of this conversation");
}

core::Result<bool> MarkRead(const Globals& globals, const Options& options) {
  ASSIGN_OR_RETURN(const auto found, FindUser(globals, options.user));
  const bool in_group = !options.group.empty();
  ASSIGN_OR_RETURN(
      const auto with,
      FindAccount(*found.client, in_group ? core::AccountKind::kGroup : core::AccountKind::kUser,
                  in_group ? options.group : options.with));
  std::optional<core::Stamp> through = core::ParsePlace(options.through);
  if (!options.through.empty() && !through) {
    return core::Status::BadRequest("--through must be a message position like 0.0.17");
  }
  if (!through) {
    ASSIGN_OR_RETURN(through, LastOf(*found.client, found.user.uin, with.uin));
  }
  return found.client->Change(core::MarkRead{found.user.uin, with.uin, *through});
}

}  // namespace

void AddSync(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* sync =
      line.Add(&line.app, "sync", "Print the messages that are kept for a user",
               [&globals = line.globals, options] { return Sync(globals, *options); });
  sync->example("homeport sync bob --follow");
  sync->add_option("user", options->user, "The user's account name")->required();
  sync->add_option("--snapshot", options->snapshot,
                   "Continue from the sync token of an earlier response")
      ->type_name("TOKEN");
  sync->add_option("--device", options->device,
                   "Sync as this registered device. With --snapshot, this also\n"
                   "acknowledges the earlier response")
      ->type_name("NUMBER");
  sync->add_flag("--follow", options->follow, "Keep printing messages as they arrive");
  flags::App* read = line.Add(
      &line.app, "read", "Mark a conversation as read", [&globals = line.globals, options] {
        return PrintChanged("read", MarkRead(globals, *options), globals.format, "read",
                            "it was already marked as read");
      });
  read->add_option("user", options->user, "The user's account name")->required();
  flags::App* whom = read->add_option_group("conversation");
  whom->add_option("--with", options->with, "Mark the conversation with this user")
      ->type_name("USER");
  whom->add_option("--group", options->group, "Mark the conversation in this group")
      ->type_name("GROUP");
  whom->require_option(1);
  read->add_option("--through", options->through,
                   "Mark messages up to this inbox position, which `sync` prints as\n"
                   "`place` (default: the last message that is kept)")
      ->type_name("PLACE");
  read->example("homeport read bob --with alice");
}

}  // namespace homeport::cli
