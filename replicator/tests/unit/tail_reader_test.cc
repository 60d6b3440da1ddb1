#include "replicator/tail_reader.h"

#include <gtest/gtest.h>

#include "quorum_queue/tests/queue_test_util.h"

namespace homeport::replicator {
namespace {

namespace qq = quorum_queue;

const StreamId kStream(Incarnation(2), ShardId(0));

class TailReaderTest : public testing::Test {
 protected:
  TailReaderTest() {
    Run([&](Outbox* out) { tail_.ReadFrom(now_, Seq(3), out); });
  }
  template <typename Act>
  void Run(const Act& act) {
    std::vector<RegionEffect> effects;
    Outbox out(&effects, &stats_, &relay_tokens_);
    act(&out);
    for (RegionEffect& effect : effects) {
      if (auto* send = std::get_if<SendToQueue>(&effect)) {
        asked_ = send->replica;
        read_ = std::get<qq::Read>(send->request);
      } else if (auto* note = std::get_if<Note>(&effect)) {
        notes_.push_back(*note);
      }
    }
  }
  // What the replica that was asked last says of the entry `next`.
  void Answer(qq::ReadOutcome outcome, uint64_t next, uint64_t trimmed, qq::EntryRun run = {}) {
    qq::ReadAnswer answer;
    answer.stream = kStream;
    answer.session = read_.session;
    answer.outcome = outcome;
    answer.next = Seq(next);
    answer.committed = Seq(20);
    answer.trimmed = Seq(trimmed);
    if (!run.empty()) answer.runs.push_back(std::move(run));
    Run([&](Outbox* out) { tail_.Answer(now_, asked_, std::move(answer), out); });
  }
  void GoOn() {
    Run([&](Outbox* out) { tail_.GoOn(now_, out); });
  }

  RegionStats stats_;
  uint64_t relay_tokens_ = 0;
  Instant now_{std::chrono::seconds(1)};
  TailReader tail_{kStream, {0, 1, 2}, 1};
  uint8_t asked_ = 99;
  qq::Read read_;
  std::vector<Note> notes_;
};

TEST_F(TailReaderTest, PassesOverWhatIsGoneOnceAllBeforeItIsTakenAndWarns) {
  Answer(qq::ReadOutcome::kData, 3, 0, qq::MakeRun(3, 7, uint64_t{1}));
  for (int replica = 0; replica < 3; ++replica) Answer(qq::ReadOutcome::kTrimmed, 4, 9);
  EXPECT_EQ(tail_.Take().through, Seq(2)) << "the first pass saves no progress";
  GoOn();
  Answer(qq::ReadOutcome::kData, 3, 0, qq::MakeRun(3, 7, uint64_t{1}));
  for (int replica = 0; replica < 3; ++replica) Answer(qq::ReadOutcome::kTrimmed, 4, 9);
  GoOn();
  ASSERT_FALSE(tail_.empty());
  EXPECT_TRUE(notes_.empty());
  EXPECT_EQ(tail_.Take().through, Seq(3));
  GoOn();
  EXPECT_EQ(read_.from, Seq(10));
  ASSERT_EQ(notes_.size(), 1u);
  EXPECT_EQ(notes_[0].kind, "tail_trimmed");
  EXPECT_TRUE(notes_[0].is_trouble);
  Answer(qq::ReadOutcome::kData, 10, 9, qq::MakeRun(10, 7, uint64_t{1}));
  EXPECT_EQ(tail_.Take().through, Seq(3)) << "ahead, which ends at what is no entry";
  tail_.Settled(now_, Seq(50));
  Run([&](Outbox* out) { tail_.Spread(now_, Seq(49), out); });
  EXPECT_TRUE(tail_.holds_others());
  Run([&](Outbox* out) { tail_.Spread(now_, Seq(50), out); });
  EXPECT_FALSE(tail_.holds_others());
  Answer(qq::ReadOutcome::kData, 10, 9, qq::MakeRun(10, 7, uint64_t{1}));
  EXPECT_EQ(tail_.Take().through, Seq(10));
}

TEST_F(TailReaderTest, AwaitsTheMarkOnlyWhileReplicasAnswer) {
  for (int replica = 0; replica < 3; ++replica) {
    EXPECT_TRUE(tail_.holds_others());
    Answer(qq::ReadOutcome::kTrimmed, 3, 9);
  }
  GoOn();
  now_ += std::chrono::hours(1);
  for (int second = 0; second <= 600; ++second, now_ += std::chrono::seconds(1)) {
    ASSERT_FALSE(tail_.is_settling()) << second;
    Answer(qq::ReadOutcome::kIdle, 10, 9);
  }
  ASSERT_TRUE(tail_.is_settling());
  tail_.Settled(now_, Seq(50));
  Run([&](Outbox* out) { tail_.Spread(now_ + std::chrono::minutes(1), Seq(0), out); });
  EXPECT_FALSE(tail_.holds_others()) << "nor does it await other regions for ever";
}

}  // namespace
}  // namespace homeport::replicator
