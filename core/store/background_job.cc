#include "core/store/background_job.h"

#include <utility>

#include "core/check.h"

namespace homeport::core {

BackgroundJob::BackgroundJob() : thread_([this] { Loop(); }) {}

BackgroundJob::~BackgroundJob() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void BackgroundJob::Start(std::function<Status()> job) {
  {
    std::lock_guard lock(mutex_);
    CHECK(!job_, "one job at a time");
    job_ = std::move(job);
  }
  changed_.notify_all();
}

Status BackgroundJob::Wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !job_; });
  return ended_;
}

void BackgroundJob::Loop() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stop_ || job_; });
    if (!job_) return;
    lock.unlock();
    Status ended = job_();  // nobody else touches it now
    lock.lock();
    ended_ = std::move(ended);
    job_ = nullptr;
    changed_.notify_all();
  }
}

}  // namespace homeport::core
