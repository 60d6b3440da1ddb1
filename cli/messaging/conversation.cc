// homeport conversation list | history | typing | signals.
#include <fmt/format.h>
#include "cli/common/messages.h"
#include "cli/common/verbs.h"
#include "router/api/chat_json.h"

namespace homeport::cli {
namespace {

struct ConversationOptions {
  std::string user;
  std::string with;
  std::string group;
  std::string before;
  uint32_t limit = router::kPageItemsDefault;
  bool stop = false;
};

void SayNext(const std::string& next) {
  if (!next.empty()) Say("for the next page, add --before=" + next);
}

void PrintTable(const router::ConversationsPage& page) {
  Table table({"WITH", "UNREAD", "LAST MESSAGE"});
  for (const router::ListedConversation& one : page.conversations) {
    table.Add({one.with_name.empty() ? "(deleted)" : Printable(one.with_name),
               FormatCount(one.unread), LineOf(one.last_message)});
  }
  table.Print();
  SayNext(page.next);
}

void PrintTable(const router::HistoryPage& page) {
  for (const router::SyncedMessage& message : page.messages) PrintLine(LineOf(message));
  SayNext(page.next);
}

void PrintTable(const router::TypingNoted&) {
  PrintLine("done");
}

void PrintTable(const router::Signals& signals) {
  if (signals.is_online) PrintLine("online");
  if (signals.typing.empty()) PrintLine("nobody is typing");
  for (const auto& typist : signals.typing) PrintLine(Printable(typist.name) + " is typing");
}

Result<router::AccountView> FindOther(router::Client& client, const ConversationOptions& options) {
  if (options.with.empty() == options.group.empty()) {
    return Status::BadRequest("name the conversation with one of --with USER and --group GROUP");
  }
  return options.group.empty() ? FindAccount(client, core::AccountKind::kUser, options.with)
                               : FindAccount(client, core::AccountKind::kGroup, options.group);
}

template <class Request>
Status RunConversation(const Globals& globals, const ConversationOptions& options,
                       Request request) {
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
  ASSIGN_OR_RETURN(const auto user,
                   FindAccount(*cluster.client, core::AccountKind::kUser, options.user));
  request.user = user.uin;
  if constexpr (!std::is_same_v<Request, router::ConversationsRequest>) {
    ASSIGN_OR_RETURN(const auto other, FindOther(*cluster.client, options));
    request.with = other.uin;
  }
  ASSIGN_OR_RETURN(const auto response, cluster.client->Call(request));
  if (globals.format == Format::kJson) {
    PrintJson(router::ChatJson(cluster.config, response));
  } else {
    PrintTable(response);
  }
  return {};
}

}  // namespace

void AddConversation(CommandLine& line) {
  const auto options = std::make_shared<ConversationOptions>();
  flags::App* noun = line.AddNoun("conversation", "Read a user's conversations");
  const auto add = [&](const std::string& name, const std::string& help, auto make_request) {
    flags::App* verb =
        line.Add(noun, name, help, [&globals = line.globals, options, name, make_request] {
          const Status done = RunConversation(globals, *options, make_request());
          return done.ok() ? kExitOk : PrintError("conversation " + name, done);
        });
    verb->add_option("user", options->user, "The user's account name")->required();
    verb->example(
        fmt::format("homeport conversation {} alice{}", name, name == "list" ? "" : " --with bob"));
    return verb;
  };
  flags::App* list = add("list", "List conversations, newest first", [options] {
    return router::ConversationsRequest{{}, options->before, options->limit};
  });
  flags::App* history = add("history", "Show a conversation's messages, newest first", [options] {
    return router::HistoryRequest{{}, {}, options->before, options->limit};
  });
  flags::App* typing = add("typing", "Show the user as typing for a few seconds", [options] {
    return router::TypingRequest{{}, {}, !options->group.empty(), !options->stop};
  });
  flags::App* signals = add("signals", "Show who is typing, and whether the other user is online",
                            [] { return router::SignalsRequest(); });
  typing->add_flag("--stop", options->stop, "The user has stopped typing");
  for (flags::App* verb : {history, typing, signals}) {
    verb->add_option("--with", options->with, "The conversation with this user")->type_name("USER");
    verb->add_option("--group", options->group, "The conversation in this group")
        ->type_name("GROUP");
  }
  for (flags::App* verb : {list, history}) {
    verb->add_option("--before", options->before, "The cursor that the previous page printed")
        ->type_name("CURSOR");
    verb->add_option("--limit", options->limit, "The size of the page, up to 200")
        ->capture_default_str();
  }
}

}  // namespace homeport::cli
