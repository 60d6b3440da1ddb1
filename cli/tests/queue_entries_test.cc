// queue inspect and dump, asked of three replicas; no daemon of a region runs.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <iterator>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "cli/local/make_cluster.h"
#include "cli/queue/queue.h"
#include "quorum_queue/protocol/codec.h"
#include "quorum_queue/protocol/grants.h"
#include "quorum_queue/server/replica_server.h"
#include "quorum_queue/tests/temp_dir.h"

namespace homeport::cli {
namespace {

using core::Seq;
using quorum_queue::StatusAnswer;

class QueueEntriesTest : public testing::Test {
 protected:
  QueueEntriesTest() {
    config_ = MakeCluster({.data = root_ + "/data", .regions = {"sh"}, .shards = 1}).value();
    for (size_t i = 0; i < 3; ++i) Start(i);
  }
  ~QueueEntriesTest() override {
    stop_ = true;
    for (std::thread& thread : threads_) thread.join();
    servers_.clear();
  }

  void Start(size_t replica) {
    quorum_queue::ReplicaServerOptions options;
    options.dir = root_ + "/data/sh/replica-" + std::to_string(replica + 1);
    options.endpoint = config_.regions[0].replicas[replica].endpoint;
    options.expected = quorum_queue::ReadIdentity(options.dir).value();
    options.log.segment_bytes = 512 << 10;
    options.log.record_bytes_max = 128 << 10;
    options.log.prepared_segments = 1;
    auto server = quorum_queue::ReplicaServer::Open(std::move(options));
    ASSERT_TRUE(server.ok()) << server.status();
    servers_.push_back(std::move(server).value());
    threads_.emplace_back([this, one = servers_.back().get()] { one->Run(stop_); });
  }

  // Of sh/0 all three have entry 4. They know that 1 to 3 are trimmed, and that 5 is committed.
  void LoseTheLastEntry() {
    const auto epoch = quorum_queue::MakeEpoch(1, 7);
    const quorum_queue::EntryRun run{.first = Seq(4),
                                     .epoch = epoch,
                                     .sizes = {0},
                                     .body = {},
                                     .checksum = quorum_queue::BodyChecksum({})};
    const core::StreamId stream(config_.regions[0].incarnation, core::ShardId(0));
    const quorum_queue::Append append{stream, epoch, {{epoch, Seq(1)}}, run, Seq(5), Seq(3)};
    const auto replicas = ReplicasOf(config_.regions[0]);
    const auto client =
        quorum_queue::QueueClient::Connect(context_, replicas, core::WhenDown::kQueue).value();
    for (const auto& replica : replicas) ASSERT_TRUE(client->Send(replica.slot, append));
    const auto all_know = [&] {
      const auto answers = AskReplicas<StatusAnswer>(
          context_, replicas, quorum_queue::StatusRequest{}, std::chrono::seconds(5));
      size_t know = 0;
      for (const auto& [slot, answer] : *answers) {
        know += !answer.streams.empty() && answer.streams[0].committed == Seq(5) ? 1 : 0;
      }
      return know == 3;
    };
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!all_know()) ASSERT_LT(std::chrono::steady_clock::now(), give_up);
  }

  struct Outcome {
    int exit_code = 0;
    std::vector<Json> lines;  // of stdout
  };
  Outcome Run(const std::string& command) {
    CommandLine line;
    line.globals.data = root_ + "/data";
    line.globals.format = Format::kJson;
    AddQueue(line);
    std::istringstream split(command);
    const std::vector<std::string> words(std::istream_iterator<std::string>{split}, {});
    std::vector<const char*> argv = {"homeport"};
    for (const std::string& word : words) argv.push_back(word.c_str());
    EXPECT_EQ(line.app.Parse(static_cast<int>(argv.size()), argv.data()), std::nullopt);
    testing::internal::CaptureStdout();
    Outcome outcome{.exit_code = line.action(), .lines = {}};
    std::istringstream out(testing::internal::GetCapturedStdout());
    for (std::string text; std::getline(out, text);) outcome.lines.push_back(Json::parse(text));
    return outcome;
  }

  const quorum_queue::TempDir dir_;
  const std::string root_ = dir_.path();
  ClusterConfig config_;
  core::Context context_;
  std::atomic<bool> stop_ = false;
  std::vector<std::unique_ptr<quorum_queue::ReplicaServer>> servers_;
  std::vector<std::thread> threads_;
};

TEST_F(QueueEntriesTest, TellsWhatIsTrimmedFromWhatIsHeldNowhere) {
  LoseTheLastEntry();
  const Outcome inspected = Run("queue inspect sh/0");
  EXPECT_EQ(inspected.exit_code, kExitFailed);
  ASSERT_EQ(inspected.lines.size(), 1u);
  EXPECT_EQ(inspected.lines[0]["entries"].size(), 1u);
  EXPECT_EQ(inspected.lines[0]["held_nowhere"], 5);
  EXPECT_FALSE(inspected.lines[0].contains("begins_at"));

  const Outcome dumped = Run("queue dump sh/0");
  EXPECT_EQ(dumped.exit_code, kExitFailed);
  ASSERT_EQ(dumped.lines.size(), 2u);
  EXPECT_EQ(dumped.lines[0]["seq"], 4);
  EXPECT_EQ(dumped.lines[1], (Json{{"stream", "sh/0"}, {"held_nowhere", 5}}));

  for (const char* verb : {"inspect", "dump"}) {
    const Outcome trimmed = Run(std::string("queue ") + verb + " sh/0 --from 2");
    EXPECT_EQ(trimmed.exit_code, core::ExitCode(core::Code::kTrimmed));
    ASSERT_EQ(trimmed.lines.size(), 1u);
    EXPECT_EQ(trimmed.lines[0]["begins_at"], 4);
    EXPECT_FALSE(trimmed.lines[0].contains("held_nowhere"));
  }
}

}  // namespace
}  // namespace homeport::cli
