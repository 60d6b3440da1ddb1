// How homeportd responds to signals, and how it makes sure that every exit is in its log.
#pragma once

#include <atomic>
#include <csignal>
#include <string>
#include <thread>

namespace homeport::cli {

// Handles signals on a thread of its own. SIGTERM, SIGINT and SIGQUIT ask the process to stop.
// SIGHUP, SIGUSR1 and SIGUSR2, which log rotation sends, reopen the log file. The TLS files are
// read again on SIGHUP, and twice a second.
//
// Create it before any other thread, because they must inherit the blocked signals.
class DaemonSignals {
 public:
  DaemonSignals();
  ~DaemonSignals();
  DaemonSignals(const DaemonSignals&) = delete;
  DaemonSignals& operator=(const DaemonSignals&) = delete;

  const std::atomic<bool>& stop() const { return stop_; }
  // Sets stop() without ending the process. Thread safe.
  void Interrupt() { stop_ = true; }
  // Clears stop() and returns true, unless a signal has asked the process to end.
  bool Resume();

 private:
  void Run();

  sigset_t handled_{};
  std::atomic<bool> stop_{false};
  std::atomic<bool> is_signalled_{false};
  std::atomic<bool> is_done_{false};
  std::thread thread_;
};

// From now on a failed CHECK, an uncaught exception or a fatal signal logs the event `ended` before
// the process dies. `log_file` and `role` are those of core::StartLog.
void LogCrashes(const std::string& log_file, const std::string& role);

}  // namespace homeport::cli
