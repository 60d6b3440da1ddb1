// A program written against the installed quorum queue of release 9b9a805.
//
// Never edit this file. If it stops compiling or passing, the package has broken its users.
//
//   queue_program DIR
//
// It runs three replicas in the empty directory DIR, appends, loses a replica, replaces the writer
// and reads everything back. It includes every header that the release installed. It prints one
// line for each part that passed, and exits with code 1 at the first unexpected result.
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "core/bytes.h"
#include "core/check.h"
#include "core/ids.h"
#include "core/log.h"
#include "core/socket.h"
#include "core/status.h"
#include "core/time.h"
#include "quorum_queue/admitter.h"
#include "quorum_queue/codec.h"
#include "quorum_queue/disk_life.h"
#include "quorum_queue/entry_index.h"
#include "quorum_queue/grants.h"
#include "quorum_queue/held_runs.h"
#include "quorum_queue/identity.h"
#include "quorum_queue/life_store.h"
#include "quorum_queue/local_grant_store.h"
#include "quorum_queue/mend_plan.h"
#include "quorum_queue/mender.h"
#include "quorum_queue/messages.h"
#include "quorum_queue/queue_endpoint.h"
#include "quorum_queue/queue_keeper.h"
#include "quorum_queue/queue_reader.h"
#include "quorum_queue/queue_writer.h"
#include "quorum_queue/reader.h"
#include "quorum_queue/regrouper.h"
#include "quorum_queue/replica.h"
#include "quorum_queue/replica_metrics.h"
#include "quorum_queue/replica_server.h"
#include "quorum_queue/restorer.h"
#include "quorum_queue/retire.h"
#include "quorum_queue/run_block.h"
#include "quorum_queue/run_location.h"
#include "quorum_queue/segment_format.h"
#include "quorum_queue/segment_log.h"
#include "quorum_queue/segment_scrubber.h"
#include "quorum_queue/writer.h"

namespace {

namespace core = homeport::core;
namespace queue = homeport::quorum_queue;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Endpoints = std::vector<queue::QueueClient::Endpoint>;
using Payloads = std::map<core::Seq, std::string>;

constexpr core::Incarnation kRegion(1);
constexpr core::StreamId kStream(kRegion, core::ShardId(0));

[[noreturn]] void Fail(const std::string& why, int line) {
  std::fprintf(stderr, "queue_program.cc:%d: %s\n", line, why.c_str());
  std::fflush(nullptr);
  std::_Exit(1);
}

void Expect(bool condition, int line = __builtin_LINE()) {
  if (!condition) Fail("the expectation does not hold", line);
}

void Must(const core::Status& status, int line = __builtin_LINE()) {
  if (!status.ok()) Fail(status.ToString(), line);
}

template <class T>
T Must(core::Result<T> result, int line = __builtin_LINE()) {
  Must(result.status(), line);
  return std::move(result).value();
}

// Formats a replica's directory and serves it on a thread until it is destroyed.
class RunningReplica {
 public:
  RunningReplica(const std::string& dir, uint8_t number) {
    const queue::Identity identity{"compat", "here", kRegion, number, queue::NewDiskId(), 1};
    Must(queue::FormatReplica(dir, identity));
    Must(queue::CheckIdentity(dir, identity, Must(queue::ReadIdentity(dir))));
    queue::ReplicaServerOptions options;
    options.dir = dir;
    options.endpoint = "tcp://127.0.0.1:0";
    options.expected = identity;
    options.log.segment_bytes = 8 << 20;
    server_ = Must(queue::ReplicaServer::Open(options));
    thread_ = std::thread([this] { server_->Run(stop_); });
  }
  ~RunningReplica() {
    stop_ = true;
    thread_.join();
  }

  const queue::ReplicaServer& server() const { return *server_; }

 private:
  std::unique_ptr<queue::ReplicaServer> server_;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

std::unique_ptr<queue::QueueWriter> OpenWriter(core::Context& context, const Endpoints& endpoints,
                                               queue::GrantStore* grants) {
  const queue::QueueWriterOptions options{.writer = {.stream = kStream},
                                          .replicas = endpoints,
                                          .open_within = seconds(60),
                                          .append_within = seconds(60)};
  return Must(queue::QueueWriter::Open(context, options, grants));
}

// Returns the stream's entries up to `last`, without the empty ones that open a writer's epoch.
Payloads ReadThrough(core::Context& context, const Endpoints& endpoints, core::Seq last) {
  const auto reader = Must(queue::QueueReader::Open(
      context,
      {.reader = {.stream = kStream, .silent_after = milliseconds(200)}, .replicas = endpoints}));
  const auto deadline = std::chrono::steady_clock::now() + seconds(60);
  Payloads payloads;
  for (core::Seq seen; seen < last;) {
    Expect(std::chrono::steady_clock::now() < deadline);
    const queue::QueueAnswer answer = reader->Next(seconds(1));
    Expect(!std::holds_alternative<queue::Trimmed>(answer));
    Expect(!std::holds_alternative<queue::HeldNowhere>(answer));
    for (const queue::Entry& entry : std::get<queue::Entries>(answer)) {
      Expect(entry.seq == ++seen && entry.epoch != core::WriterEpoch());
      const core::SharedBytes& payload = entry.payload;
      if (!payload.empty()) payloads[entry.seq] = payload.view();
    }
  }
  return payloads;
}

void Run(const std::string& dir) {
  core::StartLog("warn", "", "queue_program");
  core::Context context;
  std::array<std::unique_ptr<RunningReplica>, 3> replicas;
  Endpoints endpoints;
  queue::Group group;
  for (uint8_t slot = 0; slot < 3; ++slot) {
    const auto number = static_cast<uint8_t>(slot + 1);
    replicas[slot] =
        std::make_unique<RunningReplica>(dir + "/replica-" + std::to_string(number), number);
    endpoints.push_back({{0, slot}, replicas[slot]->server().endpoint()});
    group.disks[slot] = replicas[slot]->server().identity().disk;
  }
  Must(queue::LocalGrantStore::Create(dir + "/GRANTS", kRegion, {group}));
  const auto grants = Must(queue::LocalGrantStore::Open(dir + "/GRANTS", kRegion));
  CHECK(grants->groups().size() == 1, "the grant store has the group", grants->groups().size());
  std::puts("ok: replicas");

  Payloads acknowledged;
  const auto first = OpenWriter(context, endpoints, grants.get());
  acknowledged[Must(first->Append("one"))] = "one";
  std::promise<core::Seq> committed;
  first->Append("two", [&](const core::Result<core::Seq>& seq) { committed.set_value(Must(seq)); });
  std::future<core::Seq> seq = committed.get_future();
  Expect(seq.wait_for(seconds(60)) == std::future_status::ready);
  acknowledged[seq.get()] = "two";
  Expect(replicas[1]->server().phase() == queue::ReplicaPhase::kServing);
  std::puts("ok: append");

  replicas[0].reset();
  acknowledged[Must(first->Append("three"))] = "three";
  std::puts("ok: two replicas");

  const auto second = OpenWriter(context, endpoints, grants.get());
  const core::Seq last = Must(second->Append("four"));
  acknowledged[last] = "four";
  Expect(first->Append("too late").status().code() == core::Code::kFenced);
  Expect(second->Status().committed == last);
  std::puts("ok: fencing");

  Expect(acknowledged.size() == 4 && ReadThrough(context, endpoints, last) == acknowledged);
  std::puts("ok: read");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fputs("usage: queue_program DIR\n", stderr);
    return 2;
  }
  try {
    Run(argv[1]);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "queue_program: %s\n", error.what());
    return 1;
  }
  return 0;
}
