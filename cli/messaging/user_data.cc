// homeport user groups | presence | export | delete, and homeport group delete.
#include <fmt/format.h>
#include "cli/common/accounts.h"
#include "cli/common/verbs.h"
#include "router/api/chat_json.h"

namespace homeport::cli {
namespace {

Status ShowGroupsOf(const Connection& cluster, core::Uin user, Format format) {
  router::GroupsPage all;
  do {
    ASSIGN_OR_RETURN(auto page, cluster.client->Call(
                                    router::GroupsRequest{user, all.next, router::kPageItemsMax}));
    std::ranges::move(page.groups, std::back_inserter(all.groups));
    all.next = page.next;
  } while (all.next != core::Uin());
  if (format == Format::kJson) {
    PrintJson(router::ChatJson(cluster.config, all));
  } else {
    PrintAccounts(all.groups, "groups", format);
  }
  return {};
}

Status ShowPresence(const Connection& cluster, core::Uin user, Format format) {
  ASSIGN_OR_RETURN(const auto signals, cluster.client->Call(router::SignalsRequest{{}, user}));
  if (format == Format::kJson) {
    PrintJson(router::ChatJson(cluster.config, signals));
  } else {
    PrintLine(signals.is_online ? "online" : "offline");
  }
  return {};
}

// It prints page by page. If a page fails, the document stays unfinished, so no parser accepts it.
Status PrintExport(const Connection& cluster, core::Uin user, Format) {
  router::ExportRequest request{user};
  bool is_first = true;
  do {
    ASSIGN_OR_RETURN(const auto page, cluster.client->Call(request));
    if (request.cursor.empty()) PrintLine(R"({"rows": [)");
    const Json json = router::ChatJson(cluster.config, page);
    for (const Json& row : json["rows"]) {
      fmt::print("{}", std::exchange(is_first, false) ? ' ' : ',');
      PrintJson(row);
    }
    request.cursor = page.next;
  } while (!request.cursor.empty());
  PrintLine("]}");
  return std::ferror(stdout) == 0 ? Status() : Status::Io("cannot write the export to stdout");
}

Result<bool> DeleteAccount(const Globals& globals, core::AccountKind kind, const std::string& name,
                           const std::string& confirm) {
  if (confirm != name) {
    return Status::BadRequest(
        fmt::format("a deletion cannot be undone; to go on, add --confirm={}", Printable(name)));
  }
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
  ASSIGN_OR_RETURN(const auto account, FindAccount(*cluster.client, kind, name));
  return kind == core::AccountKind::kUser ? cluster.client->Change(core::DeleteUser{account.uin})
                                          : cluster.client->Change(core::DeleteGroup{account.uin});
}

}  // namespace

void AddUserData(CommandLine& line, flags::App* user) {
  const auto name = std::make_shared<std::string>();
  const auto add = [&](const std::string& verb, const std::string& help, auto* show) {
    const auto run = [&globals = line.globals, name, show]() -> Status {
      ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
      ASSIGN_OR_RETURN(const auto account,
                       FindAccount(*cluster.client, core::AccountKind::kUser, *name));
      return show(cluster, account.uin, globals.format);
    };
    flags::App* app = line.Add(user, verb, help, [verb, run] {
      const Status done = run();
      return done.ok() ? kExitOk : PrintError("user " + verb, done);
    });
    app->example(fmt::format("homeport user {} alice", verb));
    app->add_option("name", *name, "The user's account name")->required();
  };
  add("groups", "List the groups of which a user is a member", ShowGroupsOf);
  add("presence", "Show whether a user has a connected device", ShowPresence);
  add("export", "Print everything that is held about a user, as JSON", PrintExport);
}

void AddDelete(CommandLine& line, flags::App* noun, core::AccountKind kind) {
  const std::string word = kind == core::AccountKind::kUser ? "user" : "group";
  const auto name = std::make_shared<std::string>();
  const auto confirm = std::make_shared<std::string>();
  flags::App* verb = line.Add(
      noun, "delete", fmt::format("Delete a {} and its data in every region", word),
      [&globals = line.globals, kind, word, name, confirm] {
        return PrintChanged(word + " delete", DeleteAccount(globals, kind, *name, *confirm),
                            globals.format, "deleted", "it was already deleted");
      });
  verb->example(fmt::format("homeport {0} delete {1} --confirm={1}", word,
                            word == "user" ? "alice" : "team"));
  verb->add_option("name", *name, fmt::format("The {}'s account name", word))->required();
  verb->add_option("--confirm", *confirm, "The name again, because this cannot be undone")
      ->type_name("NAME");
}

}  // namespace homeport::cli
