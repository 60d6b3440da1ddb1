#include "replicator/command_batcher.h"

#include <gtest/gtest.h>

#include "replicator/tests/chat.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {
namespace {

using std::chrono::microseconds;

class CommandBatcherTest : public testing::Test {
 protected:
  static constexpr milliseconds kLingerMax{3};

  // So many commands come in one turn. Answers how many go at its end.
  size_t Turn(size_t commands) {
    for (size_t i = 0; i < commands; ++i) batcher_.Add({Ticket(++came_), core::NewUin{}});
    const std::vector<Execute> batch = batcher_.TakeDue(now_);
    for (const Execute& command : batch) EXPECT_EQ(command.ticket, Ticket(++went_));
    return batch.size();
  }
  void AnswerAllAfter(core::Duration time) {
    now_ += time;
    while (answered_ < went_) batcher_.Answered(now_, Ticket(++answered_));
  }
  // So many callers send together, again and again. The last batch has just been answered.
  void RunCallers(size_t callers, core::Duration commit_time) {
    for (int i = 0; i < 100; ++i) {
      ASSERT_EQ(Turn(callers), callers);
      AnswerAllAfter(commit_time);
    }
  }

  CommandBatcher batcher_{kLingerMax};
  Instant now_{};
  uint64_t came_ = 0;
  uint64_t went_ = 0;
  uint64_t answered_ = 0;
};

TEST_F(CommandBatcherTest, OneCallerAloneNeverWaits) {
  RunCallers(1, milliseconds(1));
  EXPECT_EQ(batcher_.NextDeadline(), std::nullopt);
}

TEST_F(CommandBatcherTest, CallersGoWhenAllAreBack) {
  RunCallers(3, milliseconds(1));
  EXPECT_EQ(Turn(1), 0u);
  EXPECT_EQ(Turn(1), 0u);
  EXPECT_EQ(Turn(1), 3u);
}

TEST_F(CommandBatcherTest, WhoComesDuringACommitGoesWithItsCallersNextCommand) {
  RunCallers(1, milliseconds(1));
  EXPECT_EQ(Turn(1), 1u);
  EXPECT_EQ(Turn(1), 0u);
  AnswerAllAfter(milliseconds(1));
  EXPECT_EQ(Turn(0), 0u);
  EXPECT_EQ(Turn(1), 2u);
}

TEST_F(CommandBatcherTest, CallersWhoHaveLeftAreWaitedForOnce) {
  RunCallers(3, milliseconds(2));
  EXPECT_EQ(Turn(1), 0u);
  now_ += kLingerMax - milliseconds(2);
  EXPECT_EQ(batcher_.NextDeadline(), now_);
  EXPECT_EQ(Turn(0), 1u);
  AnswerAllAfter(milliseconds(2));
  EXPECT_EQ(Turn(1), 1u);
}

TEST_F(CommandBatcherTest, AfterAQuietTimeNothingWaits) {
  RunCallers(3, milliseconds(1));
  now_ += kLingerMax;
  EXPECT_EQ(Turn(1), 1u);
}

TEST_F(CommandBatcherTest, EnoughGoThoughOthersAreUnderWay) {
  EXPECT_EQ(Turn(1000), 1000u);
  EXPECT_EQ(Turn(CommandBatcher::kEnough - 1), 0u);
  EXPECT_EQ(Turn(1), CommandBatcher::kEnough);
}

TEST_F(CommandBatcherTest, FastDisksMakeTheWaitShortEvenAfterAStall) {
  RunCallers(2, seconds(5));
  RunCallers(2, microseconds(100));
  EXPECT_EQ(Turn(1), 0u);
  now_ += microseconds(199);
  EXPECT_EQ(Turn(0), 0u);
  now_ += microseconds(2);
  EXPECT_EQ(Turn(0), 1u);
}

TEST_F(CommandBatcherTest, ABatchThatHangsHoldsOthersUpForTheLimitOnly) {
  EXPECT_EQ(Turn(1), 1u);
  EXPECT_EQ(Turn(1), 0u);
  now_ += kLingerMax;
  EXPECT_EQ(batcher_.NextDeadline(), now_);
  EXPECT_EQ(Turn(0), 1u);
}

TEST_F(CommandBatcherTest, WithALimitOfZeroNothingWaits) {
  CommandBatcher off(core::Duration(0));
  for (uint64_t ticket = 1; ticket <= 3; ++ticket) {
    off.Add({Ticket(ticket), core::NewUin{}});
    EXPECT_EQ(off.TakeDue(now_).size(), 1u);
  }
}

// In a region one command is under way, and the next waits for company.
class LingeringTest : public testing::Test {
 protected:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.linger_max = milliseconds(100);
    return options;
  }
  void SetUp() override {
    ASSERT_TRUE(world_.RunToRest(seconds(10)));
    world_.RunFor(seconds(1));
    const uint64_t before = batches();
    for (uint64_t id = 1; id <= 2; ++id) {
      world_.Try(0, core::SendMessage{alice_, core::ClientMessageId(id), alice_, false, "hello"},
                 [this](const core::CommandResult& result) { answers_.push_back(result.status); });
      world_.Tell(0, EndOfTurn{});
    }
    ASSERT_EQ(batches(), before + 1);
  }
  uint64_t batches() { return world_.region(0).stats().command_batches; }

  std::vector<core::Status> answers_;
  World world_{Options()};
  const Uin alice_ = world_.MustCreate(0, AccountKind::kUser, "alice");
};

TEST_F(LingeringTest, ItCountsAsQueuedAndGoesThoughNobodyComes) {
  const ShardId shard = core::ShardOf(alice_, world_.shards());
  EXPECT_EQ(world_.region(0).Status().shards[shard.value()].commands_queued, 1u);
  world_.RunFor(milliseconds(100));
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_TRUE(answers_[1].ok()) << answers_[1];
}

TEST_F(LingeringTest, ItIsRefusedWhenTheRegionStops) {
  quorum_queue::Fenced fenced;
  fenced.stream = StreamId(world_.incarnation(0), ShardId(0));
  fenced.promised = core::WriterEpoch(UINT64_MAX);
  std::vector<RegionEffect> effects;
  world_.region(0).Step(world_.now(), QueueAnswer{world_.incarnation(0), 0, fenced}, &effects);
  std::vector<Code> codes;
  for (const RegionEffect& effect : effects) {
    if (const auto* done = std::get_if<Done>(&effect)) codes.push_back(done->result.status.code());
  }
  EXPECT_EQ(codes, std::vector<Code>(2, Code::kUnavailable));
}

}  // namespace
}  // namespace homeport::replicator
