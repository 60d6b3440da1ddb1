// homeport contact ask | accept | delete | block | unblock | remark | list.
#include <fmt/format.h>

#include <map>

#include "cli/common/accounts.h"
#include "cli/common/verbs.h"
#include "router/api/view_names.h"

namespace homeport::cli {
namespace {

using core::Uin;

struct Options {
  std::string user;
  std::string peer;
  std::string words;
};
using MakeChange = std::function<core::ChangeCommand(Uin user, Uin peer, const std::string&)>;

int Change(const Globals& globals, const Options& options, const std::string& verb,
           const MakeChange& make) {
  const std::string what = "contact " + verb;
  const auto found = FindUser(globals, options.user);
  if (!found.ok()) return PrintError(what, found.status());
  const auto peer = FindAccount(*found->client, core::AccountKind::kUser, options.peer);
  if (!peer.ok()) return PrintError(what, peer.status());
  const auto changed = found->client->Change(make(found->user.uin, peer->uin, options.words));
  return PrintChanged(what, changed, globals.format, "done", "nothing changed");
}

int List(const Globals& globals, const Options& options) {
  const auto found = FindUser(globals, options.user);
  if (!found.ok()) return PrintError("contact list", found.status());
  // Contacts come before messages.
  std::map<Uin, router::ContactView> contacts;
  std::string snapshot;
  for (bool more = true; more;) {
    auto page = found->client->Sync(found->user.uin, snapshot, {}, core::Duration(0));
    if (!page.ok()) return PrintError("contact list", page.status());
    more = page->more && page->messages.empty();
    snapshot = page->snapshot;
    for (router::ContactView& one : page->contacts) contacts[one.peer] = std::move(one);
  }
  Json list = Json::array();
  Table table({"CONTACT", "RELATION", "BLOCKED", "REMARK", "TEXT"});
  for (const auto& [uin, contact] : contacts) {
    Json json = ToJson(contact);
    table.Add({Printable(contact.peer_name), router::RelationName(contact.relation),
               contact.blocked ? "yes" : "", Printable(contact.remark), Printable(contact.text)});
    list.push_back(std::move(json));
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"contacts", std::move(list)}});
  } else {
    table.Print();
  }
  return kExitOk;
}

}  // namespace

Json ToJson(const router::ContactView& contact) {
  Json json;
  PutBytes(&json, "name", "name_base64", contact.peer_name);
  json["uin"] = std::to_string(contact.peer.value());
  json["relation"] = router::RelationName(contact.relation);
  json["blocked"] = contact.blocked;
  PutBytes(&json, "remark", "remark_base64", contact.remark);
  PutBytes(&json, "text", "base64", contact.text);
  json["changed_at"] = FormatTime(contact.changed_at_ms);
  return json;
}

void AddContact(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* noun = line.AddNoun("contact", "Manage a user's contacts");
  const auto add = [&](const std::string& verb, const char* help, MakeChange make) {
    flags::App* change = line.Add(noun, verb, help, [&globals, options, verb, make] {
      return Change(globals, *options, verb, make);
    });
    change->add_option("user", options->user, "The user's account name")->required();
    change->add_option("peer", options->peer, "The other user's account name")->required();
    return change;
  };
  const MakeChange ask = [](Uin user, Uin peer, const std::string& text) -> core::ChangeCommand {
    return core::AskContact{user, peer, text};
  };
  add("ask", "Send a contact request", ask)
      ->example("homeport contact ask alice bob --text 'We met on Monday'")
      ->add_option("--text", options->words, "A message to send with the request");
  add("accept", "Accept the peer's contact request", ask)
      ->example("homeport contact accept bob alice");
  add("delete", "End the contact relation for both users",
      [](Uin user, Uin peer, const std::string&) -> core::ChangeCommand {
        return core::DeleteContact{user, peer};
      })
      ->example("homeport contact delete alice bob");
  for (const bool blocked : {true, false}) {
    add(blocked ? "block" : "unblock",
        blocked ? "Refuse everything that the peer sends" : "Accept what the peer sends again",
        [blocked](Uin user, Uin peer, const std::string&) -> core::ChangeCommand {
          return core::BlockContact{user, peer, blocked};
        })
        ->example(blocked ? "homeport contact block alice bob"
                          : "homeport contact unblock alice bob");
  }
  add("remark", "Set the user's own note about the peer",
      [](Uin user, Uin peer, const std::string& remark) -> core::ChangeCommand {
        return core::RemarkContact{user, peer, remark};
      })
      ->example("homeport contact remark alice bob 'Works in Hong Kong'")
      ->add_option("text", options->words, "The text of the note")
      ->required();
  flags::App* list = line.Add(noun, "list", "List a user's contacts",
                              [&globals, options] { return List(globals, *options); });
  list->example("homeport contact list alice");
  list->add_option("user", options->user, "The user's account name")->required();
}

}  // namespace homeport::cli
