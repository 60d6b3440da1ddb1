// Runs other programs: an operator's hook, systemctl, or another homeport command.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "cli/common/cluster.h"

namespace homeport::cli {

// This program, even if an upgrade has replaced its file.
inline constexpr const char* kOwnProgram = "/proc/self/exe";

struct ProgramCall {
  std::vector<std::string> arguments;  // The first is the program, which is looked for in PATH.
  std::map<std::string, std::string> environment = {};  // Added to that of this process.
  std::string input = {};
  bool captures = false;  // If false, all of the program's output goes to our stderr.
  std::chrono::seconds timeout = std::chrono::hours(24 * 7);
};
struct ProgramOutcome {
  int exit_code = 0;  // 128 plus the signal's number if a signal has ended it.
  std::string out;
  std::string err;
};

// Waits for the program. Returns kIo if it cannot be started, and kUnavailable if it was killed
// because of the timeout. Thread safe.
Result<ProgramOutcome> RunProgram(const ProgramCall& call);
// As RunProgram, but any exit code other than 0 is an error that begins with `what`.
Status RunToSuccess(const std::string& what, const ProgramCall& call);
// Starts the program with our own standard streams, and does not wait for it.
Result<pid_t> StartProgram(const ProgramCall& call);
// Replaces this process by the program. It returns only if that fails.
Status ReplaceProcess(const ProgramCall& call);

// Returns a call of an operator's shell command. Values reach it only through the environment.
ProgramCall HookCall(const std::string& command, std::map<std::string, std::string> environment);
// Returns a call of this program that uses the same cluster and credentials as `globals`.
ProgramCall OwnCall(const Globals& globals, const std::vector<std::string>& arguments);
// Returns the error of a command that ended with `exit_code` and wrote `messages` to stderr.
Status ErrorOfCommand(int exit_code, const std::string& messages);

}  // namespace homeport::cli
