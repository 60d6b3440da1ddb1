// line_queue: lines of text in a queue whose replicas run already, each a process on a machine of
// its own: homeportd --role replica --alone. Walked through in quorum_queue/README.md.
//
//   line_queue append GRANTS REPLICA REPLICA REPLICA    # lines of stdin; prints the seq of each
//   line_queue read REPLICA REPLICA REPLICA             # SEQ LINE: all there is, then what comes
//
// A replica is its endpoint, "tcp://10.0.0.1:7110", in the order of their numbers.
// If HOMEPORT_CA, HOMEPORT_CERT and HOMEPORT_KEY name PEM files, it connects with TLS.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "core/tls/security.h"
#include "core/tls/tls.h"
#include "quorum_queue/local_grant_store.h"
#include "quorum_queue/queue_reader.h"
#include "quorum_queue/queue_writer.h"

using namespace homeport::quorum_queue;  // NOLINT
namespace core = homeport::core;

namespace {

const core::Incarnation kRegion(1);  // of the cluster.toml that the replicas were started with
const core::StreamId kStream(kRegion, core::ShardId(0));

[[noreturn]] void Die(const std::string& why) {
  std::fprintf(stderr, "line_queue: %s\n", why.c_str());
  std::exit(1);
}

template <class T>
T OrDie(core::Result<T> result) {
  if (!result.ok()) Die(result.status().ToString());
  return std::move(result).value();
}

void AppendLines(const std::string& grants_file,
                 const std::vector<QueueClient::Endpoint>& replicas) {
  core::Context context;
  auto grants = OrDie(LocalGrantStore::Open(grants_file, kRegion));
  // From here on whoever wrote before is fenced.
  auto writer = OrDie(QueueWriter::Open(
      context, {.writer = {.stream = kStream}, .replicas = replicas}, grants.get()));
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << OrDie(writer->Append(line)).value() << std::endl;
  }
}

[[noreturn]] void ReadLines(const std::vector<QueueClient::Endpoint>& replicas) {
  core::Context context;
  auto reader =
      OrDie(QueueReader::Open(context, {.reader = {.stream = kStream}, .replicas = replicas}));
  for (;;) {
    const QueueAnswer answer = reader->Next(std::chrono::seconds(1));
    const auto* entries = std::get_if<Entries>(&answer);
    if (entries == nullptr) Die("the next entry is trimmed, or held nowhere");
    for (const Entry& entry : *entries) {
      std::cout << entry.seq.value() << ' ' << entry.payload.view() << std::endl;
    }
  }
}

}  // namespace

// Every core::Context that is made afterwards uses this certificate.
static bool UseTlsFromEnvironment() {
  const auto path = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  if (path("HOMEPORT_CA").empty()) return true;
  const auto tls =
      core::Tls::Open({{path("HOMEPORT_CA"), path("HOMEPORT_CERT"), path("HOMEPORT_KEY")}});
  if (tls.ok()) core::SetProcessSecurity({.tls = *tls});
  if (!tls.ok()) std::fprintf(stderr, "line_queue: %s\n", tls.status().ToString().c_str());
  return tls.ok();
}

int main(int argc, char** argv) {
  const std::string_view verb = argc > 1 ? argv[1] : "";
  const bool appends = verb == "append" && argc == 6;
  if (!appends && !(verb == "read" && argc == 5)) {
    std::fprintf(stderr,
                 "line_queue append GRANTS REPLICA REPLICA REPLICA\n"
                 "line_queue read REPLICA REPLICA REPLICA\n");
    return 2;
  }
  if (!UseTlsFromEnvironment()) return 1;
  std::vector<QueueClient::Endpoint> replicas;
  for (uint8_t slot = 0; slot < 3; ++slot) replicas.push_back({{0, slot}, argv[argc - 3 + slot]});
  if (!appends) ReadLines(replicas);
  AppendLines(argv[2], replicas);
  return 0;
}
