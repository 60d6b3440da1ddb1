#include "cli/hosts/subprocess.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include "cli/common/verbs.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kCheckChildEvery{5};
constexpr int kSignalExitBase = 128;

// A file in memory. Unlike a pipe, it never blocks its writer.
class MemoryFile {
 public:
  explicit MemoryFile(std::string_view content = {}) : fd_(::memfd_create("io", MFD_CLOEXEC)) {
    is_ok_ = fd_ >= 0 && ::pwrite(fd_, content.data(), content.size(), 0) == std::ssize(content);
  }
  ~MemoryFile() { ::close(fd_); }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  bool ok() const { return is_ok_; }
  int fd() const { return fd_; }
  std::string Read() const {
    std::string bytes(static_cast<size_t>(std::max<off_t>(0, ::lseek(fd_, 0, SEEK_END))), '\0');
    const ssize_t read = ::pread(fd_, bytes.data(), bytes.size(), 0);
    bytes.resize(static_cast<size_t>(std::max<ssize_t>(0, read)));
    return bytes;
  }

 private:
  const int fd_;
  bool is_ok_ = false;
};

std::vector<char*> PointersTo(std::vector<std::string>* strings) {
  std::vector<char*> pointers;
  for (std::string& one : *strings) pointers.push_back(one.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> EnvironmentOf(const ProgramCall& call) {
  std::vector<std::string> all;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (!call.environment.contains(text.substr(0, text.find('=')))) all.push_back(text);
  }
  for (const auto& [name, value] : call.environment) {
    all.push_back(fmt::format("{}={}", name, value));
  }
  return all;
}

Status CannotRun(const ProgramCall& call, int error) {
  return Status::Io(fmt::format("cannot run {}: {}", call.arguments[0], std::strerror(error)));
}

Result<pid_t> Spawn(const ProgramCall& call, const std::array<int, 3>& streams) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (int target = 0; target < 3; ++target) {
    posix_spawn_file_actions_adddup2(&actions, streams.at(target), target);
  }
  posix_spawn_file_actions_addclosefrom_np(&actions, 3);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigaddset(&signals, SIGPIPE);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  std::vector<std::string> arguments = call.arguments;
  std::vector<std::string> environment = EnvironmentOf(call);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, arguments[0].c_str(), &actions, &attributes,
                                   PointersTo(&arguments).data(), PointersTo(&environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return CannotRun(call, error);
  return pid;
}

}  // namespace

Result<ProgramOutcome> RunProgram(const ProgramCall& call) {
  const MemoryFile in(call.input);
  const MemoryFile out;
  const MemoryFile err;
  if (!in.ok() || !out.ok() || !err.ok()) return CannotRun(call, errno);
  ASSIGN_OR_RETURN(const pid_t pid, Spawn(call, {in.fd(), call.captures ? out.fd() : STDERR_FILENO,
                                                 call.captures ? err.fd() : STDERR_FILENO}));
  const core::Instant end = core::SteadyNow() + call.timeout;
  int status = 0;
  for (pid_t ended = 0; (ended = ::waitpid(pid, &status, WNOHANG)) != pid;) {
    if (ended < 0 && errno != EINTR) return CannotRun(call, errno);
    if (core::SteadyNow() > end) {
      ::kill(pid, SIGKILL);
      ::waitpid(pid, nullptr, 0);
      return Status::Unavailable(fmt::format("it did not end within {} s", call.timeout.count()));
    }
    std::this_thread::sleep_for(kCheckChildEvery);
  }
  return ProgramOutcome{
      WIFEXITED(status) ? WEXITSTATUS(status) : kSignalExitBase + WTERMSIG(status), out.Read(),
      err.Read()};
}

Status RunToSuccess(const std::string& what, const ProgramCall& call) {
  const Result<ProgramOutcome> outcome = RunProgram(call);
  if (!outcome.ok()) return {outcome.status().code(), what + ": " + outcome.status().message()};
  if (outcome->exit_code == 0) return {};
  return Status::Unavailable(fmt::format("{} ended with exit code {}{}{}", what, outcome->exit_code,
                                         outcome->err.empty() ? "" : ": ", outcome->err));
}

Result<pid_t> StartProgram(const ProgramCall& call) {
  return Spawn(call, {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO});
}

Status ReplaceProcess(const ProgramCall& call) {
  std::vector<std::string> arguments = call.arguments;
  std::vector<std::string> environment = EnvironmentOf(call);
  ::execvpe(arguments[0].c_str(), PointersTo(&arguments).data(), PointersTo(&environment).data());
  return CannotRun(call, errno);
}

ProgramCall HookCall(const std::string& command, std::map<std::string, std::string> environment) {
  return {{"/bin/sh", "-c", command}, std::move(environment)};
}

Status ErrorOfCommand(int exit_code, const std::string& messages) {
  const std::string text = messages.substr(0, messages.find_last_not_of('\n') + 1);
  for (uint16_t number = 1; const auto code = core::CodeFromNumber(number); ++number) {
    if (core::ExitCode(*code) == exit_code) return {*code, text};
  }
  return exit_code == kExitUsage ? Status::BadRequest(text) : Status::Unavailable(text);
}

ProgramCall OwnCall(const Globals& globals, const std::vector<std::string>& arguments) {
  ProgramCall call{{kOwnProgram}};
  for (const auto& [flag, value] :
       {std::pair{"--data", &globals.data}, std::pair{"--config", &globals.config},
        std::pair{"--cert", &globals.cert}, std::pair{"--cert-key", &globals.key},
        std::pair{"--token-file", &globals.token_file}}) {
    if (!value->empty()) call.arguments.push_back(fmt::format("{}={}", flag, *value));
  }
  if (globals.format == Format::kJson) call.arguments.emplace_back("--output=json");
  call.arguments.insert(call.arguments.end(), arguments.begin(), arguments.end());
  return call;
}

}  // namespace homeport::cli
