#include "cli/console/commands.h"

#include "cli/common/verbs.h"
#include "cli/hosts/subprocess.h"

namespace homeport::cli {

Result<Json> RunJsonCommand(const Globals& globals, const std::vector<std::string>& arguments,
                            std::chrono::seconds timeout) {
  for (const std::string& argument : arguments) {
    if (argument.find('\0') != std::string::npos) return Status::BadRequest("a value has a NUL");
  }
  Globals with_json = globals;
  with_json.format = Format::kJson;
  ProgramCall call = OwnCall(with_json, arguments);
  call.captures = true;
  call.timeout = timeout;
  ASSIGN_OR_RETURN(const ProgramOutcome outcome, RunProgram(call));
  Json json = Json::parse(outcome.out, nullptr, false);
  // A check that finds a problem exits with 1, and still prints its result.
  if (json.is_object() && outcome.exit_code <= kExitFailed) return json;
  return ErrorOfCommand(outcome.exit_code, outcome.err);
}

}  // namespace homeport::cli
