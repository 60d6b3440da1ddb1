// homeport: the operator's and client's command. docs/reference/cli.md.
#include <fmt/format.h>
#include <signal.h>

#include <cstdlib>
#include <exception>
#include <map>

#include "cli/common/verbs.h"
#include "core/io/log.h"
#include "core/version.h"

namespace homeport::cli {
namespace {

void AddGlobals(CommandLine& line) {
  flags::App& app = line.app;
  Globals& globals = line.globals;
  app.description("Operate and use Homeport, a multi-region messaging backend.");
  app.require_subcommand(1);
  app.fallthrough();
  app.set_version_flag("--version", fmt::format("homeport {}", core::kVersion));
  app.add_option("--data", globals.data, "Use the cluster in DIR, configured by DIR/cluster.toml")
      ->type_name("DIR");
  app.add_option(
         "--config", globals.config,
         "Use this configuration file (default: $HOMEPORT_CONFIG, or\n/etc/homeport/cluster.toml)")
      ->type_name("FILE");
  app.add_option("--via", globals.via, "Connect to this region first")->type_name("REGION");
  const std::map<std::string, int> formats = {{"table", static_cast<int>(Format::kTable)},
                                              {"json", static_cast<int>(Format::kJson)}};
  const auto set_format = [&globals](int format) { globals.format = static_cast<Format>(format); };
  app.add_choice("--output", formats, set_format, "The output format: table or json")
      ->type_name("FORMAT");
  app.add_option("--timeout", globals.timeout_s, "The time limit for one call, including retries")
      ->type_name("SECONDS")
      ->check(flags::PositiveNumber())
      ->check([](const std::string& text) {  // A longer time would overflow the clock's range.
        const bool fits = std::strtod(text.c_str(), nullptr) <= 1e9;
        return std::string(fits ? "" : "expected at most 1000000000 seconds");
      });
  app.add_option("--cert", globals.cert,
                 "Your certificate (default: $HOMEPORT_CERT, or the cluster's admin.crt)")
      ->type_name("FILE");
  app.add_option("--cert-key", globals.key,
                 "Its key (default: $HOMEPORT_KEY, or the .key beside the certificate)")
      ->type_name("FILE");
  app.add_option("--token-file", globals.token_file,
                 "A file with your token (default: $HOMEPORT_TOKEN)")
      ->type_name("FILE");
  app.add_flag("--verbose", globals.verbose,
               "Report redirects and what the command is waiting for");
  app.footer(
      "For the options that every command accepts, run: homeport --help");  // commands inherit it
}

int Run(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  core::StartLog("warn", "", "cli");
  CommandLine line;
  AddGlobals(line);
  for (auto* add :
       {AddUp,          AddStatus,       AddUser,    AddContact,  AddDevice,  AddGroup,  AddSend,
        AddSync,        AddConversation, AddFeed,    AddRecord,   AddName,    AddId,     AddRegion,
        AddNode,        AddZone,         AddHistory, AddConflict, AddChat,    AddImport, AddVerify,
        AddQueue,       AddCoordination, AddCert,    AddToken,    AddAudit,   AddBench,  AddDemo,
        AddClusterPlan, AddHost,         AddConfig,  AddBackup,   AddUpgrade, AddConsole}) {
    add(line);
  }
  line.app.footer(
      "To get started, run `homeport up --data ./cluster`. Then, in another terminal, run:\n"
      "  homeport --data ./cluster user create alice --home sh\n"
      "See docs/reference/cli.md for the command reference and docs/operate/operations.md for the "
      "runbooks.");
  if (const auto exit_code = line.app.Parse(argc, argv)) return *exit_code;
  return line.action();
}

}  // namespace

}  // namespace homeport::cli

int main(int argc, char** argv) {
  try {
    return homeport::cli::Run(argc, argv);
  } catch (const std::exception& error) {
    homeport::cli::Say(fmt::format("homeport: {}", error.what()));
    return homeport::cli::kExitFailed;
  }
}
