// homeport feed tail | webhooks.
#include <fmt/format.h>
#include <future>
#include <set>
#include "cli/common/verbs.h"
#include "cli/feed/follower.h"
#include "cli/feed/webhook_sender.h"
#include "core/io/files.h"
#include "router/api/chat_json.h"

namespace homeport::cli {
namespace {

constexpr size_t kPresenceChecksAtOnce = 512;

struct FeedOptions {
  FollowOptions follow;
  std::string targets_file;
  std::string state;
};

Status TailFeed(const Globals& globals, const FeedOptions& options) {
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
  return FollowFeed(*cluster.client, options.follow, [&](const router::FeedEvent& event) {
    PrintJson(router::FeedEventJson(cluster.config, event));
    return std::ferror(stdout) == 0 ? Status() : Status::Io("cannot write to stdout");
  });
}

// A user whose home does not respond cannot have a device connected to it.
Result<std::set<core::Uin>> OfflineRecipients(router::Client& client,
                                              const router::FeedEvent& event) {
  Result<std::vector<core::Uin>> recipients = event.recipients.value_or(std::vector{event.subject});
  // A region that has not been upgraded yet lists no recipients.
  if (event.kind == core::AccountKind::kGroup && !event.recipients) {
    do {
      recipients = client.Members(event.subject);
    } while (core::IsNotNow(recipients.status().code()) && PauseFeed(std::chrono::seconds(1)));
  }
  RETURN_IF_ERROR(recipients.status());
  std::set<core::Uin> offline;
  for (const core::Uin user : *recipients) {
    if (user == event.other) continue;
    client.CallAsync(router::SignalsRequest{{}, user}, [&offline, user](const auto& signals) {
      const bool is_gone = signals.status().code() == core::Code::kBadRequest;
      if (signals.ok() ? !signals->is_online : !is_gone) offline.insert(user);
    });
    while (client.in_flight() >= kPresenceChecksAtOnce) client.Poll(std::chrono::seconds(1));
  }
  while (client.in_flight() > 0) client.Poll(std::chrono::seconds(1));
  return offline;
}

Status ServeTarget(const Connection& cluster, const WebhookTarget& target,
                   const std::string& state) {
  WebhookSender sender(target);
  FollowOptions options{"now", fmt::format("{}/{}.cursor", state, target.name)};
  options.lists_recipients = target.Wants(kOfflineEvent);
  options.on_started = [&] { Say(fmt::format("{}: delivering", target.name)); };
  return FollowFeed(*cluster.client, options, [&](const router::FeedEvent& event) -> Status {
    Json json = router::FeedEventJson(cluster.config, event);
    if (target.Wants(core::NameOf(event.type))) RETURN_IF_ERROR(sender.Deliver(json));
    const bool is_new_message =
        event.type == core::FeedType::kMessageCreated && event.message && !event.message->recalled;
    if (!is_new_message || !target.Wants(kOfflineEvent)) return {};
    ASSIGN_OR_RETURN(const auto offline, OfflineRecipients(*cluster.client, event));
    for (const core::Uin user : offline) {
      json["id"] = fmt::format("{}-{}", event.id, user.value());
      json["type"] = kOfflineEvent;
      json["data"]["user"] = std::to_string(user.value());
      RETURN_IF_ERROR(sender.Deliver(json));
    }
    return {};
  });
}

// Each target has a thread, a client and a cursor of its own, so that none delays another.
Status SendWebhooks(const Globals& globals, const FeedOptions& options) {
  ASSIGN_OR_RETURN(const auto targets, LoadWebhookTargets(options.targets_file));
  RETURN_IF_ERROR(core::MakeDirectories(options.state));
  ASSIGN_OR_RETURN(const auto lock, core::DirectoryLock::Take(options.state));
  std::vector<Connection> connections(targets.size());
  for (Connection& connection : connections) {
    ASSIGN_OR_RETURN(connection, ConnectCluster(globals));
  }
  std::vector<std::future<Status>> workers(targets.size());
  for (size_t i = 0; i < targets.size(); ++i) {
    workers[i] = std::async(std::launch::async, [&, i] {
      Status ended = ServeTarget(connections[i], targets[i], options.state);
      if (!ended.ok()) Say(fmt::format("{}: stopped: {}", targets[i].name, ended.ToString()));
      return ended;
    });
  }
  for (auto& worker : workers) RETURN_IF_ERROR(worker.get());  // The others are awaited, too.
  return {};
}

}  // namespace

void AddFeed(CommandLine& line) {
  const auto options = std::make_shared<FeedOptions>();
  flags::App* noun = line.AddNoun("feed", "Read the feed of committed changes");
  const auto add = [&](const std::string& name, const std::string& help, auto* run) {
    return line.Add(noun, name, help, [&globals = line.globals, options, name, run] {
      StopFeedOnSignals();
      const Status done = run(globals, *options);
      return done.ok() ? kExitOk : PrintError("feed " + name, done, "see docs/build/feed.md");
    });
  };
  flags::App* tail = add("tail", "Print each change as a line of JSON", TailFeed);
  tail->example("homeport feed tail --cursor now");
  tail->add_option("--cursor", options->follow.cursor,
                   "Start at this cursor, or at `now` (default: the oldest event)")
      ->type_name("CURSOR");
  tail->add_option("--cursor-file", options->follow.cursor_file,
                   "Keep the cursor in this file, and resume from it")
      ->type_name("FILE");
  tail->add_flag("--no-follow", options->follow.ends_when_caught_up, "Exit after the last event");

  flags::App* webhooks =
      add("webhooks", "Post each change to webhooks, until stopped", SendWebhooks);
  webhooks->example("homeport feed webhooks webhooks.toml --state ./webhook-state");
  webhooks->add_option("file", options->targets_file, "The file that lists the targets")
      ->required();
  webhooks->add_option("--state", options->state, "The directory for each target's cursor")
      ->required()
      ->type_name("DIR");
}

}  // namespace homeport::cli
