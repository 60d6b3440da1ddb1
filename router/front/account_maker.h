// AccountMaker: makes accounts for a front, through the client library and on a thread of its own:
// each takes several requests, at up to three regions. Connects when it is asked first.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "router/client/client.h"

namespace homeport::router {

class AccountMaker {
 public:
  // Called once, on the maker's thread, or not at all when the maker ends before.
  using Made = std::function<void(const Result<AccountView>&)>;

  explicit AccountMaker(ClientOptions options) : options_(std::move(options)) {}
  ~AccountMaker();

  // By one thread.
  void Make(NewAccount account, Made made);

 private:
  struct Asked {
    NewAccount account;
    Made made;
  };
  void Run();
  bool IsStopped();
  // Within the time-out of a call; kUnavailable, too, when the maker ends.
  Result<std::unique_ptr<Client>> Connect();
  // What was asked since; when nothing is under way it waits for that, a while.
  std::vector<Asked> TakeAsked(bool is_idle);

  const ClientOptions options_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Asked> asked_;
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace homeport::router
