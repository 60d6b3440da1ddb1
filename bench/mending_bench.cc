// mending_bench: what mending a replica costs those who append. One replica is killed, misses
// entries, and comes back; appends are measured before, while the mender fills in what it missed,
// and after.
//
// What is missed is of one stream, and what is measured goes to another, which is trimmed as in
// production: they share the replicas' logs, disks and threads.
#include <fmt/format.h>

#include <condition_variable>
#include <cstdio>
#include <filesystem>
#include <mutex>
#include <thread>

#include "bench/bench_replica.h"
#include "bench/message_traffic.h"
#include "core/flags/flags.h"
#include "core/io/clock.h"
#include "quorum_queue/client/local_grant_store.h"
#include "quorum_queue/client/queue_writer.h"
#include "quorum_queue/keeper/queue_keeper.h"

namespace homeport::bench {
namespace {

using core::Duration;
using core::Instant;
using core::Result;
using core::Seq;
using core::Status;
using quorum_queue::QueueClient;
using quorum_queue::QueueWriter;

constexpr core::Incarnation kIncarnation(1);
constexpr size_t kMended = 2;  // the slot of the replica that is killed
constexpr Duration kLookEvery = std::chrono::milliseconds(100);
constexpr Duration kBeginWithin = std::chrono::minutes(2);
constexpr Duration kEndWithin = std::chrono::hours(1);
const core::StreamId kMeasured(kIncarnation, core::ShardId(0));
const core::StreamId kMissed(kIncarnation, core::ShardId(1));

struct Options {
  std::string dir;
  uint64_t entry_bytes = 1024;
  uint64_t behind = 2'000'000;
  size_t in_flight = 1024;
  double seconds = 5;
  bool busy = false;
};

// Load: keeps so many appends in flight, until it has appended `entries`, or until End.
class Load {
 public:
  Load(QueueWriter* writer, const std::string& payload, size_t in_flight,
       uint64_t entries = UINT64_MAX)
      : writer_(writer),
        payload_(payload),
        in_flight_(std::min<uint64_t>(in_flight, entries)),
        left_(entries - in_flight_) {
    for (size_t i = in_flight_; i > 0; --i) Append();
  }
  uint64_t acknowledged() const {
    std::lock_guard lock(mutex_);
    return acknowledged_;
  }
  // Begins no more, and waits for what is in flight.
  void End() {
    {
      std::lock_guard lock(mutex_);
      left_ = 0;
    }
    Wait();
  }
  void Wait() {
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [this] { return in_flight_ == 0; });
  }
  // After Wait or End.
  const Status& status() const { return status_; }
  Latencies TakeLatencies() { return latencies_.Take(); }

 private:
  void Append() {
    const int64_t began = NowNs();
    writer_->Append(payload_, [this, began](const Result<Seq>& seq) {
      if (OnAnswer(began, seq)) Append();
    });
  }
  // Whether another one follows.
  bool OnAnswer(int64_t began, const Result<Seq>& seq) {
    std::lock_guard lock(mutex_);
    if (seq.ok()) {
      ++acknowledged_;
      latencies_.Add(NowNs() - began);
    } else {
      status_ = seq.status();
    }
    if (seq.ok() && left_ > 0) {
      --left_;
      return true;
    }
    if (--in_flight_ == 0) ended_.notify_all();
    return false;
  }

  QueueWriter* const writer_;
  const std::string payload_;
  mutable std::mutex mutex_;
  std::condition_variable ended_;
  size_t in_flight_;
  uint64_t left_;
  uint64_t acknowledged_ = 0;
  Histogram latencies_;
  Status status_;
};

struct Appended {
  Latencies latencies;
  double entries_per_s = 0;
};

class MendingBench {
 public:
  explicit MendingBench(const Options& options)
      : options_(options), payload_(options.entry_bytes, '\0') {
    FillWithNoise(0, &payload_);
  }
  Status Run();

 private:
  Status Start();
  Status StartKeeper(quorum_queue::Grant grant);
  Result<std::unique_ptr<QueueWriter>> OpenWriter(core::StreamId stream);
  // One replica misses entries, and comes back.
  Status FallBehind();
  // For options_.seconds, trimming behind.
  Result<Appended> Append(size_t in_flight);
  Status Measure(const char* when);
  uint64_t MissingEntries() const;
  template <class Condition>
  Status Await(const char* what, Duration within, const Condition& condition);

  const Options options_;
  std::string payload_;
  core::Context context_;
  BenchGroup group_;
  std::unique_ptr<quorum_queue::LocalGrantStore> grants_;
  std::unique_ptr<QueueWriter> measured_;
  std::unique_ptr<QueueWriter> missed_;
  std::unique_ptr<quorum_queue::QueueKeeper> keeper_;
  Seq trim_next_;
};

Result<std::unique_ptr<QueueWriter>> MendingBench::OpenWriter(core::StreamId stream) {
  quorum_queue::QueueWriterOptions options;
  options.writer.stream = stream;
  options.replicas = group_.endpoints;
  const uint64_t bytes = 2 * options_.in_flight * (options_.entry_bytes + 1024);
  options.writer.window_bytes_max = std::max(options.writer.window_bytes_max, bytes);
  options.waiting_bytes_max = std::max(options.waiting_bytes_max, bytes);
  return QueueWriter::Open(context_, std::move(options), grants_.get());
}

Status MendingBench::StartKeeper(quorum_queue::Grant grant) {
  quorum_queue::QueueKeeperOptions options;
  options.region = "bench";
  options.grants = grants_.get();
  options.streams = {kMeasured, kMissed};
  std::vector<QueueClient::Endpoint> endpoints = group_.endpoints;
  for (auto& endpoint : endpoints) {
    endpoint.slot.group = static_cast<uint16_t>(grant.groups[0].id.value());
  }
  options.find_endpoints = [endpoints](const auto&) { return Result(endpoints); };
  options.grant = std::move(grant);
  ASSIGN_OR_RETURN(keeper_, quorum_queue::QueueKeeper::Start(context_, std::move(options)));
  keeper_->SetForeground(options_.busy);
  return Status::Ok();
}

Status MendingBench::Start() {
  ASSIGN_OR_RETURN(group_,
                   StartBenchGroup(options_.dir, kIncarnation, {"/proc/self/exe", "replica"}));
  const std::string file = options_.dir + "/GRANTS";
  RETURN_IF_ERROR(quorum_queue::LocalGrantStore::Create(file, kIncarnation, {group_.group}));
  ASSIGN_OR_RETURN(grants_, quorum_queue::LocalGrantStore::Open(file, kIncarnation));
  ASSIGN_OR_RETURN(quorum_queue::Grant keepers, grants_->TakeGrant());
  ASSIGN_OR_RETURN(measured_, OpenWriter(kMeasured));
  ASSIGN_OR_RETURN(missed_, OpenWriter(kMissed));
  return StartKeeper(std::move(keepers));
}

uint64_t MendingBench::MissingEntries() const {
  uint64_t entries = 0;
  for (const auto& lack : keeper_->Status().lacking) entries += lack.entries;
  return entries;
}

template <class Condition>
Status MendingBench::Await(const char* what, Duration within, const Condition& condition) {
  const Instant give_up = core::SteadyNow() + within;
  while (!condition()) {
    if (core::SteadyNow() > give_up) return Status::Unavailable(fmt::format("not seen: {}", what));
    std::this_thread::sleep_for(kLookEvery);
  }
  return Status::Ok();
}

Status MendingBench::FallBehind() {
  group_.replicas[kMended]->Kill();
  Load load(missed_.get(), payload_, options_.in_flight, options_.behind);
  load.Wait();
  RETURN_IF_ERROR(load.status());
  missed_.reset();  // it would send what it still has
  ASSIGN_OR_RETURN(group_.replicas[kMended], ChildProcess::Start(group_.argv[kMended]));
  return Await("the repair begins", kBeginWithin,
               [this] { return keeper_->Status().mended_entries > 0; });
}

Result<Appended> MendingBench::Append(size_t in_flight) {
  Load load(measured_.get(), payload_, in_flight);
  const Instant start = core::SteadyNow();
  double seconds = 0;
  while (seconds < options_.seconds) {
    std::this_thread::sleep_for(kLookEvery);
    measured_->Trim(trim_next_);
    trim_next_ = measured_->Status().committed;
    seconds = std::chrono::duration<double>(core::SteadyNow() - start).count();
  }
  const auto acknowledged = static_cast<double>(load.acknowledged());
  load.End();
  RETURN_IF_ERROR(load.status());
  return Appended{load.TakeLatencies(), acknowledged / seconds};
}

Status MendingBench::Measure(const char* when) {
  const uint64_t mended = keeper_->Status().mended_bytes;
  const Instant start = core::SteadyNow();
  ASSIGN_OR_RETURN(const Appended one, Append(1));
  ASSIGN_OR_RETURN(const Appended many, Append(options_.in_flight));
  const double seconds = std::chrono::duration<double>(core::SteadyNow() - start).count();
  fmt::print("{:<8}{:>10.0f}{:>10.0f}{:>12.0f}{:>14.1f}\n", when, one.latencies.p50,
             one.latencies.p99, many.entries_per_s,
             static_cast<double>(keeper_->Status().mended_bytes - mended) / seconds / 1e6);
  std::fflush(stdout);
  return Status::Ok();
}

Status MendingBench::Run() {
  RETURN_IF_ERROR(Start());
  RETURN_IF_ERROR(Append(options_.in_flight).status());  // the first segments are written ahead
  fmt::print("{:<8}{:>10}{:>10}{:>12}{:>14}\n", "", "P50 US", "P99 US", "ENTRIES/S", "MENDED MB/S");
  RETURN_IF_ERROR(Measure("before"));
  RETURN_IF_ERROR(FallBehind());
  RETURN_IF_ERROR(Measure("during"));
  if (MissingEntries() == 0) {
    return Status::BadRequest("the repair ended before it was measured; raise --behind");
  }
  keeper_->SetForeground(false);
  RETURN_IF_ERROR(Await("the replica is whole", kEndWithin,
                        [this] { return keeper_->Status().complete && MissingEntries() == 0; }));
  return Measure("after");
}

}  // namespace
}  // namespace homeport::bench

int main(int argc, char** argv) {
  using namespace homeport::bench;  // NOLINT
  if (argc == 4 && std::string_view(argv[1]) == "replica") return RunBenchReplica(argv[2], argv[3]);
  Options options;
  homeport::flags::App app("Measures appends while a replica that missed entries is repaired");
  app.add_option("--dir", options.dir, "new or empty directory for the replicas; removed")
      ->required();
  app.add_option("--size", options.entry_bytes, "bytes of an entry")->capture_default_str();
  app.add_option("--behind", options.behind, "entries that the replica misses")
      ->capture_default_str()
      ->check(homeport::flags::PositiveNumber());
  app.add_option("--inflight", options.in_flight, "entries in flight where the rate is measured")
      ->capture_default_str()
      ->check(homeport::flags::PositiveNumber());
  app.add_option("--seconds", options.seconds, "of each figure")->capture_default_str();
  app.add_flag("--busy", options.busy,
               "Slow the repair down, as a region's daemon does while a stream has "
               "4 MiB in flight");
  if (const auto exit_code = app.Parse(argc, argv)) return *exit_code;
  const homeport::core::Status status = MendingBench(options).Run();
  std::error_code ignored;
  std::filesystem::remove_all(options.dir, ignored);
  if (status.ok()) return 0;
  fmt::print(stderr, "mending_bench: {}\n", status.ToString());
  return 1;
}
