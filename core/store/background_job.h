// BackgroundJob: a thread that does one job at a time for another one.
//
// Used by one thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "core/status.h"

namespace homeport::core {

class BackgroundJob {
 public:
  BackgroundJob();
  ~BackgroundJob();  // waits for the job under way
  BackgroundJob(const BackgroundJob&) = delete;
  BackgroundJob& operator=(const BackgroundJob&) = delete;

  // REQUIRES: the one before was waited for.
  void Start(std::function<Status()> job);
  // How the last job ended.
  Status Wait();

 private:
  void Loop();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::function<Status()> job_;  // empty: none is under way
  Status ended_;
  bool stop_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace homeport::core
