// homeport name claim | release | rename | transfer | show | list | partition: names that are
// unique in the whole cluster (docs/internals/names.md).
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "cli/common/accounts.h"
#include "cli/common/verbs.h"
#include "core/messaging/model/handles.h"
#include "router/api/view_json.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::Uin;
using router::AccountView;

struct Options {
  std::string name;
  std::string new_name;
  std::string user;
  std::string group;
  std::string to;
  uint16_t partition = 0;
  bool latest = false;
};

struct Owner {
  Connection connection;
  AccountView account;
};
Result<Owner> FindOwner(const Globals& globals, const Options& options) {
  if (options.user.empty() == options.group.empty()) {
    return Status::BadRequest("name the owner with one of --user and --group");
  }
  const bool is_group = options.user.empty();
  ASSIGN_OR_RETURN(Connection connection, ConnectCluster(globals));
  ASSIGN_OR_RETURN(
      AccountView account,
      FindAccount(*connection.client, is_group ? AccountKind::kGroup : AccountKind::kUser,
                  is_group ? options.group : options.user));
  return Owner{std::move(connection), std::move(account)};
}

int Claim(const Globals& globals, const Options& options) {
  const auto owner = FindOwner(globals, options);
  if (!owner.ok()) return PrintError("name claim", owner.status());
  return PrintChanged("name claim",
                      owner->connection.client->ClaimHandle(owner->account.uin, options.name),
                      globals.format, "claimed", "it already had this handle");
}

int Release(const Globals& globals, const Options& options) {
  const auto owner = FindOwner(globals, options);
  if (!owner.ok()) return PrintError("name release", owner.status());
  return PrintChanged(
      "name release",
      owner->connection.client->Change(core::ReleaseHandle{owner->account.uin, options.name}),
      globals.format, "released; nobody else can claim it for a while", "it had no such handle");
}

int Rename(const Globals& globals, const Options& options) {
  const auto owner = FindOwner(globals, options);
  if (!owner.ok()) return PrintError("name rename", owner.status());
  return PrintChanged(
      "name rename",
      owner->connection.client->RenameHandle(owner->account.uin, options.name, options.new_name),
      globals.format, "renamed", "nothing changed");
}

int Transfer(const Globals& globals, const Options& options) {
  const auto owner = FindOwner(globals, options);
  if (!owner.ok()) return PrintError("name transfer", owner.status());
  router::Client& client = *owner->connection.client;
  const auto heir = FindAccount(client, AccountKind::kUser, options.to);
  if (!heir.ok()) return PrintError("name transfer", heir.status());
  return PrintChanged("name transfer",
                      client.TransferHandle(owner->account.uin, options.name, heir->uin),
                      globals.format, "transferred", "nothing changed");
}

int Show(const Globals& globals, const Options& options) {
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError("name show", connection.status());
  const auto handle = connection->client->FindHandle(options.name, options.latest);
  if (!handle.ok()) return PrintError("name show", handle.status());
  Json json = {{"name", options.name}, {"state", "free"}};
  if (*handle && (*handle)->state != core::HandleState::kFree) json = router::HandleJson(**handle);
  std::string owner_name;
  if (json.contains("owner")) {
    const auto owner = connection->client->Show((*handle)->owner);
    if (owner.ok() && *owner) {
      owner_name = (*owner)->name;
      PutBytes(&json, "owner_name", "owner_name_base64", owner_name);
    }
  }
  if (globals.format == Format::kJson) {
    PrintJson(json);
    return kExitOk;
  }
  Table table({"NAME", "STATE", "OWNER", "UIN", "SINCE"});
  table.Add({Printable(json["name"].get<std::string>()), json["state"].get<std::string>(),
             Printable(owner_name), json.value("owner", ""), json.value("since", "")});
  table.Print();
  return kExitOk;
}

int List(const Globals& globals, const Options& options) {
  const auto owner = FindOwner(globals, options);
  if (!owner.ok()) return PrintError("name list", owner.status());
  const auto owned = owner->connection.client->HandlesOf(owner->account.uin, true);
  if (!owned.ok()) return PrintError("name list", owned.status());
  const Json names = router::OwnedHandlesJson(*owned);
  if (globals.format == Format::kJson) {
    PrintJson({{"names", names}});
    return kExitOk;
  }
  Table table({"NAME", "SINCE", "LOST TO"});
  for (const Json& one : names) {
    table.Add({Printable(one["name"].get<std::string>()), one["since"].get<std::string>(),
               one.value("lost_to", "")});
  }
  table.Print();
  return kExitOk;
}

// ---- partitions

int ListPartitions(const Globals& globals) {
  constexpr const char* kVerb = "name partition list";
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  auto known = connection->client->List(AccountKind::kPartition);
  if (!known.ok()) return PrintError(kVerb, known.status());
  std::sort(known->begin(), known->end(), [](const AccountView& a, const AccountView& b) {
    return core::NumberOfPartition(a.uin) < core::NumberOfPartition(b.uin);
  });
  Json partitions = Json::array();
  Table table({"PARTITION", "HOME", "EPOCH"});
  for (const AccountView& one : *known) {
    const uint16_t number = core::NumberOfPartition(one.uin);
    Json json = {{"partition", number},
                 {"home", one.home_region},
                 {"epoch", {{"takeover", one.epoch.takeover}, {"move", one.epoch.move}}}};
    if (!one.adopted) json["moving"] = true;
    partitions.push_back(std::move(json));
    table.Add({std::to_string(number), one.home_region + (one.adopted ? "" : " (moving)"),
               fmt::format("{}.{}", one.epoch.takeover, one.epoch.move)});
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"partitions", std::move(partitions)}});
  } else {
    table.Print();
  }
  return kExitOk;
}

// Of each account, many asked at once.
Result<std::vector<core::OwnedHandles>> HandlesOfAll(router::Client& client,
                                                     const std::vector<AccountView>& accounts) {
  constexpr size_t kInFlight = 256;
  std::vector<core::OwnedHandles> all(accounts.size());
  Status failed;
  const auto wait_until_below = [&](size_t most) {
    while (client.in_flight() >= most) client.Poll(std::chrono::seconds(1));
  };
  for (size_t i = 0; i < accounts.size() && failed.ok(); ++i) {
    wait_until_below(kInFlight);
    client.HandlesOfAsync(accounts[i].uin, [&, i](const Result<core::OwnedHandles>& owned) {
      if (owned.ok()) {
        all[i] = *owned;
      } else {
        failed = owned.status();
      }
    });
  }
  wait_until_below(1);
  if (!failed.ok()) return failed;
  return all;
}

// Of all users: a name that somebody else had first, which only a takeover brings about.
int ListLost(const Globals& globals) {
  constexpr const char* kVerb = "name lost";
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  router::Client& client = *connection->client;
  Json lost = Json::array();
  Table table({"NAME", "WANTED BY", "HAS IT"});
  const auto name_of = [&](Uin uin) {
    const auto found = client.Show(uin);
    return found.ok() && *found ? (*found)->name : std::to_string(uin.value());
  };
  for (const core::AccountKind kind : {core::AccountKind::kUser, core::AccountKind::kGroup}) {
    const auto all = client.List(kind);
    if (!all.ok()) return PrintError(kVerb, all.status());
    const auto owned = HandlesOfAll(client, *all);
    if (!owned.ok()) return PrintError(kVerb, owned.status());
    for (size_t i = 0; i < all->size(); ++i) {
      const AccountView& one = (*all)[i];
      for (const core::OwnedHandle& handle : (*owned)[i].handles) {
        if (handle.lost_to == Uin()) continue;
        const std::string has_it = name_of(handle.lost_to);
        Json json = {{"name", handle.spelled}};
        PutBytes(&json, "wanted_by", "wanted_by_base64", one.name);
        PutBytes(&json, "owner", "owner_base64", has_it);
        lost.push_back(std::move(json));
        table.Add({handle.spelled, Printable(one.name), Printable(has_it)});
      }
    }
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"lost", std::move(lost)}});
  } else {
    table.Print();
  }
  return kExitOk;
}

int MovePartition(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "name partition move";
  const auto connection = ConnectCluster(globals);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  if (Status known = CheckRegion(connection->config, options.to); !known.ok()) {
    return PrintError(kVerb, known);
  }
  const core::HandleOptions& names = connection->config.messaging.handles;
  if (options.partition >= names.partitions) {
    return PrintError(kVerb, Status::BadRequest(fmt::format(
                                 "there are {} partitions, numbered from 0", names.partitions)));
  }
  const core::MoveHome move{core::HandlePartition(options.partition, names),
                            connection->config.FindRegion(options.to)->incarnation};
  return PrintChanged(kVerb, connection->client->Change(move), globals.format,
                      "moved; its new home will serve it in a moment", "it was already there");
}

}  // namespace

void AddName(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* noun =
      line.AddNoun("name", "Manage handles, the names that are unique in the cluster");
  const auto add = [&](const char* verb, const char* help,
                       int (*act)(const Globals&, const Options&)) {
    return line.Add(noun, verb, help,
                    [&globals = line.globals, options, act] { return act(globals, *options); });
  };
  const auto add_owned = [&](const char* verb, const char* help,
                             int (*act)(const Globals&, const Options&)) {
    flags::App* app = add(verb, help, act);
    app->add_option("--user,--owner", options->user, "The owner or claimant, if it is a user")
        ->type_name("USER");
    app->add_option("--group", options->group, "The owner or claimant, if it is a group")
        ->type_name("GROUP");
    return app;
  };
  flags::App* claim = add_owned("claim", "Claim a handle for a user or group", Claim);
  claim->example("homeport name claim wonderland --user alice");
  flags::App* release = add_owned("release", "Release a handle", Release);
  release->example("homeport name release wonderland --user alice");
  flags::App* rename = add_owned("rename", "Claim a new handle and release the old one", Rename);
  rename->example("homeport name rename wonderland alice_w --user alice");
  flags::App* transfer = add_owned("transfer", "Transfer a handle to another user", Transfer);
  transfer->example("homeport name transfer wonderland --user alice --to bob");
  add_owned("list", "List the handles of a user or group", List)
      ->example("homeport name list --user alice");
  flags::App* show = add("show", "Show the state and owner of a handle", Show);
  show->example("homeport name show wonderland --latest");
  for (flags::App* app : {claim, release, rename, transfer, show}) {
    app->add_option("name", options->name, "The handle")->required();
  }
  rename->add_option("new_name", options->new_name, "The new handle")->required();
  transfer->add_option("--to", options->to, "The new owner")->required()->type_name("USER");
  show->add_flag("--latest", options->latest,
                 "Read from the handle's home region instead of the nearest region");

  line.Add(noun, "lost", "List the handles that were lost to an earlier claim after a failover",
           [&globals = line.globals] { return ListLost(globals); })
      ->example("homeport name lost");

  flags::App* partition =
      noun->add_subcommand("partition", "List and move the partitions that store handles");
  partition->require_subcommand(1);
  partition->fallthrough();
  line.Add(partition, "list", "List all handle partitions and their home regions",
           [&globals = line.globals] { return ListPartitions(globals); })
      ->example("homeport name partition list");
  flags::App* move =
      line.Add(partition, "move", "Move a handle partition to another region",
               [&globals = line.globals, options] { return MovePartition(globals, *options); });
  move->example("homeport name partition move 3 --to hk");
  move->add_option("partition", options->partition, "The partition number")->required();
  move->add_option("--to", options->to, "The partition's new home region")
      ->required()
      ->type_name("REGION");
}

}  // namespace homeport::cli
