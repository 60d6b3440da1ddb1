// A shard reads a stream beside its work, and nobody listens for the replica that it asks first.
#include <gtest/gtest.h>

#include "core/messaging/model/keys.h"
#include "replicator/tests/shard_bench.h"

namespace homeport::replicator {
namespace {

namespace qq = quorum_queue;
using std::chrono::milliseconds;
using std::chrono::seconds;

class UnreachableReplicasTest : public testing::Test {
 protected:
  // The last that the shard sent to a replica of `region` to read there.
  std::optional<SendToQueue> TakeRead(Incarnation region) {
    std::optional<SendToQueue> read;
    for (SendToQueue& sent : std::exchange(bench_.requests, {})) {
      if (sent.region == region && std::holds_alternative<qq::Read>(sent.request)) {
        read = std::move(sent);
      }
    }
    return read;
  }
  void TellNotSent(const qq::Read& read) {
    std::vector<RegionEffect> effects;
    uint64_t relay_tokens = 0;
    Outbox out(&effects, &bench_.stats, &relay_tokens);
    bench_.shard->ReadNotSent(bench_.now, {read.stream, read.session}, &out);
    for (RegionEffect& effect : effects) {
      if (auto* send = std::get_if<SendToQueue>(&effect)) bench_.requests.push_back(*send);
    }
  }
  // In simulated time, until another replica than the first is asked.
  core::Duration TimeToTheNext(Incarnation region) {
    const Instant begin = bench_.now;
    for (; bench_.now - begin < seconds(10); bench_.Pass(milliseconds(1))) {
      const std::optional<SendToQueue> sent = TakeRead(region);
      if (!sent.has_value()) continue;
      if (sent->replica != 0) break;
      TellNotSent(std::get<qq::Read>(sent->request));
    }
    return bench_.now - begin;
  }

  ShardBench bench_;
};

TEST_F(UnreachableReplicasTest, WhoKeepsIntentsForARegionThatIsAwayAsksTheNextAtOnce) {
  bench_.StartReady();
  bench_.SetAway({{kThere, Seq(0)}});
  EXPECT_LT(TimeToTheNext(kHere), milliseconds(100));
}

TEST_F(UnreachableReplicasTest, TheHeirOfADeadRegionAsksTheNextAtOnce) {
  core::Takeovers takeovers;
  ASSERT_TRUE(takeovers.Learn({1, {kThere}, kHere, {{{kThere, ShardId(0)}, Seq(5)}}}).ok());
  core::WriteBatch known;
  known.Put(core::TakeoversKey(), core::EncodeTakeovers(takeovers));
  ASSERT_TRUE(bench_.store.Write(known).ok());
  bench_.options.takeovers = &takeovers;
  bench_.options.others = {{kThere, RegionReplicas()}};
  bench_.StartReady();
  for (int turn = 0; turn < 10 && !bench_.shard->Plays(kThere); ++turn) {
    bench_.Commit();
    bench_.Pass(milliseconds(5));
  }
  ASSERT_TRUE(bench_.shard->Plays(kThere));
  bench_.EndOfTurn();  // begins to read
  EXPECT_LT(TimeToTheNext(kThere), milliseconds(100));
}

}  // namespace
}  // namespace homeport::replicator
