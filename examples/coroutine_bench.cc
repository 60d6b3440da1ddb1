// Compares the rate of sends by coroutines with that by callbacks, with 10,000 in flight on one
// thread. The rounds take turns, and the result is the median of their ratios.
//
//   coroutine_bench GATEWAY [ROUNDS [MESSAGES_PER_CALLER]]
#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include "core/io/clock.h"
#include "router/client/asio_client.h"

namespace homeport::router {
namespace {

constexpr size_t kCallers = 10'000;
constexpr size_t kUsers = 256;

class SendBench {
 public:
  SendBench(std::unique_ptr<Client> client, int messages)
      : plain_(*client), client_(io_.get_executor(), std::move(client)), messages_(messages) {}

  Status CreateUsers() {
    while (users_.size() < kUsers) {
      const std::string name = fmt::format("bench-{}", plain_.NewClientMessageId().value());
      ASSIGN_OR_RETURN(const AccountView user, plain_.Create(core::AccountKind::kUser, name,
                                                             plain_.regions().front().region));
      users_.push_back(user.uin);
    }
    return {};
  }

  Result<double> Rate(bool uses_coroutines) {
    sent_ = 0;
    const core::Instant begun = core::SteadyNow();
    if (uses_coroutines) {
      for (size_t caller = 0; caller < kCallers; ++caller) {
        boost::asio::co_spawn(io_, SendInLoop(caller), boost::asio::detached);
      }
      io_.restart();
      io_.run();
    } else {
      for (size_t caller = 0; caller < kCallers; ++caller) SendInChain(caller, messages_);
      while (plain_.in_flight() > 0) plain_.Poll(std::chrono::seconds(1));
    }
    if (sent_ != kCallers * messages_) return Status::Unavailable("not every message was sent");
    return static_cast<double>(sent_) /
           std::chrono::duration<double>(core::SteadyNow() - begun).count();
  }

 private:
  Uin User(size_t number) const { return users_[number % kUsers]; }

  boost::asio::awaitable<void> SendInLoop(size_t caller) {
    for (int i = 0; i < messages_; ++i) {
      const auto id = co_await client_.Send(User(caller), client_.NewClientMessageId(),
                                            User(caller + 1), false, body_);
      sent_ += id.ok();
    }
  }

  void SendInChain(size_t caller, int left) {
    if (left == 0) return;
    plain_.SendAsync(User(caller), plain_.NewClientMessageId(), User(caller + 1), false, body_,
                     [this, caller, left](const Result<MessageId>& id) {
                       sent_ += id.ok();
                       SendInChain(caller, left - 1);
                     });
  }

  boost::asio::io_context io_{1};
  Client& plain_;
  AsioClient client_;
  const int messages_;
  const std::string body_ = std::string(100, 'x');
  std::vector<Uin> users_;
  size_t sent_ = 0;
};

Status Compare(const std::string& gateway, int rounds, int messages) {
  ClientOptions options;
  options.gateways = {{"", {}, gateway}};
  options.timeout = std::chrono::minutes(2);
  ASSIGN_OR_RETURN(auto client, Client::Connect(options));
  SendBench bench(std::move(client), messages);
  RETURN_IF_ERROR(bench.CreateUsers());
  std::vector<double> ratios;
  for (int round = 0; round < rounds; ++round) {
    const bool coroutines_first = round % 2 == 0;
    ASSIGN_OR_RETURN(const double first, bench.Rate(coroutines_first));
    ASSIGN_OR_RETURN(const double second, bench.Rate(!coroutines_first));
    ratios.push_back(coroutines_first ? first / second : second / first);
  }
  std::ranges::sort(ratios);
  fmt::print("coroutines / callbacks: {:.2f} (from {:.2f} to {:.2f})\n", ratios[ratios.size() / 2],
             ratios.front(), ratios.back());
  return {};
}

}  // namespace
}  // namespace homeport::router

int main(int argc, char** argv) {
  const int rounds = argc > 2 ? std::atoi(argv[2]) : 7;
  const int messages = argc > 3 ? std::atoi(argv[3]) : 20;
  if (argc < 2 || rounds < 1 || messages < 1) {
    fmt::print(stderr, "usage: coroutine_bench GATEWAY [ROUNDS [MESSAGES_PER_CALLER]]\n");
    return 2;
  }
  const homeport::core::Status done = homeport::router::Compare(argv[1], rounds, messages);
  if (!done.ok()) fmt::print(stderr, "{}\n", done.ToString());
  return done.ok() ? 0 : 1;
}
