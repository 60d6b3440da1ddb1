#include "cli/hosts/plan.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>

#include "cli/hosts/bundle.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/subprocess.h"
#include "cli/local/make_cluster.h"
#include "cli/security/cert_store.h"
#include "core/config/membership.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::minutes kDeliveryTimeout{60};

std::string BundleDirectoryOf(const ClusterConfig& config) {
  return config.PathOf("hosts");
}

// etcd's certificates last as long as their CA, because `homeport cert renew` does not cover them.
Status CreateEtcdCertificates(const ClusterConfig& config) {
  const auto is_own_secure = [](const core::CoordinationConfig& store) {
    return !store.peers.empty() && !store.etcd.cert_file.empty();
  };
  if (!is_own_secure(config.coordination) &&
      std::ranges::none_of(config.regions, is_own_secure, &core::RegionConfig::store)) {
    return {};
  }
  ClusterConfig of_etcd = config;
  of_etcd.security.certs += fmt::format("/{}", kEtcdCertsDirectory);
  const CertStore store(of_etcd);
  if (!core::Exists(store.directory() + '/' + core::kCaFile)) RETURN_IF_ERROR(store.AddAuthority());
  RETURN_IF_ERROR(core::MakeDirectories(store.directory() + "/hosts"));
  if (const std::string own = store.directory() + "/client"; !core::Exists(own + ".crt")) {
    RETURN_IF_ERROR(store.Issue(own, {config.cluster, "", core::Role::kAdmin, "etcd-operator"}, {},
                                kAuthorityLifetime, core::SubjectField::kOrganization));
  }
  for (const std::string& host : HostNamesOf(config)) {
    const std::string stem = EtcdStemOf(config, host);
    if (core::Exists(stem + ".crt")) continue;
    // etcd's JSON gateway reaches its own member through the loopback address.
    RETURN_IF_ERROR(store.Issue(stem, {config.cluster, "", core::Role::kCoordinator, "etcd"},
                                {host, "127.0.0.1"}, kAuthorityLifetime,
                                core::SubjectField::kOrganization));
  }
  return {};
}

Status CopyAuthFiles(const ClusterConfig& config, const std::string& from) {
  const core::AuthConfig& auth = config.security.auth;
  for (const std::string* path : {&auth.keys, &auth.jwks_ca, &auth.hs256_secret_file}) {
    const std::string to = config.PathOf(*path);
    if (path->empty() || path->starts_with('/') || core::Exists(to)) continue;
    if (std::filesystem::path(*path).lexically_normal().string().starts_with("..")) {
      return Status::BadRequest(fmt::format(
          "[auth] names {}; give a path below the topology's directory, or an absolute path that "
          "every host has",
          *path));
    }
    ASSIGN_OR_RETURN(const std::string content, core::ReadFile(from + '/' + *path));
    RETURN_IF_ERROR(core::MakeDirectories(std::filesystem::path(to).parent_path()));
    RETURN_IF_ERROR(core::WriteFileAtomically(to, content, core::Readers::kOwner));
  }
  return {};
}

}  // namespace

std::set<std::string> HostsWithBundles(const ClusterConfig& config) {
  std::set<std::string> hosts;
  std::error_code missing;
  for (const auto& file : std::filesystem::directory_iterator(BundleDirectoryOf(config), missing)) {
    const std::string host = file.path().stem();
    if (file.path().extension() == ".bundle" && IsHostName(host)) hosts.insert(host);
  }
  return hosts;
}

bool IsPlan(const ClusterConfig& config) {
  return !HostsWithBundles(config).empty();
}

std::string BundleFileOf(const ClusterConfig& config, const std::string& host) {
  return fmt::format("{}/{}.bundle", BundleDirectoryOf(config), host);
}

Status CreatePlan(const ClusterConfig& config, const std::string& auth_files_from,
                  const std::function<Status()>& add_files) {
  const std::string dir = std::filesystem::path(config.file).parent_path();
  const bool existed = core::Exists(dir);
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  if (!existed) ::chmod(dir.c_str(), S_IRWXU);
  const auto fill = [&]() -> Status {
    if (add_files) RETURN_IF_ERROR(add_files());
    if (config.security.auth.issuer == OwnTokensOf(config).issuer) {
      RETURN_IF_ERROR(CertStore(config).CreateTokenKey());
    }
    RETURN_IF_ERROR(CopyAuthFiles(config, auth_files_from));
    RETURN_IF_ERROR(WriteFormatFile(dir));
    return core::WriteFileAtomically(config.file,
                                     core::FormatClusterConfig(core::WithRelativePaths(config)),
                                     core::Readers::kOwner);
  };
  Status filled = fill();
  std::error_code ignored;
  if (!filled.ok() && !existed) std::filesystem::remove_all(dir, ignored);
  return filled;
}

Status WriteBundles(const ClusterConfig& config) {
  const CertStore certificates(config);
  const bool has_outside_ca = core::Exists(certificates.directory() + '/' + core::kCaFile) &&
                              !certificates.HasAuthorityKey();
  if (config.security.tls != core::TlsMode::kOff && !has_outside_ca) {
    RETURN_IF_ERROR(certificates.CreateMissing(kCertificateLifetime).status());
  }
  RETURN_IF_ERROR(CreateEtcdCertificates(config));
  RETURN_IF_ERROR(core::MakeDirectories(BundleDirectoryOf(config)));
  std::set<std::string> hosts = HostNamesOf(config);
  hosts.merge(HostsWithBundles(config));
  for (const std::string& host : hosts) {
    if (!IsHostName(host)) {
      return Status::BadRequest(fmt::format(
          "{} has the address {}, which names no host; use the listen keys for wildcard addresses",
          config.file, Printable(host)));
    }
    ASSIGN_OR_RETURN(const Bundle bundle, CollectBundle(config, host));
    RETURN_IF_ERROR(core::WriteFileAtomically(BundleFileOf(config, host), EncodeBundle(bundle),
                                              core::Readers::kOwner));
  }
  return {};
}

Status DeliverBundles(const ClusterConfig& config, const std::set<std::string>& hosts,
                      const std::string& hook) {
  if (hook.empty()) Say("set up each of these hosts with its bundle, for example like this:");
  Status first;
  for (const std::string& host : hosts) {
    const std::string file = BundleFileOf(config, host);
    if (hook.empty()) {
      Say(fmt::format("  ssh {} sudo homeport host setup - < {}", host, file));
      continue;
    }
    Say(fmt::format("setting up {}", host));
    ProgramCall call = HookCall(hook, {{"HOMEPORT_HOST", host}, {"HOMEPORT_BUNDLE", file}});
    ASSIGN_OR_RETURN(call.input, core::ReadFile(file));
    call.timeout = kDeliveryTimeout;
    const Status ran = RunToSuccess("the hook for " + host, call);
    if (!ran.ok()) Say(ran.message());
    std::error_code ignored;
    if (!HostProcessesOf(config, host).empty()) {
      if (first.ok()) first = ran;
    } else if (ran.ok()) {
      std::filesystem::remove(file, ignored);
    } else {
      Say(fmt::format("{} is no longer in the cluster; if it is gone for good, delete {}", host,
                      file));
    }
  }
  return first;
}

flags::Option* AddHookOption(flags::App* command, std::string* hook) {
  return command
      ->add_option("--hook", *hook,
                   "A shell command that sets up the host in $HOMEPORT_HOST. It gets that\n"
                   "host's bundle on its standard input")
      ->type_name("COMMAND");
}

}  // namespace homeport::cli
