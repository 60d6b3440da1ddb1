// homeport host setup | format | run: what runs on each host of a planned cluster.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <optional>

#include "cli/common/credentials.h"
#include "cli/common/verbs.h"
#include "cli/hosts/bundle.h"
#include "cli/hosts/host_format.h"
#include "cli/hosts/host_services.h"
#include "cli/hosts/subprocess.h"
#include "core/input.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

namespace fs = std::filesystem;

// Beside cluster.toml. It holds this host's name in the configuration.
constexpr const char* kHostNameFile = "HOST";

struct HostOptions {
  std::string bundle;
  std::string dir = kHostDirectory;
  std::string host;
  std::string process;
  HostFormatOptions format;
  bool no_start = false;
  bool foreground = false;
};

// The user as which the packages' units run, if this command runs as root and installs for them.
struct ServiceUser {
  uid_t uid = 0;
  gid_t gid = 0;
};
std::optional<ServiceUser> FindServiceUser(const std::string& dir) {
  const passwd* user = ::geteuid() == 0 && dir == kHostDirectory ? ::getpwnam("homeport") : nullptr;
  return user != nullptr ? std::optional(ServiceUser{user->pw_uid, user->pw_gid}) : std::nullopt;
}

// Symbolic links are not followed, because the service user could have made them.
Status GiveTo(const ServiceUser& user, const std::string& dir) {
  std::error_code error;
  bool is_given = ::chown(dir.c_str(), user.uid, user.gid) == 0;
  for (fs::recursive_directory_iterator next(dir, error), end; !error && next != end;
       next.increment(error)) {
    // A running process may delete a file at any moment.
    is_given &= ::lchown(next->path().c_str(), user.uid, user.gid) == 0 || errno == ENOENT;
  }
  return is_given ? Status() : Status::Io("cannot give the files in " + dir + " to user homeport");
}

// Running processes reload their certificates, so each file appears with its final owner.
Status WriteAs(const std::optional<ServiceUser>& user, const fs::path& file,
               const std::string& content) {
  if (const auto before = core::ReadFile(file); before.ok() && *before == content) return {};
  if (user && (::setegid(user->gid) != 0 || ::seteuid(user->uid) != 0)) {
    return Status::Io("cannot act as user homeport");
  }
  Status written = core::MakeDirectories(file.parent_path());
  if (written.ok()) written = core::WriteFileAtomically(file, content, core::Readers::kOwner);
  if (user && (::seteuid(0) != 0 || ::setegid(0) != 0)) return Status::Io("cannot be root again");
  return written;
}

Status CheckSameHost(const ClusterConfig& config, const std::string& host) {
  if (!core::Exists(config.file)) return {};
  const Result<ClusterConfig> installed = core::LoadClusterConfig(config.file);
  if (installed.ok() && installed->cluster != config.cluster) {
    return Status::Refused(
        fmt::format("this host belongs to cluster {}, and the bundle to cluster {}. To reuse the "
                    "host, stop its "
                    "processes and move {} and the contents of {} away",
                    installed->cluster, config.cluster, config.file, installed->data));
  }
  const Result<std::string> name = core::ReadFile(config.PathOf(kHostNameFile));
  if (!name.ok() || *name == host + '\n' || !installed.ok()) return {};
  const std::string before = name->substr(0, name->find('\n'));
  if (HostProcessesOf(config, before).empty()) return {};  // The host has a new address.
  return Status::Refused(
      fmt::format("this host was set up as {}, and the bundle is for {}", Printable(before), host));
}

Result<ClusterConfig> Install(const Bundle& bundle, const HostOptions& options) {
  const fs::path dir = AbsolutePath(options.dir);
  const std::string& text = bundle.files.at(kConfigName);
  ASSIGN_OR_RETURN(const ClusterConfig config, core::ParseClusterConfig(text, dir / kConfigName));
  RETURN_IF_ERROR(CheckSameHost(config, bundle.host));
  const std::optional<ServiceUser> user = FindServiceUser(dir);
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  if (user) RETURN_IF_ERROR(GiveTo(*user, dir));
  for (const auto& [path, content] : bundle.files) {
    if (path != kConfigName) RETURN_IF_ERROR(WriteAs(user, dir / path, content));
  }
  // A supervisor starts new processes as soon as the configuration has them, so it comes last.
  const Status formatted = FormatHost(config, bundle.host, options.format);
  if (user && core::Exists(config.data)) RETURN_IF_ERROR(GiveTo(*user, config.data));
  RETURN_IF_ERROR(formatted);
  RETURN_IF_ERROR(WriteAs(user, dir / kHostNameFile, bundle.host + '\n'));
  RETURN_IF_ERROR(WriteAs(user, config.file, text));
  return core::LoadClusterConfig(config.file);
}

void PrintHost(const Globals& globals, const ClusterConfig& config, const std::string& host,
               bool is_started) {
  std::vector<std::string> names;
  for (const HostProcess& one : RunnableProcessesOf(config, host)) names.push_back(one.name);
  if (globals.format == Format::kJson) {
    return PrintJson(
        {{"host", host}, {"config", config.file}, {"processes", names}, {"started", is_started}});
  }
  if (names.empty()) return PrintLine(host + " has no processes any more; its data was kept");
  PrintLine(fmt::format("{} {} {}", host, is_started ? "runs" : "is ready to run",
                        fmt::join(names, ", ")));
}

// ssh may provide a socket, which cannot be opened as /dev/stdin.
Result<std::string> ReadPipedBundle() {
  std::string text;
  for (int c = 0; text.size() <= kBundleBytesMax && (c = std::getchar()) != EOF;) {
    text.push_back(static_cast<char>(c));
  }
  if (text.size() <= kBundleBytesMax) return core::DecodeText(text, "the standard input");
  return Status::TooLarge(kBundleBytesMax, "the standard input is larger than any bundle");
}

Status SetUpHost(const Globals& globals, const HostOptions& options) {
  const bool is_piped = options.bundle == "-";
  ASSIGN_OR_RETURN(
      const std::string text,
      is_piped ? ReadPipedBundle() : core::ReadTextFile(options.bundle, kBundleBytesMax));
  ASSIGN_OR_RETURN(const Bundle bundle,
                   DecodeBundle(text, is_piped ? "the standard input" : options.bundle));
  ASSIGN_OR_RETURN(const ClusterConfig config, Install(bundle, options));
  const bool uses_units = !options.no_start && !options.foreground &&
                          AbsolutePath(options.dir) == kHostDirectory && HasServiceManager();
  if (uses_units) RETURN_IF_ERROR(StartServices(config, bundle.host));
  PrintHost(globals, config, bundle.host, uses_units || options.foreground);
  // The supervisor waits for signals, which needs a process without other threads.
  if (options.foreground) {
    return ReplaceProcess({{kOwnProgram, "--config=" + config.file, "host", "run"}});
  }
  if (!uses_units && !options.no_start) {
    Say(fmt::format("systemd does not run them here; `homeport host run --config {}` does",
                    config.file));
  }
  return {};
}

Result<std::string> HostNameOf(const ClusterConfig& config, const HostOptions& options) {
  if (!options.host.empty()) {
    if (HostNamesOf(config).contains(options.host)) return options.host;
    return Status::BadRequest(fmt::format("no process runs on {}; the hosts are {}",
                                          Printable(options.host),
                                          fmt::join(HostNamesOf(config), ", ")));
  }
  const Result<std::string> saved = core::ReadFile(config.PathOf(kHostNameFile));
  if (saved.ok()) return saved->substr(0, saved->find('\n'));
  return Status::BadRequest("this host was not set up from a bundle, so name it with --host");
}

Status FormatThisHost(const Globals& globals, const HostOptions& options) {
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadConfigOnly(globals));
  ASSIGN_OR_RETURN(const std::string host, HostNameOf(config, options));
  RETURN_IF_ERROR(FormatHost(config, host, options.format));
  if (const auto user = FindServiceUser(fs::path(config.file).parent_path())) {
    RETURN_IF_ERROR(GiveTo(*user, config.data));
  }
  PrintHost(globals, config, host, false);
  return {};
}

Status RunHost(const Globals& globals, const HostOptions& options, bool* is_unknown) {
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadConfigOnly(globals));
  if (!options.process.empty()) return BecomeProcess(config, options.process, is_unknown);
  ASSIGN_OR_RETURN(const std::string host, HostNameOf(config, options));
  return SuperviseHost(config.file, host);
}

int ExitCodeOfHost(const char* verb, const Status& status) {
  return status.ok() ? kExitOk : PrintError(verb, status);
}

}  // namespace

void AddHost(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<HostOptions>();
  flags::App* noun = line.AddNoun("host", "Set up and run this host's part of a planned cluster");
  flags::App* setup = line.Add(
      noun, "setup", "Install a bundle, format this host's directories and start its processes",
      [&globals, options] { return ExitCodeOfHost("host setup", SetUpHost(globals, *options)); });
  setup->example("homeport host setup 10.0.1.1.bundle");
  setup->add_option("bundle", options->bundle, "This host's bundle, or - for the standard input")
      ->required()
      ->type_name("FILE");
  setup->add_option("--dir", options->dir, "Where to install the configuration and certificates")
      ->capture_default_str()
      ->type_name("DIR");
  const flags::Option* no_start =
      setup->add_flag("--no-start", options->no_start, "Do not start the processes");
  setup->add_flag("--foreground", options->foreground, "Run the processes here, without systemd")
      ->excludes(no_start);

  flags::App* format =
      line.Add(noun, "format", "Create this host's missing data directories", [&globals, options] {
        return ExitCodeOfHost("host format", FormatThisHost(globals, *options));
      });
  format->example("homeport host format --host 10.0.1.1");
  for (flags::App* verb : {setup, format}) {
    verb->add_flag("--replace", options->format.replace,
                   "This host has lost a disk: rebuild its missing directories from the\n"
                   "other hosts");
    verb->add_option("--seed", options->format.seed,
                     "The restored rows, which the first host of each restored region needs")
        ->type_name("DIR");
  }

  flags::App* run = line.Add(
      noun, "run", "Run this host's processes, or one of them, in the foreground",
      [&globals, options] {
        bool is_unknown = false;
        const int code = ExitCodeOfHost("host run", RunHost(globals, *options, &is_unknown));
        return is_unknown ? kExitNotInCluster : code;
      });
  run->example("homeport host run sh-node-1");
  run->add_option("process", options->process, "The process to run (default: all of this host)")
      ->type_name("NAME");
  for (flags::App* verb : {format, run}) {
    verb->add_option("--host", options->host,
                     "This host as the configuration names it (default: as it was set up)")
        ->type_name("HOST");
  }
}

}  // namespace homeport::cli
