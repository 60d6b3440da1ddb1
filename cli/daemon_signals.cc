#include "cli/daemon_signals.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <exception>

#include "core/check.h"
#include "core/io/log.h"
#include "core/tls/tls.h"

namespace homeport::cli {
namespace {

// A signal handler can take no lock and allocate nothing, so it writes its log line by hand.
struct CrashLog {
  std::string file;
  std::string role;
};
const CrashLog* crash_log = nullptr;

void OnFatalSignal(int signal) {
  namespace chrono = std::chrono;
  const auto now = chrono::floor<chrono::seconds>(chrono::system_clock::now());
  const auto day = chrono::floor<chrono::days>(now);
  const chrono::year_month_day date(day);
  const chrono::hh_mm_ss time(now - day);
  std::array<char, 256> line{};
  const auto end = fmt::format_to_n(
      line.data(), line.size(),
      "ts={}-{:02}-{:02}T{:02}:{:02}:{:02}.000Z level=error role={} event=ended why=\"signal {} "
      "(SIG{})\"\n",
      static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
      static_cast<unsigned>(date.day()), time.hours().count(), time.minutes().count(),
      time.seconds().count(), crash_log->role, signal, ::sigabbrev_np(signal));
  const int file = ::open(crash_log->file.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  [[maybe_unused]] const ssize_t written = ::write(file >= 0 ? file : STDERR_FILENO, line.data(),
                                                   static_cast<size_t>(end.out - line.data()));
  ::raise(signal);  // The default action is back, and ends the process when this returns.
}

[[noreturn]] void OnTerminate() {
  std::string why = "std::terminate was called";
  try {
    if (const std::exception_ptr thrown = std::current_exception()) std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    why = fmt::format("uncaught exception: {}", error.what());
  } catch (...) {
    why = "uncaught exception of an unknown type";
  }
  core::LogError("ended", {{"why", why}});
  std::abort();
}

}  // namespace

DaemonSignals::DaemonSignals() {
  // The calls that raise these also return an error, which their callers handle.
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGXFSZ, SIG_IGN);
  sigemptyset(&handled_);
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2}) {
    sigaddset(&handled_, signal);
  }
  ::pthread_sigmask(SIG_BLOCK, &handled_, nullptr);
  thread_ = std::thread([this] { Run(); });
}

DaemonSignals::~DaemonSignals() {
  is_done_ = true;
  ::pthread_kill(thread_.native_handle(), SIGUSR2);
  thread_.join();
}

bool DaemonSignals::Resume() {
  stop_ = false;
  if (!is_signalled_) return true;
  stop_ = true;
  return false;
}

void DaemonSignals::Run() {
  const timespec look_at_files_every = {0, 500'000'000};
  while (true) {
    const int signal = ::sigtimedwait(&handled_, nullptr, &look_at_files_every);
    if (is_done_) return;
    if (signal < 0 || signal == SIGHUP) core::Tls::ReloadAll();
    if (signal < 0) continue;
    if (signal == SIGHUP || signal == SIGUSR1 || signal == SIGUSR2) {
      core::ReopenLog();
      core::LogInfo("log_reopened", {{"signal", ::strsignal(signal)}});
      continue;
    }
    core::LogInfo("stopping", {{"signal", ::strsignal(signal)}});
    is_signalled_ = true;
    stop_ = true;
    stop_.notify_all();
  }
}

void LogCrashes(const std::string& log_file, const std::string& role) {
  crash_log = new CrashLog{log_file, role};  // Never freed: a thread may crash during exit.
  core::SetCheckHandler([](const std::string& what) {
    core::LogError("ended", {{"why", "CHECK failed: " + what}});
  });
  std::set_terminate(OnTerminate);
  for (const int signal : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGSYS, SIGXCPU, SIGALRM}) {
    struct sigaction action = {};
    // A sanitizer's own handler says more than ours.
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = OnFatalSignal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    ::sigaction(signal, &action, nullptr);
  }
}

}  // namespace homeport::cli
