#include "coordination/registry/takeover_registry.h"

#include <gtest/gtest.h>

#include "coordination/registry/takeover_clerk.h"
#include "coordination/store/memory_coordination.h"
#include "coordination/tests/ask_at_once.h"

namespace homeport::coordination {
namespace {

using core::Code;
using core::Cut;
using core::Incarnation;
using core::Instant;
using core::Seq;
using core::ShardId;
using core::Status;
using core::StreamId;
using std::chrono::seconds;

const Incarnation kSh(1), kHk(2), kCa(3);
const std::vector<IncarnationRecord> kRegions = {{kSh, "sh", IncarnationState::kLive, {}},
                                                 {kHk, "hk", IncarnationState::kLive, {}},
                                                 {kCa, "ca", IncarnationState::kLive, {}}};
const StreamId kStream(kSh, ShardId(0));

class TakeoverRegistryTest : public testing::Test {
 protected:
  TakeoverRegistryTest()
      : store_({.cluster = "c"}, Instant(seconds(1))), client_(store_.NewClient()) {}
  Status Run(RecordChange& change) {
    while (!change.result()) {
      auto request = change.Next(store_.now());
      if (!request) return Status::Unavailable("it waits");
      change.OnAnswer(store_.now(), AskAtOnce(*client_, std::move(*request)));
    }
    return *change.result();
  }
  Token Next() { return Token(last_ += 1000); }
  RowMap Rows() {
    const Answer answer = AskAtOnce(*client_, List{"", ""});
    RowMap rows;
    for (const Row& row : std::get<coordination::Rows>(answer).rows) rows[row.key] = row;
    return rows;
  }
  TakeoverView View() {
    auto view = ReadTakeoverView(Rows(), kRegions);
    EXPECT_TRUE(view.ok()) << view.status();
    return std::move(view).value();
  }
  Status Begin(std::vector<Incarnation> dead, Incarnation heir, uint64_t order) {
    BeginTakeover begin({std::move(dead), heir, "ann@ops1", core::WallMs(0), order}, kRegions,
                        Next());
    const Status status = Run(begin);
    if (status.ok()) attempt_ = begin.attempt();
    return status;
  }
  Status Tell(Incarnation region, uint64_t seq, bool confirmed = false) {
    WriteTakeoverAnswer answer(region, {attempt_, confirmed, {{kStream, Seq(seq)}}}, Next());
    return Run(answer);
  }
  Status Advance() {
    AdvanceTakeover advance(Rows(), kRegions, core::WallMs(7), Next());
    return Run(advance);
  }
  Status Abort(uint64_t attempt) {
    AbortTakeover abort(attempt, "bob@ops2", Next());
    return Run(abort);
  }

  MemoryCoordination store_;
  std::unique_ptr<CoordinationStore> client_;
  uint64_t last_ = 0;
  uint64_t attempt_ = 0;
};

TEST_F(TakeoverRegistryTest, ATakeoverGoesFromAnswersToCutsToItsCommit) {
  ASSERT_TRUE(Begin({kSh}, kHk, 1).ok());
  EXPECT_EQ(View().Awaited(), (std::vector{kHk, kCa}));
  ASSERT_TRUE(Tell(kHk, 5).ok());
  EXPECT_EQ(Advance().code(), Code::kUnavailable) << "ca has not answered";
  ASSERT_TRUE(Tell(kCa, 8).ok());
  ASSERT_TRUE(Advance().ok());
  const auto filling = View();
  ASSERT_TRUE(filling.record.state.attempt->filling);
  EXPECT_EQ(filling.record.state.attempt->cuts, (std::vector<Cut>{{kStream, Seq(8)}}));
  EXPECT_EQ(filling.Awaited(), (std::vector{kHk, kCa}));
  ASSERT_TRUE(Tell(kHk, 0, true).ok());
  EXPECT_EQ(Advance().code(), Code::kUnavailable) << "ca has not confirmed";
  ASSERT_TRUE(Tell(kCa, 0, true).ok());
  ASSERT_TRUE(Advance().ok());
  const auto done = View();
  EXPECT_FALSE(done.record.state.attempt);
  ASSERT_EQ(done.record.state.committed.count(), 1u);
  EXPECT_EQ(done.record.state.committed.HeirOf(kSh), kHk);
  EXPECT_EQ(done.record.state.committed.CutOf(kStream), Seq(8));
  EXPECT_EQ(done.incarnations.at(kSh).state, IncarnationState::kDead);
  EXPECT_EQ(done.incarnations.at(kSh).since, core::WallMs(7));
  RegisterIncarnation again(kRegions[0], Next());
  EXPECT_EQ(Run(again).code(), Code::kFenced) << "it never serves again";
}

TEST_F(TakeoverRegistryTest, WhoCannotTakeOverIsRefused) {
  EXPECT_EQ(Begin({kSh}, kSh, 1).code(), Code::kBadRequest);
  EXPECT_EQ(Begin({}, kHk, 1).code(), Code::kBadRequest);
  EXPECT_EQ(Begin({kSh}, Incarnation(9), 1).code(), Code::kBadRequest);
  EXPECT_EQ(Begin({Incarnation(9)}, kHk, 1).code(), Code::kBadRequest);
  ASSERT_TRUE(Begin({kSh, kCa}, kHk, 1).ok());
  ASSERT_TRUE(Tell(kHk, 1).ok());
  ASSERT_TRUE(Advance().ok());
  ASSERT_TRUE(Tell(kHk, 1, true).ok());
  ASSERT_TRUE(Advance().ok()) << "nobody else is left to answer";
  const Status dead = Begin({kHk}, kCa, 2);
  EXPECT_EQ(dead.code(), Code::kRefused);
  EXPECT_NE(dead.message().find("ca has been dead since"), std::string::npos) << dead;
}

TEST_F(TakeoverRegistryTest, OfTwoOperatorsOneWinsAndTheOtherHearsWho) {
  // Both have read that there is none before either writes.
  BeginTakeover first({{kSh}, kHk, "ann@ops1", core::WallMs(0), 1}, kRegions, Next());
  BeginTakeover second({{kSh}, kCa, "bob@ops2", core::WallMs(0), 2}, kRegions, Next());
  std::optional<Request> sets[2];
  for (int i = 0; i < 2; ++i) {
    RecordChange& change = i == 0 ? static_cast<RecordChange&>(first) : second;
    while (!sets[i]) {
      auto request = change.Next(store_.now());
      ASSERT_TRUE(request);
      if (std::holds_alternative<CompareAndSet>(*request)) {
        sets[i] = std::move(request);
      } else {
        change.OnAnswer(store_.now(), AskAtOnce(*client_, std::move(*request)));
      }
    }
  }
  first.OnAnswer(store_.now(), AskAtOnce(*client_, *sets[0]));
  second.OnAnswer(store_.now(), AskAtOnce(*client_, *sets[1]));
  EXPECT_TRUE(Run(first).ok());
  const Status refused = Run(second);
  EXPECT_EQ(refused.code(), Code::kRefused);
  EXPECT_NE(refused.message().find("of sh to hk (attempt 1), started by ann@ops1 at 1970"),
            std::string::npos)
      << refused;
}

TEST_F(TakeoverRegistryTest, WhoAsksAgainFindsHisOwnAttempt) {
  ASSERT_TRUE(Begin({kSh}, kHk, 5).ok());
  ASSERT_TRUE(Begin({kSh}, kHk, 5).ok()) << "the answer to the first was lost";
  EXPECT_EQ(attempt_, 1u);
  ASSERT_TRUE(Abort(1).ok());
  ASSERT_TRUE(Begin({kSh}, kHk, 5).ok());
  EXPECT_FALSE(View().record.state.attempt) << "it is over, and not begun a second time";
}

TEST_F(TakeoverRegistryTest, AnAbortedAttemptIsOverAndItsNumberNeverComesAgain) {
  ASSERT_TRUE(Begin({kSh}, kHk, 1).ok());
  ASSERT_TRUE(Tell(kHk, 5).ok());
  ASSERT_TRUE(Abort(1).ok());
  EXPECT_EQ(View().record.aborted_by, "bob@ops2");
  EXPECT_TRUE(Abort(1).ok()) << "twice is once";
  EXPECT_EQ(Abort(2).code(), Code::kRefused);
  ASSERT_TRUE(Begin({kSh}, kHk, 2).ok());
  EXPECT_EQ(attempt_, 2u);
  EXPECT_EQ(View().Awaited(), (std::vector{kHk, kCa})) << "an answer to the first is none to this";
  attempt_ = 1;
  ASSERT_TRUE(Tell(kCa, 3).ok()) << "late, and nothing to anybody";
  EXPECT_EQ(View().Awaited(), (std::vector{kHk, kCa}));
}

TEST_F(TakeoverRegistryTest, ACommittedTakeoverIsNotAborted) {
  ASSERT_TRUE(Begin({kSh, kCa}, kHk, 1).ok());
  ASSERT_TRUE(Tell(kHk, 1, true).ok());
  ASSERT_TRUE(Advance().ok());
  ASSERT_TRUE(Advance().ok());
  EXPECT_EQ(Abort(1).code(), Code::kRefused);
}

TEST_F(TakeoverRegistryTest, WhoHoldsALeaseIsWaitedFor) {
  const auto lease = std::get<Leased>(AskAtOnce(*client_, GrantLease{seconds(10)})).lease;
  (void)AskAtOnce(*client_,
                  CompareAndSet{Next(), {{LeaseKey(kSh), Revision(0), Write{"", lease}}}});
  ASSERT_TRUE(Begin({kSh, kCa}, kHk, 1).ok());
  ASSERT_TRUE(Tell(kHk, 1, true).ok());
  ASSERT_TRUE(Advance().ok());
  const Status held = Advance();
  EXPECT_EQ(held.code(), Code::kUnavailable);
  EXPECT_NE(held.message().find("sh still holds its lease"), std::string::npos) << held;
  store_.Advance(store_.now() + seconds(10));
  EXPECT_TRUE(Advance().ok());
}

// Nobody looks on when a region is given up without an operator.
TEST_F(TakeoverRegistryTest, OneThatHasItsLeaseAgainIsNotGivenUp) {
  const auto lease = std::get<Leased>(AskAtOnce(*client_, GrantLease{seconds(10)})).lease;
  (void)AskAtOnce(*client_,
                  CompareAndSet{Next(), {{LeaseKey(kSh), Revision(0), Write{"", lease}}}});
  const auto begin = [&] {
    BeginTakeover change({{kSh}, kHk, "nobody", core::WallMs(0), 1, true}, kRegions, Next());
    return Run(change);
  };
  const Status held = begin();
  EXPECT_EQ(held.code(), Code::kRefused);
  EXPECT_NE(held.message().find("sh holds its lease again"), std::string::npos) << held;
  EXPECT_FALSE(View().record.state.attempt.has_value());
  store_.Advance(store_.now() + seconds(10));
  EXPECT_TRUE(begin().ok());
}

TEST_F(TakeoverRegistryTest, ARegionJoinsWhenNoneIsBeingTakenOver) {
  for (const IncarnationRecord& known : kRegions) {
    RegisterIncarnation live(known, Next());
    ASSERT_TRUE(Run(live).ok());
  }
  ASSERT_TRUE(Begin({kSh}, kHk, 1).ok());
  ClaimIncarnation claim("new", core::WallMs(1), Next());
  ASSERT_TRUE(Run(claim).ok());
  EXPECT_EQ(View().Awaited(), (std::vector{kHk, kCa})) << "it has no data yet";
  const auto join = [&] {
    RegisterIncarnation live({claim.number(), "new", IncarnationState::kLive, core::WallMs(2)},
                             Next());
    return Run(live);
  };
  EXPECT_EQ(join().code(), Code::kUnavailable);
  ASSERT_TRUE(Abort(attempt_).ok());
  ASSERT_TRUE(join().ok());
  ASSERT_TRUE(Begin({kSh}, kHk, 2).ok());
  EXPECT_EQ(View().Awaited(), (std::vector{kHk, kCa, claim.number()}));
}

// One that was in the configuration, and had never started.
TEST_F(TakeoverRegistryTest, ARegionThatIsMadeKnownMeanwhileMustAnswerToo) {
  ASSERT_TRUE(Begin({kSh, kCa}, kHk, 1).ok());
  ASSERT_TRUE(Tell(kHk, 1).ok());
  AdvanceTakeover advance(Rows(), kRegions, core::WallMs(7), Next());
  const core::Incarnation late(40);
  RegisterIncarnation live({late, "late", IncarnationState::kLive, core::WallMs(2)}, Next());
  ASSERT_TRUE(Run(live).ok());
  EXPECT_EQ(Run(advance).code(), Code::kUnavailable);
  EXPECT_EQ(View().Awaited(), std::vector{late});
}

TEST_F(TakeoverRegistryTest, RecordsSurviveTheirBytesAndOthersAreCorrupt) {
  TakeoverRecord record;
  record.state.attempt = core::TakeoverAttempt{7, {kSh}, kHk, true, {{kStream, Seq(3)}}};
  record.last_attempt = 7;
  record.order = 99;
  record.by = "ann@ops1";
  record.at = core::WallMs(5);
  record.aborted_by = "bob";
  const auto read = DecodeTakeoverRecord(EncodeTakeoverRecord(record));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, record);
  const TakeoverAnswer answer{7, true, {{kStream, Seq(3)}}};
  const auto read_answer = DecodeTakeoverAnswer(EncodeTakeoverAnswer(answer));
  ASSERT_TRUE(read_answer.ok());
  EXPECT_EQ(*read_answer, answer);
  EXPECT_EQ(DecodeTakeoverRecord("junk").status().code(), Code::kCorrupt);
  EXPECT_EQ(DecodeTakeoverAnswer("junk").status().code(), Code::kCorrupt);
  const TakeoverAnswer unordered{7, true, {{StreamId(kSh, ShardId(1)), Seq(3)}, {kStream, Seq(1)}}};
  EXPECT_EQ(DecodeTakeoverAnswer(EncodeTakeoverAnswer(unordered)).status().code(), Code::kCorrupt);
}

}  // namespace
}  // namespace homeport::coordination
