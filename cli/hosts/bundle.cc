#include "cli/hosts/bundle.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cli/hosts/layout.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"

namespace homeport::cli {
namespace {

constexpr int kBundleVersion = 1;

bool StaysInside(const std::filesystem::path& path) {
  return !path.empty() && path.is_relative() && path.has_filename() &&
         path == path.lexically_normal() && *path.begin() != ".." && *path.begin() != "." &&
         path.string().find('\0') == std::string::npos;
}

class Collector {
 public:
  Collector(const ClusterConfig& config, Bundle* bundle)
      : directory_(std::filesystem::absolute(config.file).parent_path().lexically_normal()),
        bundle_(bundle) {}

  // A file outside the plan directory is one that the operator installs on the hosts.
  Status Add(const std::string& path, const std::string& read_from = "") {
    const std::filesystem::path relative =
        std::filesystem::path(path).lexically_relative(directory_);
    if (path.empty() || !StaysInside(relative)) return {};
    ASSIGN_OR_RETURN(bundle_->files[relative],
                     core::ReadFile(read_from.empty() ? path : read_from));
    return {};
  }
  Status AddPair(const std::string& stem) {
    RETURN_IF_ERROR(Add(stem + ".crt"));
    return Add(stem + ".key");
  }

 private:
  const std::filesystem::path directory_;
  Bundle* const bundle_;
};

Status AddEtcdFiles(const ClusterConfig& config, const core::CoordinationConfig& store,
                    const std::string& host, Collector* files) {
  const std::string own = store.peers.empty() ? "" : EtcdStemOf(config, host);
  RETURN_IF_ERROR(files->Add(store.etcd.ca_file));
  RETURN_IF_ERROR(files->Add(store.etcd.password_file));
  RETURN_IF_ERROR(files->Add(store.etcd.cert_file, own.empty() ? "" : own + ".crt"));
  return files->Add(store.etcd.key_file, own.empty() ? "" : own + ".key");
}

Status AddProcessFiles(const ClusterConfig& config, const HostProcess& process, Collector* files) {
  if (process.etcd != nullptr) return AddEtcdFiles(config, *process.etcd, process.host, files);
  const std::string certs = core::CertsDirectory(config) + '/';
  const bool has_tls = config.security.tls != core::TlsMode::kOff;
  if (has_tls) {
    RETURN_IF_ERROR(files->Add(certs + core::kCaFile));
    RETURN_IF_ERROR(files->AddPair(core::CertificateStemOf(config, process.info)));
    if (core::Exists(certs + core::kDenyFile)) RETURN_IF_ERROR(files->Add(certs + core::kDenyFile));
  }
  if (process.info.role != core::Role::kNode) return {};
  if (has_tls && core::Exists(certs + core::kPublicCertificate + ".crt")) {
    RETURN_IF_ERROR(files->AddPair(certs + core::kPublicCertificate));
  }
  const core::AuthConfig& auth = config.security.auth;
  for (const std::string* path : {&auth.keys, &auth.jwks_ca, &auth.hs256_secret_file}) {
    RETURN_IF_ERROR(files->Add(config.PathOf(*path)));
  }
  RETURN_IF_ERROR(AddEtcdFiles(config, config.coordination, process.host, files));
  return AddEtcdFiles(config, process.region->store, process.host, files);
}

}  // namespace

std::string EtcdStemOf(const ClusterConfig& config, const std::string& host) {
  return fmt::format("{}/{}/hosts/{}", core::CertsDirectory(config), kEtcdCertsDirectory, host);
}

Result<Bundle> CollectBundle(const ClusterConfig& config, const std::string& host) {
  Bundle bundle{host, {}};
  ASSIGN_OR_RETURN(bundle.files[kConfigName],
                   core::ReadTextFile(config.file, core::kConfigBytesMax));
  Collector files(config, &bundle);
  for (const HostProcess& process : HostProcessesOf(config, host)) {
    RETURN_IF_ERROR(AddProcessFiles(config, process, &files));
  }
  return bundle;
}

std::string EncodeBundle(const Bundle& bundle) {
  Json files = Json::object();
  for (const auto& [path, content] : bundle.files) files[path] = Base64(content);
  return Json{{"homeport_bundle", kBundleVersion}, {"host", bundle.host}, {"files", files}}.dump(
             1) +
         '\n';
}

Result<Bundle> DecodeBundle(std::string_view text, const std::string& source) {
  const auto invalid = [&](const std::string& why) {
    return Status::BadRequest(fmt::format(
        "{} is not a complete bundle: {}; `homeport cluster plan` writes one for each host", source,
        why));
  };
  Bundle bundle;
  try {
    const Json json = Json::parse(text, [](int depth, Json::parse_event_t, Json&) {
      return depth < 4;  // Deeper values are dropped while they are read.
    });
    if (json.at("homeport_bundle") != kBundleVersion) return invalid("it needs a newer Homeport");
    bundle.host = json.at("host");
    for (const auto& file : json.at("files").items()) {
      auto content = core::FromBase64(file.value().get<std::string>());
      if (!content || !StaysInside(file.key())) {
        return invalid(fmt::format("its file {} is invalid", Printable(file.key())));
      }
      bundle.files[file.key()] = std::move(*content);
    }
  } catch (const Json::exception&) {
    return invalid("it is cut off, or is another kind of file");
  }
  if (!IsHostName(bundle.host)) return invalid("it names no host");
  if (!bundle.files.contains(kConfigName)) return invalid("it has no configuration");
  return bundle;
}

}  // namespace homeport::cli
