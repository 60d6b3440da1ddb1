// homeport demo: plays what Homeport does on a cluster of its own, tells it, and checks that it is
// so.
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <future>
#include <map>
#include <thread>

#include "cli/admin/verify.h"
#include "cli/common/verbs.h"
#include "cli/local/local_cluster.h"
#include "cli/local/up_state.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using router::AccountView;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPatience{30};
constexpr int kFloodMessages = 400;
constexpr int kKillAfter = 100;
constexpr int kMessagesOfTheLost = 60;  // from a user of the region that dies
constexpr int kLostAfter = 30;

std::string Ms(Clock::duration duration) {
  return fmt::format("{:.1f} ms", std::chrono::duration<double, std::milli>(duration).count());
}

Status NotAsTold(const std::string& what) {
  return Status::Unavailable("the demo did not go as described: " + what);
}

class Demo {
 public:
  explicit Demo(Format format) : format_(format) {}
  Status Play();

 private:
  struct Receiver {
    AccountView user;
    std::string snapshot;
  };
  // ---- the chapters, in order
  Status StartCluster();
  Status CreateUsers();
  Status InsideARegion();
  Status AcrossRegions();
  Status WrongRegion();
  Status OneGroup();
  Status KillAReplica();
  Status LoseAZone();
  Status LoseARegion();
  Status GetItBack();
  Status AllTheSame();

  void Chapter(const std::string& title);
  void Tell(const std::string& text);
  void Print(const std::string& line);
  Status Connect();
  // As an operator would type it; answers the last line of what it printed.
  Result<std::string> Run(const std::string& command);
  Status SendNumbered(int begin, int end);
  Result<Receiver> Create(const std::string& name, const std::string& home);
  // Sends; `accepted` is how long the answer took.
  Status Send(const AccountView& from, const AccountView& to, const std::string& body,
              Clock::duration* accepted);
  // The receiver's next `count` messages.
  Result<std::vector<router::SyncedMessage>> Receive(Receiver* receiver, size_t count);
  // One message and how long it took from sending to the receiver's sync.
  Status SendAndReceive(Receiver& from, Receiver* to, const std::string& body);
  Result<pid_t> PidOfReplica(const std::string& region, int replica);
  Status AwaitReplicaBack(const std::string& region, int replica, pid_t old);

  std::unique_ptr<TemporaryCluster> cluster_;
  std::unique_ptr<router::Client> client_;
  Receiver alice_, bob_, carol_, dave_;
  const Format format_;
  Json chapters_ = Json::array();
};

Status Demo::Play() {
  Print(
      "Homeport runs one messaging backend in several datacenters, called regions. Every user has "
      "one");
  Print(
      "home region, which commits each write on 2 of 3 disks. All other regions replay it in "
      "order.");
  Status status = StartCluster();
  for (auto chapter : {&Demo::CreateUsers, &Demo::InsideARegion, &Demo::AcrossRegions,
                       &Demo::WrongRegion, &Demo::OneGroup, &Demo::KillAReplica, &Demo::LoseAZone,
                       &Demo::LoseARegion, &Demo::GetItBack, &Demo::AllTheSame}) {
    if (status.ok()) status = (this->*chapter)();
  }
  if (!status.ok() && cluster_ != nullptr) {
    cluster_->Keep();
    Say(fmt::format("data and logs are kept in {}", cluster_->config().data));
  }
  if (!status.ok() || cluster_ == nullptr) return status;
  client_.reset();
  RETURN_IF_ERROR(cluster_->Stop());
  if (format_ == Format::kJson) PrintJson({{"chapters", chapters_}});
  Print("");
  Print(
      "Every step passed, and the demo's cluster is stopped and deleted. To start your own "
      "cluster:");
  Print("");
  Print("   build/bin/homeport up --data ./cluster --nodes 3 --detach");
  Print("   export HOMEPORT_CONFIG=$PWD/cluster/cluster.toml");
  Print("   build/bin/homeport user create alice --home sh");
  Print("   build/bin/homeport status");
  Print("   build/bin/homeport down");
  return {};
}

void Demo::Print(const std::string& line) {
  if (format_ == Format::kTable) PrintLine(line);
}

void Demo::Chapter(const std::string& title) {
  chapters_.push_back({{"title", title}, {"told", Json::array()}});
  Print("");
  Print(fmt::format("{}. {}", chapters_.size(), title));
}

void Demo::Tell(const std::string& text) {
  chapters_.back()["told"].push_back(text);
  Print("   " + text);
}

Status Demo::Connect() {
  ASSIGN_OR_RETURN(const ClusterConfig config, core::LoadClusterConfig(cluster_->config().file));
  router::ClientOptions options;
  options.timeout = kPatience;
  ASSIGN_OR_RETURN(client_, ConnectTo(config, std::move(options)));
  return {};
}

Result<std::string> Demo::Run(const std::string& command) {
  Tell("$ homeport " + command);
  const std::string errors = cluster_->config().data + "/logs/demo.log";
  const std::string line = fmt::format("{} {} --config {} 2>{}", ProgramPath("homeport"), command,
                                       cluster_->config().file, errors);
  std::FILE* const output = ::popen(line.c_str(), "r");
  if (output == nullptr) return NotAsTold("cannot start a process");
  std::string last;
  char buffer[4096];
  while (std::fgets(buffer, sizeof buffer, output) != nullptr) last = buffer;
  if (::pclose(output) != 0) {
    const auto why = core::ReadFile(errors);
    return NotAsTold(command + (why.ok() ? ": " + *why : ""));
  }
  return last.substr(0, last.find('\n'));
}

Status Demo::StartCluster() {
  Chapter("Three regions start on this machine: sh, hk, ca");
  const auto begun = Clock::now();
  UpOptions up;
  up.processes = true;
  up.make.nodes = 3;
  ASSIGN_OR_RETURN(cluster_, TemporaryCluster::Start(up));
  RETURN_IF_ERROR(Connect());
  Tell(fmt::format(
      "Each region has three zones, each with a node and a queue replica. All were ready after {}.",
      Ms(Clock::now() - begun)));
  return {};
}

Result<Demo::Receiver> Demo::Create(const std::string& name, const std::string& home) {
  const auto begun = Clock::now();
  ASSIGN_OR_RETURN(auto user, client_->Create(AccountKind::kUser, name, home));
  Tell(fmt::format("{:<6} has home region {} and user id {}, created in {}", name, user.home_region,
                   user.uin.value(), Ms(Clock::now() - begun)));
  if (user.home_region != home) return NotAsTold(name + " has the wrong home region");
  return Receiver{user, ""};
}

Status Demo::CreateUsers() {
  Chapter("Each user has a home region, and only that region writes the user's data");
  ASSIGN_OR_RETURN(alice_, Create("alice", "sh"));
  ASSIGN_OR_RETURN(bob_, Create("bob", "sh"));
  ASSIGN_OR_RETURN(carol_, Create("carol", "hk"));
  ASSIGN_OR_RETURN(dave_, Create("dave", "ca"));
  return {};
}

Status Demo::Send(const AccountView& from, const AccountView& to, const std::string& body,
                  Clock::duration* accepted) {
  const auto begun = Clock::now();
  const bool to_group = to.kind == AccountKind::kGroup;
  RETURN_IF_ERROR(
      client_->Send(from.uin, client_->NewClientMessageId(), to.uin, to_group, body).status());
  *accepted = Clock::now() - begun;
  return {};
}

Result<std::vector<router::SyncedMessage>> Demo::Receive(Receiver* receiver, size_t count) {
  std::vector<router::SyncedMessage> messages;
  const auto deadline = Clock::now() + kPatience;
  while (messages.size() < count) {
    if (Clock::now() > deadline) {
      return NotAsTold(fmt::format("{} received only {} of {} messages", receiver->user.name,
                                   messages.size(), count));
    }
    ASSIGN_OR_RETURN(auto page, client_->Sync(receiver->user.uin, receiver->snapshot, {},
                                              std::chrono::seconds(1)));
    receiver->snapshot = page.snapshot;
    for (auto& message : page.messages) messages.push_back(std::move(message));
  }
  if (messages.size() > count)
    return NotAsTold(receiver->user.name + " received more messages than were sent");
  return messages;
}

Status Demo::SendAndReceive(Receiver& from, Receiver* to, const std::string& body) {
  const auto begun = Clock::now();
  Clock::duration accepted{};
  RETURN_IF_ERROR(Send(from.user, to->user, body, &accepted));
  ASSIGN_OR_RETURN(const auto messages, Receive(to, 1));
  if (messages[0].body != body || messages[0].sender_name != from.user.name) {
    return NotAsTold("an unexpected message arrived");
  }
  Tell(fmt::format("{} -> {}: \"{}\"", from.user.name, to->user.name, body));
  Tell(fmt::format("{} committed it on 2 of 3 disks after {}. {} received it in {} after {}.",
                   from.user.home_region, Ms(accepted), to->user.name, to->user.home_region,
                   Ms(Clock::now() - begun)));
  return {};
}

Status Demo::InsideARegion() {
  Chapter("A message inside a region");
  return SendAndReceive(alice_, &bob_, "hello bob");
}

Status Demo::AcrossRegions() {
  Chapter("A message across regions: sh does not wait for hk, which replays sh's stream");
  return SendAndReceive(alice_, &carol_, "hello Hong Kong");
}

Status Demo::WrongRegion() {
  Chapter("alice's client connects to the wrong region, ca");
  std::vector<std::string> moves;
  router::ClientOptions options;
  options.timeout = kPatience;
  options.region = "ca";
  options.homes_from_ids = false;
  options.on_moved = [&](const std::string& from, const std::string& to, core::Uin) {
    moves.push_back(fmt::format(
        "{} returned MOVED, because alice's home is {}. The client went there automatically.", from,
        to));
  };
  ASSIGN_OR_RETURN(const auto wrong, ConnectTo(cluster_->config(), std::move(options)));
  for (const char* body : {"sent by way of ca", "sent straight home"}) {
    const size_t before = moves.size();
    RETURN_IF_ERROR(
        wrong->Send(alice_.user.uin, wrong->NewClientMessageId(), bob_.user.uin, false, body)
            .status());
    Tell(fmt::format("alice -> bob: \"{}\"", body));
    Tell(moves.size() > before
             ? moves.back()
             : "The client remembered alice's home, so it needed no second redirect.");
  }
  if (moves.size() != 1)
    return NotAsTold(fmt::format("the client was redirected {} times, not once", moves.size()));
  return Receive(&bob_, 2).status();
}

Status Demo::OneGroup() {
  Chapter("A group has members in every region, and its message crosses to each region only once");
  ASSIGN_OR_RETURN(const AccountView group, client_->Create(AccountKind::kGroup, "harbour", "hk"));
  for (const Receiver* member : {&alice_, &bob_, &carol_, &dave_}) {
    RETURN_IF_ERROR(client_->Join(group.uin, member->user.uin).status());
  }
  const auto begun = Clock::now();
  Clock::duration accepted{};
  RETURN_IF_ERROR(Send(alice_.user, group, "ship ahoy", &accepted));
  Tell("alice -> group harbour (home region hk): \"ship ahoy\"");
  for (Receiver* member : {&bob_, &carol_, &dave_}) {
    ASSIGN_OR_RETURN(const auto messages, Receive(member, 1));
    if (messages[0].body != "ship ahoy" || messages[0].group != group.uin)
      return NotAsTold("an unexpected message arrived");
    Tell(fmt::format("{:<6} received it in {} after {}, at position {} in the group",
                     member->user.name, member->user.home_region, Ms(Clock::now() - begun),
                     messages[0].group_seq));
  }
  return {};
}

Result<pid_t> Demo::PidOfReplica(const std::string& region, int replica) {
  ASSIGN_OR_RETURN(const auto state, ReadUpState(cluster_->config().data));
  if (state.has_value()) {
    for (const UpProcess& process : state->processes) {
      if (process.role == "replica" && process.region == region && process.replica == replica)
        return process.pid;
    }
  }
  return NotAsTold(fmt::format("up.json lists no replica {} of {}", replica, region));
}

Status Demo::AwaitReplicaBack(const std::string& region, int replica, pid_t old) {
  const auto deadline = Clock::now() + kPatience;
  while (Clock::now() < deadline) {
    ASSIGN_OR_RETURN(const pid_t pid, PidOfReplica(region, replica));
    if (pid != 0 && pid != old) {
      Tell(fmt::format("The supervisor restarted the replica as process {}, with its data intact.",
                       pid));
      return {};
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return NotAsTold("the killed replica was not restarted");
}

Status Demo::KillAReplica() {
  Chapter("A replica is killed while messages flow");
  ASSIGN_OR_RETURN(const pid_t victim, PidOfReplica("sh", 2));
  Clock::duration slowest{}, accepted{};
  const auto begun = Clock::now();
  for (int i = 0; i < kFloodMessages; ++i) {
    if (i == kKillAfter) {
      if (::kill(victim, SIGKILL) != 0) return NotAsTold("replica 2 of sh could not be killed");
      Tell(fmt::format(
          "After {} messages from alice to carol, the demo runs kill -9 {} on replica 2 of sh.", i,
          victim));
    }
    RETURN_IF_ERROR(Send(alice_.user, carol_.user, fmt::format("message {}", i), &accepted));
    slowest = std::max(slowest, accepted);
  }
  const auto took = Clock::now() - begun;
  ASSIGN_OR_RETURN(const auto messages, Receive(&carol_, kFloodMessages));
  for (int i = 0; i < kFloodMessages; ++i) {
    if (messages[i].body != fmt::format("message {}", i))
      return NotAsTold(fmt::format("message {} arrived out of order", i));
  }
  Tell(fmt::format("All {} messages were accepted, one at a time, in {}. The slowest took {}.",
                   kFloodMessages, Ms(took), Ms(slowest)));
  Tell("carol received each one in hk exactly once and in order, because 2 of 3 disks are enough.");
  return AwaitReplicaBack("sh", 2, victim);
}

Status Demo::LoseAZone() {
  Chapter("A zone loses power, and users barely notice");
  ASSIGN_OR_RETURN(const router::RegionReport before, client_->ReportOf("sh"));
  const uint16_t shard = core::ShardOf(alice_.user.uin, client_->shards()).value();
  const auto leads = [&](const auto& node) {
    return std::ranges::count(node.primary_of, shard) > 0;
  };
  const auto primary = std::ranges::find_if(before.nodes, leads);
  if (primary == before.nodes.end()) return NotAsTold("alice's shard has no primary");
  const std::string zone = "sh/" + primary->zone;
  Tell(fmt::format("The node in zone {} accepts alice's messages. She keeps sending to carol.",
                   zone));
  auto outage = std::async(std::launch::async, [&] { return Run("zone kill " + zone).status(); });
  Clock::duration slowest{}, accepted{};
  int sent = 0;
  for (int after = 0; after < kKillAfter; ++sent) {
    RETURN_IF_ERROR(Send(alice_.user, carol_.user, fmt::format("note {}", sent), &accepted));
    slowest = std::max(slowest, accepted);
    after += outage.wait_for(Clock::duration(0)) == std::future_status::ready ? 1 : 0;
  }
  RETURN_IF_ERROR(outage.get());
  ASSIGN_OR_RETURN(const auto messages, Receive(&carol_, sent));
  for (int i = 0; i < sent; ++i) {
    if (messages[i].body != fmt::format("note {}", i)) {
      return NotAsTold(fmt::format("note {} arrived out of order", i));
    }
  }
  ASSIGN_OR_RETURN(const router::RegionReport after, client_->ReportOf("sh"));
  const auto successor = std::ranges::find_if(after.nodes, leads);
  if (successor == after.nodes.end() || successor->zone == primary->zone) {
    return NotAsTold("no other node was promoted to primary of alice's shard");
  }
  Tell(fmt::format("The node in zone sh/{} was promoted automatically. The longest wait was {}.",
                   successor->zone, Ms(slowest)));
  Tell(fmt::format("carol received all {} messages, each once and in order.", sent));
  return Run("zone start " + zone).status();
}

Status Demo::SendNumbered(int begin, int end) {
  Clock::duration accepted{};
  for (int i = begin; i < end; ++i) {
    RETURN_IF_ERROR(Send(alice_.user, carol_.user, fmt::format("letter {}", i), &accepted));
  }
  return {};
}

Status Demo::LoseARegion() {
  Chapter("A whole region is lost, and its users fail over to another region");
  RETURN_IF_ERROR(SendNumbered(0, kLostAfter));
  Tell(fmt::format("alice, whose home is sh, has sent {} letters to carol. Now sh loses power.",
                   kLostAfter));
  RETURN_IF_ERROR(Run("region kill sh").status());
  RETURN_IF_ERROR(SendAndReceive(carol_, &dave_, "have you heard from sh?"));
  Tell(
      "hk and ca keep working without sh. It will not be back soon, so an operator fails it over:");
  const auto begun = Clock::now();
  RETURN_IF_ERROR(
      Run("region failover apply sh --to hk --confirm=sh --max-missing 1000000").status());
  RETURN_IF_ERROR(SendNumbered(kLostAfter, kMessagesOfTheLost));
  Tell(fmt::format(
      "alice's client found her new home, hk, and sent {} more letters within {} of the command.",
      kMessagesOfTheLost - kLostAfter, Ms(Clock::now() - begun)));
  return {};
}

Status Demo::GetItBack() {
  Chapter("The region returns: its unreplicated writes are reconciled, and its users move back");
  for (const char* command : {"region rejoin sh", "region failback sh"}) {
    ASSIGN_OR_RETURN(const std::string said, Run(command));
    Tell(said);
  }
  RETURN_IF_ERROR(Connect());
  ASSIGN_OR_RETURN(const auto alice, client_->Show(alice_.user.uin));
  if (!alice || alice->home_region != "sh") return NotAsTold("alice's home is not sh");
  ASSIGN_OR_RETURN(const auto messages, Receive(&carol_, kMessagesOfTheLost));
  std::map<std::string, int> seen;
  for (const auto& message : messages) ++seen[message.body];
  for (int i = 0; i < kMessagesOfTheLost; ++i) {
    if (seen[fmt::format("letter {}", i)] != 1) {
      return NotAsTold(
          fmt::format("carol received letter {} {} times", i, seen[fmt::format("letter {}", i)]));
    }
  }
  Tell(fmt::format("carol received all {} letters exactly once, whichever region accepted them.",
                   kMessagesOfTheLost));
  return {};
}

Status Demo::AllTheSame() {
  Chapter("Do all regions hold the same data?");
  VerifyOptions options;
  options.timeout = kPatience;
  ASSIGN_OR_RETURN(const ClusterConfig config, core::LoadClusterConfig(cluster_->config().file));
  ASSIGN_OR_RETURN(const VerifyReport report, Verify(*client_, config, options));
  if (!report.differences.empty())
    return NotAsTold(fmt::format("{} tables differ", report.differences.size()));
  if (report.rows == 0) return NotAsTold("the regions hold no rows");
  Tell(fmt::format(
      "Yes. All regions have applied {} entries, and the digests of all {} tables match in sh, hk",
      FormatCount(report.entries), report.tables));
  Tell(fmt::format("and ca ({} rows each). `homeport verify` runs this check on any cluster.",
                   FormatCount(report.rows)));
  return {};
}

int PlayDemo(const Globals& globals) {
  Demo demo(globals.format);
  const Status status = demo.Play();
  return status.ok() ? kExitOk : PrintError("demo", status);
}

}  // namespace

void AddDemo(CommandLine& line) {
  line.Add(&line.app, "demo", "Run a narrated demonstration on a temporary cluster",
           [&globals = line.globals] { return PlayDemo(globals); })
      ->example("homeport demo");
}

}  // namespace homeport::cli
