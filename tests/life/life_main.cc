// homeport-life: many users write to one another, at a rate, while somebody moves them, kills
// regions and brings them back. When its standard input ends it stops, reads every inbox, and says
// whether all that was acknowledged is there, once. Exit code 0: it is. tests/e2e/life_test.py.
#include <fmt/format.h>

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <vector>

#include "core/config/config.h"
#include "core/flags/flags.h"
#include "core/io/clock.h"
#include "core/json.h"
#include "router/client/client.h"
#include "tests/life/crowd.h"
#include "tests/life/ledger.h"

namespace homeport::life {
namespace {

using core::Instant;
using core::Result;
using core::Status;
using core::SteadyNow;
using core::Uin;
using router::Client;

constexpr std::chrono::milliseconds kTurn{5};
constexpr std::chrono::seconds kDeliveryMax{30};

struct Options {
  std::string config;
  size_t users = 1000;
  double rate = 500;
  uint64_t seed = 1;
};

// Talk: each user sends one message after the other, whoever's turn it is.
class Talk {
 public:
  Talk(Client& client, const std::vector<Uin>& users, const Options& options, Ledger* ledger)
      : client_(client),
        users_(users),
        rate_(options.rate),
        ledger_(*ledger),
        random_(options.seed),
        speakers_(users.size()) {}

  // Until `stop` says so, and then until all is answered.
  template <class Stop>
  void Run(const Stop& stop) {
    const Instant begun = SteadyNow();
    uint64_t sent = 0;
    while (!stop()) {
      const std::chrono::duration<double> since = SteadyNow() - begun;
      for (const auto due = static_cast<uint64_t>(since.count() * rate_); sent < due; ++sent) {
        SendOne();
      }
      client_.Poll(kTurn);
    }
    seconds_ = std::chrono::duration<double>(SteadyNow() - begun).count();
    while (client_.in_flight() > 0) client_.Poll(kTurn);
  }
  double seconds() const { return seconds_; }
  uint64_t failed() const { return failed_; }
  const std::string& why() const { return why_; }  // the first of them failed
  double longest_s() const { return longest_s_; }

 private:
  struct Speaker {
    uint32_t number = 0;
    bool waits = false;
  };
  void SendOne() {
    const auto from = static_cast<uint32_t>(random_() % users_.size());
    Speaker& speaker = speakers_[from];
    if (speaker.waits) return;  // its home may be down: nobody speaks for it
    const Written message{from, static_cast<uint32_t>(random_() % users_.size()), ++speaker.number};
    speaker.waits = true;
    ledger_.Sent(message);
    const Instant begun = SteadyNow();
    client_.SendAsync(users_[from], core::ClientMessageId(message.number), users_[message.to],
                      false, BodyOf(message),
                      [this, message, begun](const Result<core::MessageId>& answer) {
                        speakers_[message.from].waits = false;
                        const std::chrono::duration<double> took = SteadyNow() - begun;
                        longest_s_ = std::max(longest_s_, took.count());
                        if (answer.ok()) {
                          ledger_.Acknowledged(message);
                        } else {
                          ++failed_;
                          if (why_.empty()) why_ = answer.status().ToString();
                        }
                      });
  }

  Client& client_;
  const std::vector<Uin>& users_;
  const double rate_;
  Ledger& ledger_;
  std::mt19937_64 random_;
  std::vector<Speaker> speakers_;
  double seconds_ = 0;
  double longest_s_ = 0;
  uint64_t failed_ = 0;
  std::string why_;
};

bool StandardInputEnded() {
  pollfd in{STDIN_FILENO, POLLIN, 0};
  char byte = 0;
  return ::poll(&in, 1, 0) > 0 && ::read(STDIN_FILENO, &byte, 1) <= 0;
}

Result<std::vector<std::string>> InboxOf(Client& client, Uin user) {
  std::vector<std::string> bodies;
  std::string snapshot;
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(const auto page, client.Sync(user, snapshot, {}, core::Duration(0)));
    for (const auto& message : page.messages) bodies.push_back(message.body);
    snapshot = page.snapshot;
    more = page.more;
  }
  return bodies;
}

Result<Balance> Live(const Options& options) {
  ASSIGN_OR_RETURN(const core::ClusterConfig config, core::LoadClusterConfig(options.config));
  std::vector<Uin> users(options.users);
  const Status created = InParallel(config, users.size(), [&](Client& client, size_t i) -> Status {
    const std::string& home = config.regions[i % config.regions.size()].name;
    ASSIGN_OR_RETURN(const auto user,
                     client.Create(core::AccountKind::kUser, fmt::format("life-{}", i), home));
    users[i] = user.uin;
    return {};
  });
  RETURN_IF_ERROR(created);
  fmt::print("{}\n", core::Json{{"users", users.size()}}.dump());
  std::fflush(stdout);

  Ledger ledger;
  ASSIGN_OR_RETURN(const auto client, Connect(config));
  Talk talk(*client, users, options, &ledger);
  talk.Run(StandardInputEnded);
  // Regions may have come back since.
  ASSIGN_OR_RETURN(const core::ClusterConfig now, core::LoadClusterConfig(options.config));
  // The last messages were acknowledged by their senders' homes and may still be on their way.
  const Instant deadline = SteadyNow() + kDeliveryMax;
  Balance balance;
  do {
    std::vector<std::vector<std::string>> inboxes(users.size());
    RETURN_IF_ERROR(InParallel(now, users.size(), [&](Client& reader, size_t i) -> Status {
      ASSIGN_OR_RETURN(inboxes[i], InboxOf(reader, users[i]));
      return {};
    }));
    Ledger trial = ledger;
    for (uint32_t i = 0; i < inboxes.size(); ++i) trial.Received(i, inboxes[i]);
    balance = trial.Close();
  } while (balance.missing > 0 && balance.twice + balance.strange == 0 && SteadyNow() < deadline);
  core::Json json = {{"acknowledged", balance.acknowledged},
                     {"failed", talk.failed()},
                     {"why", talk.why()},
                     {"missing", balance.missing},
                     {"twice", balance.twice},
                     {"strange", balance.strange},
                     {"first", balance.first},
                     {"seconds", talk.seconds()},
                     {"longest_wait_s", talk.longest_s()}};
  fmt::print("{}\n", json.dump());
  return balance;
}

}  // namespace
}  // namespace homeport::life

int main(int argc, char** argv) {
  homeport::life::Options options;
  homeport::flags::App app(
      "homeport-life: users who write to one another until standard input ends.");
  app.add_option("--config", options.config, "The cluster's configuration")->required();
  app.add_option("--users", options.users)
      ->capture_default_str()
      ->check(homeport::flags::PositiveNumber());
  app.add_option("--rate", options.rate, "Messages a second")->capture_default_str();
  app.add_option("--seed", options.seed)->capture_default_str();
  if (const auto exit_code = app.Parse(argc, argv)) return *exit_code;
  const auto balance = homeport::life::Live(options);
  if (balance.ok()) return balance->good() ? 0 : 1;
  fmt::print(stderr, "homeport-life: {}\n", balance.status().ToString());
  return 2;
}
