// homeport send: one message to a user or a group.
#include <fmt/format.h>

#include <cstdio>
#include <optional>

#include <cerrno>
#include <cstdlib>
#include "cli/common/accounts.h"
#include "cli/common/verbs.h"
#include "core/messaging/values/commands.h"

namespace homeport::cli {
namespace {

using core::AccountKind;

struct Options {
  std::string from;
  std::string to;
  std::string group;
  std::optional<std::string> text;
  std::string id = "0";
  std::string content_type;
};

// A number may also be hexadecimal or octal, as everywhere on the command line.
std::optional<core::ClientMessageId> ParseId(const std::string& text) {
  char* end = nullptr;
  errno = 0;
  const uint64_t number = std::strtoull(text.c_str(), &end, 0);
  const bool is_number = errno == 0 && *end == '\0' && text.find('-') == std::string::npos;
  return is_number ? core::ClientMessageId(number) : router::ParseIdempotencyKey(text);
}

std::string CheckId(const std::string& text) {
  return ParseId(text) ? "" : "expected a number or a UUID";
}

// All of stdin, but no more than is needed to see that it is too large.
std::string ReadStdin() {
  std::string body;
  char buffer[1 << 14];
  while (body.size() <= core::kBodyBytesMax) {
    const size_t got = std::fread(buffer, 1, sizeof buffer, stdin);
    if (got == 0) break;
    body.append(buffer, got);
  }
  return body;
}

struct Sent {
  core::MessageId message;
  core::ClientMessageId id;
};

Result<Sent> SendOne(const Globals& globals, const Options& options) {
  if (options.to.empty() == options.group.empty()) {
    return Status::BadRequest("name the recipient with one of --to USER and --group GROUP");
  }
  ASSIGN_OR_RETURN(const auto connection, ConnectCluster(globals));
  router::Client& client = *connection.client;
  ASSIGN_OR_RETURN(const auto from, FindAccount(client, AccountKind::kUser, options.from));
  const bool to_group = options.to.empty();
  ASSIGN_OR_RETURN(const auto to,
                   FindAccount(client, to_group ? AccountKind::kGroup : AccountKind::kUser,
                               to_group ? options.group : options.to));
  const std::string body = options.text ? *options.text : ReadStdin();
  Sent sent;
  sent.id = *ParseId(options.id);
  if (sent.id == core::ClientMessageId()) sent.id = client.NewClientMessageId();
  auto message =
      client.SendMessage({from.uin, sent.id, to.uin, to_group, body, options.content_type});
  if (!message.ok()) {
    const core::Code code = message.status().code();
    if (code == core::Code::kNoQuorum || code == core::Code::kUnavailable) {
      Say(
          fmt::format("it is not known whether the message was sent; to retry without sending it "
                      "twice, add --id {}",
                      sent.id.value()));
    }
    return message.status();
  }
  sent.message = *message;
  return sent;
}

int Send(const Globals& globals, const Options& options) {
  const auto sent = SendOne(globals, options);
  if (!sent.ok()) return PrintError("send", sent.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"id", std::to_string(sent->message.value())},
               {"client_message_id", std::to_string(sent->id.value())}});
  } else {
    PrintLine(fmt::format("sent {}", sent->message.value()));
  }
  return kExitOk;
}

int Recall(const Globals& globals, const Options& options) {
  const auto found = FindUser(globals, options.from);
  if (!found.ok()) return PrintError("recall", found.status());
  const auto changed =
      found->client->Change(core::RecallMessage{found->user.uin, *ParseId(options.id)});
  return PrintChanged("recall", changed, globals.format, "recalled", "it was already recalled");
}

int Edit(const Globals& globals, const Options& options) {
  const auto found = FindUser(globals, options.from);
  if (!found.ok()) return PrintError("edit", found.status());
  const auto changed = found->client->Change(
      core::EditMessage{found->user.uin, *ParseId(options.id),
                        options.text ? *options.text : ReadStdin(), options.content_type});
  return PrintChanged("edit", changed, globals.format, "edited", "nothing changed");
}

}  // namespace

void AddSend(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* send =
      line.Add(&line.app, "send", "Send a message to a user or group",
               [&globals = line.globals, options] { return Send(globals, *options); });
  send->example("homeport send --from alice --to bob 'Hello, Bob'");
  send->add_option("--from", options->from, "The sender of the message")
      ->required()
      ->type_name("USER");
  send->add_option("--to", options->to, "Send the message to this user")->type_name("USER");
  send->add_option("--group", options->group, "Send the message to this group")->type_name("GROUP");
  send->add_option("--id", options->id,
                   "The client message id. To retry without sending a duplicate, pass the\n"
                   "id that the first attempt printed")
      ->type_name("NUMBER|UUID")
      ->check(CheckId);
  send->add_option("text", options->text,
                   "The message body (default: all of stdin, up to 64 KiB of any bytes)");
  flags::App* recall =
      line.Add(&line.app, "recall", "Recall a message that was sent",
               [&globals = line.globals, options] { return Recall(globals, *options); });
  recall->example("homeport recall --from alice --id 4815162342");
  recall->add_option("--from", options->from, "The sender of the message")
      ->required()
      ->type_name("USER");
  recall->add_option("--id", options->id, "The client message id that `send` printed")
      ->required()
      ->type_name("NUMBER|UUID")
      ->check(CheckId);

  flags::App* edit =
      line.Add(&line.app, "edit", "Replace the body of a message that was sent",
               [&globals = line.globals, options] { return Edit(globals, *options); });
  edit->example("homeport edit --from alice --id 4815162342 'Hello again, Bob'");
  edit->add_option("--from", options->from, "The sender of the message")
      ->required()
      ->type_name("USER");
  edit->add_option("--id", options->id, "The client message id that `send` printed")
      ->required()
      ->type_name("NUMBER|UUID")
      ->check(CheckId);
  edit->add_option("text", options->text, "The new body (default: all of stdin)");
  for (flags::App* verb : {send, edit}) {
    verb->add_option("--content-type", options->content_type,
                     "The type of the body, such as text/markdown")
        ->type_name("TYPE");
  }
}

}  // namespace homeport::cli
