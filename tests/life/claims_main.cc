// homeport-claims: clients of all regions claim the same unique names at once, whatever becomes of
// the regions meanwhile. At the end each name has one owner, and all others were told whose it is.
// With --forgets a region may die with claims that only it had: then a name may be won twice, and
// after that region's return the winner who does not have it must have been told so.
// Exit code 0: so it is. tests/e2e/names_failover_test.py.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <numeric>
#include <random>
#include <vector>

#include "core/flags/flags.h"
#include "core/io/clock.h"
#include "core/json.h"
#include "tests/life/crowd.h"

namespace homeport::life {
namespace {

using core::Code;
using core::Result;
using core::Status;
using core::Uin;
using router::Client;

constexpr size_t kInFlight = 32;  // claims of one client
constexpr std::chrono::milliseconds kTurn{5};

struct Options {
  std::string config;
  size_t names = 10'000;
  uint64_t seed = 1;
  bool forgets = false;
};

std::string NameOf(size_t n) {
  return fmt::format("harbour-{}", n);
}

void Print(const core::Json& line) {
  fmt::print("{}\n", line.dump());
  std::fflush(stdout);
}

// One client's claims. Each of its users claims as many names as one may have.
class Claimer {
 public:
  Claimer(std::unique_ptr<Client> client, std::string region, size_t number, const Options& options)
      : client_(std::move(client)),
        region_(std::move(region)),
        number_(number),
        told_(options.names),
        order_(options.names) {
    std::iota(order_.begin(), order_.end(), size_t{0});
    std::shuffle(order_.begin(), order_.end(), std::mt19937_64(options.seed + number));
  }

  Status CreateUsers() {
    const size_t count = (order_.size() + core::kHandlesMax - 1) / core::kHandlesMax;
    for (size_t i = 0; i < count; ++i) {
      ASSIGN_OR_RETURN(const auto user,
                       client_->Create(core::AccountKind::kUser,
                                       fmt::format("claimer-{}-{}", number_, i), region_));
      users_.push_back(user.uin);
    }
    return {};
  }

  // Until each name is its own, or it was told who has it. `done` counts what all have done.
  Status Run(std::atomic<size_t>* done) {
    while (!order_.empty() || client_->in_flight() > 0) {
      while (!order_.empty() && client_->in_flight() < kInFlight) {
        Claim(order_.back(), done);
        order_.pop_back();
      }
      client_->Poll(kTurn);
      RETURN_IF_ERROR(failed_);
    }
    return {};
  }

  // What its users have in the end, as their homes say.
  Status ReadNames(Client& client) {
    for (const Uin user : users_) {
      ASSIGN_OR_RETURN(owned_.emplace_back(), client.HandlesOf(user, true));
    }
    return {};
  }
  // The name among those of its user, lost ones included; nullptr: it is not. After ReadNames.
  const core::OwnedHandle* Listed(size_t name) const {
    return owned_[name / core::kHandlesMax].Find(NameOf(name));
  }

  bool HasWon(size_t name) const { return OwnerOf(name) == UserFor(name); }
  // Who has the name, as it was told.
  Uin OwnerOf(size_t name) const { return told_[name]; }
  Uin UserFor(size_t name) const { return users_[name / core::kHandlesMax]; }

 private:
  void Claim(size_t name, std::atomic<size_t>* done) {
    client_->ClaimHandleAsync(UserFor(name), NameOf(name), [=, this](const Result<bool>& claimed) {
      const Code code = claimed.status().code();
      if (!claimed.ok() && (code == Code::kUnavailable || code == Code::kNoQuorum)) {
        order_.insert(order_.begin(), name);  // another one was claiming it all the time
        return;
      }
      if (!claimed.ok() && code != Code::kTaken) {
        failed_ = claimed.status();
        return;
      }
      told_[name] = claimed.ok() ? UserFor(name) : Uin(claimed.status().detail());
      if (++*done == told_.size()) Print({{"done", told_.size()}});
    });
  }

  const std::unique_ptr<Client> client_;
  const std::string region_;
  const size_t number_;
  std::vector<Uin> users_;
  std::vector<core::OwnedHandles> owned_;  // of each of them
  std::vector<Uin> told_;
  std::vector<size_t> order_;  // the last one comes next
  Status failed_;
};

using Claimers = std::vector<std::unique_ptr<Claimer>>;

// What is wrong with one name; empty: nothing.
Result<std::string> WrongWith(Client& client, size_t name, const Claimers& claimers, bool forgets) {
  ASSIGN_OR_RETURN(const auto handle, client.FindHandle(NameOf(name), true));
  if (!handle.has_value() || handle->state != core::HandleState::kOwned)
    return std::string("has no owner");
  const Uin owner = handle->owner;
  std::vector<Uin> may_be_told = {owner};
  bool has_owner_won = false;
  for (const auto& claimer : claimers) {
    const Uin user = claimer->UserFor(name);
    const core::OwnedHandle* listed = claimer->Listed(name);
    const bool has = listed != nullptr && listed->lost_to == Uin();
    if (has != (user == owner)) {
      return fmt::format("belongs to {}, and {} {} it", owner.value(), user.value(),
                         has ? "has" : "lacks");
    }
    has_owner_won |= has && claimer->HasWon(name);
    const bool knows_of_loss = listed != nullptr && listed->lost_to == owner;
    if (forgets && knows_of_loss) may_be_told.push_back(user);
  }
  if (!has_owner_won) return fmt::format("belongs to {}, who was not told so", owner.value());
  for (const auto& claimer : claimers) {
    const Uin told = claimer->OwnerOf(name);
    if (std::ranges::count(may_be_told, told) > 0) continue;
    return fmt::format("belongs to {}, and {} was told {}", owner.value(),
                       claimer->UserFor(name).value(), told.value());
  }
  return std::string();
}

// Waits for a line on stdin. The cluster as it is then, without former lives.
Result<core::ClusterConfig> AwaitReturn(const core::ClusterConfig& before) {
  Print({{"waits", true}});
  if (std::getchar() == EOF) return Status::Unavailable("nobody said that the region is back");
  ASSIGN_OR_RETURN(core::ClusterConfig config, core::LoadClusterConfig(before.file));
  std::erase_if(config.regions,
                [&](const auto& one) { return before.FindRegion(one.name) == nullptr; });
  return config;
}

// How many names are not as they should be.
Result<size_t> Race(const Options& options) {
  ASSIGN_OR_RETURN(core::ClusterConfig config, core::LoadClusterConfig(options.config));
  Claimers claimers(kCrowd);
  RETURN_IF_ERROR(InCrowd([&](size_t t) -> Status {
    const std::string& region = RegionOf(config, t);
    ASSIGN_OR_RETURN(auto client, Connect(config, region));
    claimers[t] = std::make_unique<Claimer>(std::move(client), region, t, options);
    return claimers[t]->CreateUsers();
  }));
  std::atomic<size_t> done = 0;
  RETURN_IF_ERROR(InCrowd([&](size_t t) { return claimers[t]->Run(&done); }));
  if (options.forgets) {
    ASSIGN_OR_RETURN(config, AwaitReturn(config));
  }

  RETURN_IF_ERROR(InParallel(
      config, kCrowd, [&](Client& client, size_t t) { return claimers[t]->ReadNames(client); }));
  std::vector<std::string> wrong(options.names);
  RETURN_IF_ERROR(InParallel(config, options.names, [&](Client& client, size_t name) -> Status {
    ASSIGN_OR_RETURN(wrong[name], WrongWith(client, name, claimers, options.forgets));
    return {};
  }));
  size_t count = 0;
  size_t won_twice = 0;
  std::string first;
  for (size_t name = 0; name < wrong.size(); ++name) {
    won_twice += std::ranges::count_if(claimers, [&](auto& one) { return one->HasWon(name); }) > 1;
    if (wrong[name].empty()) continue;
    if (count++ == 0) first = NameOf(name) + " " + wrong[name];
  }
  Print({{"names", options.names}, {"won_twice", won_twice}, {"wrong", count}, {"first", first}});
  return count;
}

}  // namespace
}  // namespace homeport::life

int main(int argc, char** argv) {
  homeport::life::Options options;
  homeport::flags::App app("homeport-claims: clients of all regions claim the same names.");
  app.add_option("--config", options.config, "The cluster's configuration")->required();
  app.add_option("--names", options.names)
      ->capture_default_str()
      ->check(homeport::flags::PositiveNumber());
  app.add_option("--seed", options.seed)->capture_default_str();
  app.add_flag("--forgets", options.forgets,
               "A takeover may forget claims: check after a line on stdin, when all is back");
  if (const auto exit_code = app.Parse(argc, argv)) return *exit_code;
  const auto wrong = homeport::life::Race(options);
  if (wrong.ok()) return *wrong == 0 ? 0 : 1;
  fmt::print(stderr, "homeport-claims: {}\n", wrong.status().ToString());
  return 2;
}
