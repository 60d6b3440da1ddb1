#include "cli/hosts/etcd_member.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <thread>

#include "core/input.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

// etcd refuses a change of members until all others have been connected for five seconds.
constexpr std::chrono::seconds kReplaceWithin{30};

// It exists if the member joins a running cluster instead of founding one.
std::string JoinMarkOf(const HostProcess& member) {
  return member.directory + ".joins";
}

Result<std::string> Etcdctl(const HostProcess& member, const std::vector<std::string>& arguments) {
  std::vector<std::string> others = member.etcd->endpoints;
  others.erase(others.begin() + static_cast<ptrdiff_t>(member.member));
  ProgramCall call{{"etcdctl", fmt::format("--endpoints={}", fmt::join(others, ","))},
                   {{"ETCDCTL_API", "3"}}};
  if (const core::EtcdAccess& access = member.etcd->etcd; !access.cert_file.empty()) {
    call.arguments.insert(
        call.arguments.end(),
        {"--cacert=" + access.ca_file, "--cert=" + access.cert_file, "--key=" + access.key_file});
  }
  call.arguments.insert(call.arguments.end(), arguments.begin(), arguments.end());
  call.captures = true;
  call.timeout = kReplaceWithin;
  ASSIGN_OR_RETURN(const ProgramOutcome outcome, RunProgram(call));
  if (outcome.exit_code == 0) return outcome.out;
  return Status::Unavailable(
      fmt::format("cannot replace {} in its store: {}", member.name, outcome.err));
}

Status TryToReplace(const HostProcess& member) {
  const std::string& peer = member.etcd->peers[member.member];
  ASSIGN_OR_RETURN(const std::string listed, Etcdctl(member, {"member", "list", "-w", "json"}));
  try {
    const Json json = Json::parse(listed);
    for (const Json& known : json.at("members")) {
      const std::string name = known.value("name", "");  // It is empty until the member has run.
      if (name.empty() && known.at("peerURLs").at(0) == peer) return {};
      if (name != member.name) continue;
      const std::string id = fmt::format("{:x}", known.at("ID").get<uint64_t>());
      RETURN_IF_ERROR(Etcdctl(member, {"member", "remove", id}).status());
    }
  } catch (const Json::exception& error) {
    return Status::Corrupt(fmt::format("etcdctl listed no members: {}", error.what()));
  }
  return Etcdctl(member, {"member", "add", member.name, "--peer-urls=" + peer}).status();
}

}  // namespace

ProgramCall EtcdCallOf(const ClusterConfig& config, const HostProcess& member) {
  const core::CoordinationConfig& store = *member.etcd;
  std::vector<std::string> members;
  members.reserve(store.peers.size());
  for (size_t i = 0; i < store.peers.size(); ++i) {
    members.push_back(fmt::format("{}={}", EtcdMemberName(member.region, i), store.peers[i]));
  }
  const std::string& client = store.endpoints[member.member];
  const std::string& peer = store.peers[member.member];
  ProgramCall call{{
      "etcd",
      "--name=" + member.name,
      "--data-dir=" + member.directory,
      "--listen-client-urls=" + BindAddressOf(client),
      "--advertise-client-urls=" + client,
      "--listen-peer-urls=" + BindAddressOf(peer),
      "--initial-advertise-peer-urls=" + peer,
      fmt::format("--initial-cluster={}", fmt::join(members, ",")),
      fmt::format("--initial-cluster-token={}-{}", config.cluster,
                  member.region != nullptr ? member.region->incarnation.value() : 0),
      fmt::format("--initial-cluster-state={}",
                  core::Exists(JoinMarkOf(member)) ? "existing" : "new"),
      "--auto-compaction-retention=1h",
      "--logger=zap",
      "--log-level=warn",
  }};
  if (store.etcd.cert_file.empty()) return call;
  for (const char* side : {"", "peer-"}) {
    call.arguments.insert(call.arguments.end(),
                          {fmt::format("--{}client-cert-auth", side),
                           fmt::format("--{}trusted-ca-file={}", side, store.etcd.ca_file),
                           fmt::format("--{}cert-file={}", side, store.etcd.cert_file),
                           fmt::format("--{}key-file={}", side, store.etcd.key_file)});
  }
  // A peer's source address need not be the one in its certificate, for example behind NAT. Its CA
  // signs only this cluster's hosts. The option was renamed in etcd 3.6.
  call.environment = {{"ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION", "true"},
                      {"ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION", "true"}};
  return call;
}

bool HasEtcdData(const HostProcess& member) {
  return core::Exists(member.directory + "/member/wal");
}

bool IsKnownToOtherMembers(const HostProcess& member) {
  if (member.etcd->endpoints.size() == 1) return false;
  const Result<std::string> listed = Etcdctl(member, {"member", "list", "--command-timeout=1s"});
  if (!listed.ok()) return false;
  // A line is "ID, started, NAME, PEER URLS, CLIENT URLS, ...". A founding member has a name from
  // the beginning, but no client URLs until it has run.
  for (const core::TextLine& line : core::LinesOf(*listed)) {
    const std::vector<std::string> fields = SplitCommas(line.text);
    if (fields.size() > 4 && fields[2] == member.name) return fields[4].starts_with("http");
  }
  return false;
}

Status ReplaceEtcdMember(const HostProcess& member) {
  const core::Instant end = core::SteadyNow() + kReplaceWithin;
  Status replaced = TryToReplace(member);
  while (replaced.code() == core::Code::kUnavailable && core::SteadyNow() < end) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    replaced = TryToReplace(member);
  }
  RETURN_IF_ERROR(replaced);
  RETURN_IF_ERROR(core::MakeDirectories(member.directory));
  return core::WriteFileAtomically(JoinMarkOf(member), "");
}

}  // namespace homeport::cli
