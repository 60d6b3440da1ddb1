#include "router/front/account_maker.h"

#include <algorithm>
#include <utility>

#include "core/io/clock.h"

namespace homeport::router {

namespace {

// How late a request may be heard of while others are under way.
constexpr core::Duration kTurn = std::chrono::milliseconds(5);
// An idle client, too, must hear of connections that come and go.
constexpr core::Duration kIdleTurn = std::chrono::seconds(1);
// Whoever ends the maker waits for as much.
constexpr core::Duration kConnectTurn = std::chrono::seconds(1);

}  // namespace

AccountMaker::~AccountMaker() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void AccountMaker::Make(NewAccount account, Made made) {
  {
    std::lock_guard lock(mutex_);
    asked_.push_back({std::move(account), std::move(made)});
  }
  changed_.notify_one();
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

std::vector<AccountMaker::Asked> AccountMaker::TakeAsked(bool is_idle) {
  std::unique_lock lock(mutex_);
  if (is_idle) changed_.wait_for(lock, kIdleTurn, [this] { return stop_ || !asked_.empty(); });
  return std::exchange(asked_, {});
}

bool AccountMaker::IsStopped() {
  std::lock_guard lock(mutex_);
  return stop_;
}

Result<std::unique_ptr<Client>> AccountMaker::Connect() {
  ClientOptions options = options_;
  options.connect_timeout = std::min(kConnectTurn, options_.timeout);
  const core::Instant end = core::SteadyNow() + options_.timeout;
  while (true) {
    auto connected = Client::Connect(options);
    const bool is_silent = connected.status().code() == core::Code::kUnavailable;
    if (!is_silent || IsStopped() || core::SteadyNow() >= end) return connected;
  }
}

void AccountMaker::Run() {
  std::unique_ptr<Client> client;
  while (true) {
    std::vector<Asked> asked = TakeAsked(client == nullptr || client->in_flight() == 0);
    if (IsStopped()) return;
    if (client == nullptr && !asked.empty()) {
      auto connected = Connect();
      if (IsStopped()) return;
      if (!connected.ok()) {
        for (const Asked& one : asked) one.made(connected.status());
        continue;
      }
      client = std::move(connected).value();
    }
    for (Asked& one : asked) client->CreateAsync(one.account, std::move(one.made));
    if (client != nullptr) client->Poll(client->in_flight() > 0 ? kTurn : core::Duration(0));
  }
}

}  // namespace homeport::router
