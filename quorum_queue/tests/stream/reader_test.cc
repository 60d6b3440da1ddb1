#include "quorum_queue/stream/reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <optional>

#include "quorum_queue/tests/queue_test_util.h"

namespace homeport::quorum_queue {
namespace {

using std::chrono::milliseconds;
using Seqs = std::vector<uint64_t>;

core::Instant At(int64_t ms) {
  return core::Instant(milliseconds(1000 + ms));
}

class ReaderTest : public testing::Test {
 protected:
  ReaderTest() { Make({}); }

  void Make(ReaderOptions options) {
    options.stream = kTestStream;
    options.session_base = 100;
    reader = std::make_unique<Reader>(options);
  }
  void Step(ReaderEvent event) {
    std::vector<ReaderEffect> effects;
    reader->Step(At(now_ms), std::move(event), &effects);
    for (ReaderEffect& effect : effects) {
      if (auto* send = std::get_if<SendRead>(&effect)) {
        reads.push_back(*send);
      } else if (auto* deliver = std::get_if<DeliverEffect>(&effect)) {
        for (Seq seq = deliver->run.first; seq <= deliver->run.last(); ++seq) {
          delivered.push_back(seq.value());
          payloads.push_back(std::string(SliceRun(deliver->run, seq, 1).body.view()));
        }
      } else if (auto* gone = std::get_if<TrimmedEffect>(&effect)) {
        trimmed = gone->first;
      } else {
        nowhere.push_back(std::get<HeldNowhereEffect>(effect).seq.value());
      }
    }
  }
  void Start() { Step(ReaderTick{}); }
  void TickAt(int64_t ms) {
    now_ms = ms;
    Step(ReaderTick{});
  }
  // An answer of the session last asked for, by its replica.
  ReadAnswer Answer(ReadOutcome outcome, uint64_t next) {
    ReadAnswer answer;
    answer.stream = kTestStream;
    answer.session = reads.back().read.session;
    answer.outcome = outcome;
    answer.next = Seq(next);
    answer.committed = Seq(100);
    return answer;
  }
  void Receive(ReadAnswer answer) {
    Step(ReadAnswerReceived{reads.back().replica, std::move(answer)});
  }
  void NotSent() { Step(ReadNotSent{kTestStream, reads.back().read.session}); }
  void Data(uint64_t first, uint64_t count, uint64_t sent_bytes = 0) {
    ReadAnswer answer = Answer(ReadOutcome::kData, first);
    answer.runs = {MakeRun(first, 1, count)};
    answer.sent_bytes = sent_bytes;
    Receive(std::move(answer));
  }
  void HasNot(ReadOutcome outcome, uint64_t next, uint64_t trimmed_through = 0) {
    ReadAnswer answer = Answer(outcome, next);
    answer.trimmed = Seq(trimmed_through);
    Receive(std::move(answer));
  }

  int64_t now_ms = 0;
  std::unique_ptr<Reader> reader;
  std::vector<SendRead> reads;
  Seqs delivered;
  std::vector<std::string> payloads;
  Seqs nowhere;
  std::optional<Seq> trimmed;
};

TEST_F(ReaderTest, AsksTheNearestAtOnce) {
  EXPECT_EQ(reader->NextDeadline(), core::Instant{});
  Start();
  ASSERT_EQ(reads.size(), 1u);
  EXPECT_EQ(reads[0].replica, 0);
  EXPECT_EQ(reads[0].read.session, 100u);
  EXPECT_EQ(reads[0].read.from, Seq(1));
  EXPECT_EQ(reads[0].read.credit_bytes, 64u << 10);
}

TEST_F(ReaderTest, DeliversInOrderAndOnce) {
  Start();
  Data(1, 2);
  Data(3, 1);
  Data(3, 1);
  EXPECT_EQ(delivered, (Seqs{1, 2, 3}));
  EXPECT_EQ(payloads[2], "3/1");
  EXPECT_EQ(reader->Status().next, Seq(4));
  EXPECT_EQ(reader->Status().committed, Seq(100));
}

TEST_F(ReaderTest, TrimsWhatItHadAlready) {
  Start();
  Data(1, 3);
  Data(2, 4);
  EXPECT_EQ(delivered, (Seqs{1, 2, 3, 4, 5}));
  EXPECT_EQ(payloads[3], "4/1");
}

TEST_F(ReaderTest, AGapOpensANewSessionAtTheMissingSeq) {
  Start();
  Data(1, 2);
  Data(4, 1);
  EXPECT_EQ(delivered, (Seqs{1, 2}));
  ASSERT_EQ(reads.size(), 2u);
  EXPECT_EQ(reads[1].replica, 0);
  EXPECT_EQ(reads[1].read.session, 101u);
  EXPECT_EQ(reads[1].read.from, Seq(3));
  EXPECT_EQ(reads[1].read.received_bytes, 0u);
}

TEST_F(ReaderTest, AGapInsideAnAnswerIsAGap) {
  Start();
  ReadAnswer answer = Answer(ReadOutcome::kData, 1);
  answer.runs = {MakeRun(1, 1, 1), MakeRun(3, 1, 1)};
  Receive(answer);
  EXPECT_EQ(delivered, Seqs{1});
  // Nothing of use came before in this session: asked for with the renewal.
  TickAt(500);
  EXPECT_EQ(reads.back().read.session, 101u);
  EXPECT_EQ(reads.back().read.from, Seq(2));
}

TEST_F(ReaderTest, AnIdleAnswerThatIsAheadShowsALostOne) {
  Start();
  Data(1, 2);
  Receive(Answer(ReadOutcome::kIdle, 5));
  EXPECT_EQ(reads.back().read.session, 101u);
  EXPECT_EQ(reads.back().read.from, Seq(3));
}

TEST_F(ReaderTest, AReplicaThatAlwaysAnswersWithAGapDoesNotKeepUsBusy) {
  Start();
  for (int i = 0; i < 10; ++i) Data(7, 1);
  EXPECT_EQ(reads.size(), 1u);
}

TEST_F(ReaderTest, IgnoresOlderSessionsOtherReplicasAndOtherStreams) {
  Start();
  Data(1, 1);
  ReadAnswer old = Answer(ReadOutcome::kData, 2);
  old.runs = {MakeRun(2, 1, 1)};
  Data(5, 1);  // a gap: session 101
  Receive(old);
  ReadAnswer other = Answer(ReadOutcome::kData, 2);
  other.runs = {MakeRun(2, 1, 1)};
  Step(ReadAnswerReceived{1, other});
  other.stream = StreamId::FromValue(5);
  Step(ReadAnswerReceived{0, other});
  EXPECT_EQ(delivered, Seqs{1});
}

TEST_F(ReaderTest, RenewsAtHalfTheCredit) {
  ReaderOptions options;
  options.credit_bytes = 64 * 256;
  Make(options);
  Start();
  ASSERT_EQ(reads[0].read.credit_bytes, 256u);
  now_ms = 450;  // neither soon nor late
  Data(1, 1, 127);
  EXPECT_EQ(reads.size(), 1u);
  Data(2, 1, 128);
  ASSERT_EQ(reads.size(), 2u);
  EXPECT_EQ(reads[1].read.session, 100u);
  EXPECT_EQ(reads[1].read.from, Seq(3));
  EXPECT_EQ(reads[1].read.received_bytes, 128u);
  now_ms = 900;
  Data(3, 1, 255);
  EXPECT_EQ(reads.size(), 2u);
  Data(4, 1, 256);
  EXPECT_EQ(reads.size(), 3u);
}

TEST_F(ReaderTest, TheCreditGrowsWhileWhatItAllowsComesSoon) {
  Start();
  uint64_t bytes = 0;
  for (uint64_t seq = 1; seq <= 50; ++seq) Data(seq, 1, bytes += 256 << 10);
  EXPECT_EQ(reads.back().read.credit_bytes, 4u << 20);
  now_ms += 1000;
  for (uint64_t seq = 51; seq <= 80; ++seq) Data(seq, 1, bytes += 256 << 10);
  EXPECT_EQ(reads.back().read.credit_bytes, 4u << 20) << "one was late, all others were not";
}

// An entry that is late because nobody wrote it says nothing of the line.
TEST_F(ReaderTest, TheCreditStaysWhileEntriesComeSeldom) {
  Start();
  uint64_t bytes = 0;
  uint64_t seq = 1;
  for (; seq <= 8; ++seq) Data(seq, 1, bytes += 64 << 10);
  const uint64_t credit_bytes = reads.back().read.credit_bytes;
  for (; seq <= 40; ++seq) {
    now_ms += 900;
    ReadAnswer answer = Answer(ReadOutcome::kData, seq);
    answer.committed = Seq(seq);  // there is no more
    answer.runs = {MakeRun(seq, 1, 1)};
    answer.sent_bytes = bytes += 64 << 10;
    Receive(std::move(answer));
  }
  EXPECT_GE(reads.back().read.credit_bytes, credit_bytes);
}

// Readers of many streams, and replicas that have more than they may send, at two ends of one line.
class NarrowLine {
 public:
  explicit NarrowLine(int bytes_per_ms) : bytes_per_ms_(bytes_per_ms) {
    ReaderOptions options;
    options.stream = kTestStream;
    for (End& end : ends_) end.reader = std::make_unique<Reader>(options);
  }
  void Run(int64_t until_ms) {
    for (; now_ms_ < until_ms; ++now_ms_) {
      for (; !asked_.empty() && asked_.front().at_ms <= now_ms_; asked_.pop_front()) {
        OnRead(asked_.front().end, asked_.front().sent);
      }
      for (; !answered_.empty() && answered_.front().at_ms <= now_ms_; answered_.pop_front()) {
        Step(answered_.front().end, std::move(answered_.front().received));
      }
      for (size_t end = 0; end < ends_.size(); ++end) {
        const auto deadline = ends_[end].reader->NextDeadline();
        if (deadline && *deadline <= At(now_ms_)) Step(end, ReaderTick{});
      }
    }
  }
  int64_t sent() const { return sent_; }
  int64_t delivered() const { return delivered_; }

 private:
  static constexpr int kEntryBytes = 10'000;
  static constexpr int kDelayMs = 100;
  struct Feed {
    uint64_t session = 0;
    Seq next;
    uint64_t sent = 0;
  };
  struct End {
    std::unique_ptr<Reader> reader;
    std::array<Feed, 3> feeds;  // at each replica
  };
  struct Asked {
    int64_t at_ms;
    size_t end;
    SendRead sent;
  };
  struct Answered {
    int64_t at_ms;
    size_t end;
    ReadAnswerReceived received;
  };

  void Step(size_t end, ReaderEvent event) {
    std::vector<ReaderEffect> effects;
    ends_[end].reader->Step(At(now_ms_), std::move(event), &effects);
    for (const ReaderEffect& effect : effects) {
      if (const auto* read = std::get_if<SendRead>(&effect)) {
        asked_.push_back({now_ms_ + kDelayMs, end, *read});
      } else {
        delivered_ += kEntryBytes;
      }
    }
  }
  void OnRead(size_t end, const SendRead& asked) {
    Feed& feed = ends_[end].feeds[asked.replica];
    const Read& read = asked.read;
    if (feed.session != read.session) feed = {read.session, read.from, 0};
    for (; feed.sent - read.received_bytes < read.credit_bytes; ++feed.next) {
      feed.sent += kEntryBytes;
      sent_ += kEntryBytes;
      busy_until_ms_ =
          std::max<double>(busy_until_ms_, now_ms_) + double{kEntryBytes} / bytes_per_ms_;
      ReadAnswer answer;
      answer.stream = kTestStream;
      answer.session = read.session;
      answer.outcome = ReadOutcome::kData;
      answer.next = feed.next;
      answer.runs = {MakeRun(feed.next.value(), 1, 1)};
      answer.committed = Seq(1'000'000);
      answer.sent_bytes = feed.sent;
      answered_.push_back({static_cast<int64_t>(busy_until_ms_) + kDelayMs, end,
                           ReadAnswerReceived{asked.replica, std::move(answer)}});
    }
  }

  const int bytes_per_ms_;
  int64_t now_ms_ = 0;
  std::array<End, 8> ends_;
  std::deque<Asked> asked_;
  std::deque<Answered> answered_;
  double busy_until_ms_ = 0;
  int64_t sent_ = 0;
  int64_t delivered_ = 0;
};

// More on its way than the line carries until a replica seems dead: then the next one was asked for
// the same, and the next, and most of what came had come before.
TEST(ReaderLineTest, NothingIsSentTwiceOverAFullLine) {
  for (const int bytes_per_ms : {12'500, 1'250, 500}) {
    NarrowLine line(bytes_per_ms);
    line.Run(60'000);
    EXPECT_GT(line.delivered(), int64_t{60'000} * bytes_per_ms * 9 / 10) << bytes_per_ms;
    EXPECT_LT(line.sent() - line.delivered(), int64_t{2'000} * bytes_per_ms)
        << bytes_per_ms << ": only what is on its way";
  }
}

TEST_F(ReaderTest, RenewsAfterAWhileAsKeepAlive) {
  Start();
  EXPECT_EQ(reader->NextDeadline(), At(500));
  Receive(Answer(ReadOutcome::kIdle, 1));
  TickAt(499);
  EXPECT_EQ(reads.size(), 1u);
  TickAt(500);
  ASSERT_EQ(reads.size(), 2u);
  EXPECT_EQ(reads[1].read.session, 100u);
}

TEST_F(ReaderTest, ASilentReplicaIsLeftForTheNext) {
  Start();
  for (const int64_t ms : {500, 1000, 1500}) TickAt(ms);
  EXPECT_EQ(reads.size(), 4u);
  EXPECT_EQ(reader->Status().replica, 0);
  TickAt(2000);
  EXPECT_EQ(reads.back().replica, 1);
  EXPECT_EQ(reads.back().read.session, 101u);
  TickAt(4000);
  EXPECT_EQ(reads.back().replica, 2);
  TickAt(6000);
  EXPECT_EQ(reads.back().replica, 0);
}

TEST_F(ReaderTest, AReplicaThatCannotBeReachedIsLeftSoon) {
  Start();
  Receive(Answer(ReadOutcome::kIdle, 1));
  TickAt(500);
  NotSent();
  TickAt(519);
  EXPECT_EQ(reads.size(), 2u);
  TickAt(520);
  EXPECT_EQ(reads.back().replica, 0) << "its connection may be about to stand again";
  NotSent();
  EXPECT_EQ(reads.back().replica, 1);
  EXPECT_EQ(reads.back().read.session, 101u);
  Data(1, 1);
  EXPECT_EQ(delivered, Seqs{1});
}

// Only the nearest is told at once of commits that another region waits for.
TEST_F(ReaderTest, TheNearestIsSoonAskedAgainWhenItsConnectionWasOnlyLate) {
  Start();
  NotSent();
  TickAt(20);
  NotSent();
  ASSERT_EQ(reads.back().replica, 1);
  std::vector<int64_t> tried_at;
  for (size_t seen = reads.size() - 1; now_ms < 70'000; TickAt(now_ms + 10)) {
    for (; seen < reads.size(); ++seen) {
      ReadAnswer idle = Answer(ReadOutcome::kIdle, 1);
      idle.session = reads[seen].read.session;
      if (reads[seen].replica == 0) tried_at.push_back(now_ms - 20);
      if (reads[seen].replica == 1) Step(ReadAnswerReceived{1, std::move(idle)});
    }
  }
  EXPECT_EQ(tried_at, (std::vector<int64_t>{250, 750, 1750, 3750, 7750, 15750, 31750, 61750}));
}

TEST_F(ReaderTest, AskedAgainAReplicaThatAnswersIsKept) {
  Start();
  NotSent();
  TickAt(20);
  Receive(Answer(ReadOutcome::kIdle, 1));
  TickAt(520);
  NotSent();
  EXPECT_EQ(reads.back().replica, 0);
}

TEST_F(ReaderTest, WhenNoneCanBeReachedItIsNotKeptBusy) {
  Start();
  NotSent();
  size_t before = 0;
  for (now_ms = 0; now_ms < 10000; ++now_ms) {
    before = reads.size();
    Step(ReaderTick{});
    while (reads.size() > before) {
      before = reads.size();
      NotSent();
    }
  }
  EXPECT_GT(reads.size(), 20u);
  EXPECT_LT(reads.size(), 60u);
}

TEST_F(ReaderTest, OneOfWhichNoneCanGiveWhatIsNextIsNotKeptBusyEither) {
  ReaderOptions options;
  options.replicas = 6;
  Make(options);
  Start();
  size_t answered = 0;
  for (now_ms = 0; now_ms < 10000; ++now_ms) {
    Step(ReaderTick{});
    // The first group is dead, and alone has it.
    for (; answered < reads.size(); ++answered) {
      reads[answered].replica < 3 ? NotSent() : HasNot(ReadOutcome::kLacking, 1);
    }
  }
  EXPECT_TRUE(nowhere.empty());
  EXPECT_GT(reads.size(), 20u);
  EXPECT_LT(reads.size(), 100u);
}

TEST_F(ReaderTest, ThatAnOlderReadWasNotSentIsOld) {
  Start();
  for (int i = 0; i < 3; ++i) Step(ReadNotSent{kTestStream, 99});
  EXPECT_EQ(reader->NextDeadline(), At(500));
  EXPECT_EQ(reads.size(), 1u);
}

TEST_F(ReaderTest, AnAnswerPutsOffTheSilence) {
  Start();
  now_ms = 1900;
  Receive(Answer(ReadOutcome::kIdle, 1));
  TickAt(2100);
  EXPECT_EQ(reader->Status().replica, 0);
  EXPECT_EQ(reader->Status().heard, At(1900));
}

TEST_F(ReaderTest, AReplicaThatLacksAnEntryIsLeftAtOnce) {
  Start();
  Data(1, 1);
  HasNot(ReadOutcome::kLacking, 2);
  EXPECT_EQ(reads.back().replica, 1);
  EXPECT_EQ(reads.back().read.from, Seq(2));
  Data(2, 1);
  EXPECT_EQ(delivered, (Seqs{1, 2}));
}

TEST_F(ReaderTest, AStaleLackingIsIgnored) {
  Start();
  Data(1, 3);
  HasNot(ReadOutcome::kLacking, 2);
  EXPECT_EQ(reader->Status().replica, 0);
}

TEST_F(ReaderTest, HeldNowhereIsToldAgainEverySecondAndNeverSkipped) {
  Start();
  for (int i = 0; i < 3; ++i) HasNot(ReadOutcome::kLacking, 1);
  EXPECT_EQ(nowhere, Seqs{1});
  EXPECT_EQ(reads.size(), 3u);
  EXPECT_EQ(reader->NextDeadline(), At(1000));
  TickAt(999);
  EXPECT_EQ(reads.size(), 3u);
  TickAt(1000);
  EXPECT_EQ(reads.size(), 4u);
  for (int i = 0; i < 3; ++i) HasNot(ReadOutcome::kLacking, 1);
  EXPECT_EQ(nowhere, (Seqs{1, 1}));
  TickAt(2000);
  Data(1, 1);
  EXPECT_EQ(delivered, Seqs{1});
}

TEST_F(ReaderTest, WhatOneLacksAfterProgressIsANewQuestion) {
  Start();
  HasNot(ReadOutcome::kLacking, 1);
  HasNot(ReadOutcome::kLacking, 1);
  Data(1, 1);
  HasNot(ReadOutcome::kLacking, 2);
  HasNot(ReadOutcome::kLacking, 2);
  EXPECT_TRUE(nowhere.empty());
  HasNot(ReadOutcome::kLacking, 2);
  EXPECT_EQ(nowhere, Seqs{2});
}

TEST_F(ReaderTest, TrimmedAtOneMayBeHeldByAnother) {
  Start();
  HasNot(ReadOutcome::kTrimmed, 1, 5);
  EXPECT_FALSE(trimmed.has_value());
  EXPECT_EQ(reads.back().replica, 1);
  Data(1, 1);
  EXPECT_EQ(delivered, Seqs{1});
}

TEST_F(ReaderTest, TrimmedAtAllEndsTheReader) {
  Start();
  HasNot(ReadOutcome::kTrimmed, 1, 5);
  HasNot(ReadOutcome::kTrimmed, 1, 7);
  HasNot(ReadOutcome::kTrimmed, 1, 6);
  EXPECT_EQ(trimmed, Seq(8));
  EXPECT_FALSE(reader->NextDeadline().has_value());
  const size_t asked = reads.size();
  TickAt(10000);
  EXPECT_EQ(reads.size(), asked);
}

TEST_F(ReaderTest, TrimmedAtSomeAndLackedByTheOthersIsGone) {
  Start();
  HasNot(ReadOutcome::kLacking, 1);
  HasNot(ReadOutcome::kTrimmed, 1, 5);
  HasNot(ReadOutcome::kLacking, 1);
  EXPECT_EQ(trimmed, Seq(6));
  EXPECT_TRUE(nowhere.empty());
}

TEST_F(ReaderTest, ASilentReplicaHidesForAWhileOnlyThatTheOthersTrimmedIt) {
  Start();
  int64_t ms = 0;
  for (; ms < 30000 && !trimmed; ms += 100) {
    if (reads.back().replica != 1) HasNot(ReadOutcome::kTrimmed, 1, 5);
    TickAt(ms);
  }
  EXPECT_EQ(trimmed, Seq(6));
  EXPECT_GE(ms, 10000);
  EXPECT_LE(ms, 13000);
}

TEST_F(ReaderTest, ASilentReplicaHidesForAWhileOnlyThatTheOthersLackIt) {
  Start();
  int64_t ms = 0;
  for (; ms < 30000 && nowhere.empty(); ms += 100) {
    if (reads.back().replica != 1) HasNot(ReadOutcome::kLacking, 1);
    TickAt(ms);
  }
  EXPECT_EQ(nowhere, Seqs{1});
  EXPECT_GE(ms, 10000);
  EXPECT_LE(ms, 13000);
}

TEST_F(ReaderTest, TwoSilentReplicasOfAGroupMayHoldWhatTheThirdLacks) {
  ReaderOptions options;
  options.replicas = 6;
  Make(options);
  Start();
  for (int64_t ms = 0; ms < 60000; ms += 100) {
    const uint8_t asked = reads.back().replica;
    if (asked != 3 && asked != 5) HasNot(ReadOutcome::kLacking, 1);
    TickAt(ms);
  }
  EXPECT_TRUE(nowhere.empty());
  while (reads.back().replica != 3) TickAt(now_ms + 100);
  Data(1, 1);
  EXPECT_EQ(delivered, Seqs{1});
}

TEST_F(ReaderTest, WhatOneSaidBeforeTheNetworkBrokeProvesNothing) {
  for (const ReadOutcome outcome : {ReadOutcome::kLacking, ReadOutcome::kTrimmed}) {
    Make({});
    delivered.clear();
    Start();
    HasNot(outcome, 1, 5);
    for (int i = 0; i < 600; ++i) TickAt(now_ms + 100);
    while (reads.back().replica != 0) TickAt(now_ms + 100);
    HasNot(outcome, 1, 5);
    EXPECT_TRUE(nowhere.empty());
    EXPECT_FALSE(trimmed.has_value());
    Data(1, 1);
    EXPECT_EQ(delivered, Seqs{1});
  }
}

TEST_F(ReaderTest, GivesNoCreditWhilePausedAndGoesOnAfterwards) {
  ReaderOptions options;
  options.credit_bytes = 100;
  Make(options);
  Start();
  Step(PauseReader{true});
  EXPECT_FALSE(reader->NextDeadline().has_value());
  Data(1, 1, 80);  // what was on its way
  EXPECT_EQ(delivered, Seqs{1});
  EXPECT_EQ(reads.size(), 1u);
  now_ms = 1000;
  Step(PauseReader{false});
  ASSERT_EQ(reads.size(), 2u);
  EXPECT_EQ(reads[1].read.session, 100u);
  EXPECT_EQ(reads[1].read.received_bytes, 80u);
}

TEST_F(ReaderTest, ALongPauseBeginsANewSession) {
  Start();
  Step(PauseReader{true});
  TickAt(60000);
  EXPECT_EQ(reads.size(), 1u);
  Step(PauseReader{false});
  EXPECT_EQ(reads.back().read.session, 101u);
}

TEST_F(ReaderTest, GoesBackToTheNearestOnlyWhenThatAnswers) {
  Start();
  HasNot(ReadOutcome::kLacking, 1);
  Data(1, 1);
  const uint64_t serving = reads.back().read.session;
  int64_t ms = 0;
  while (reads.back().replica == 1 && ms < 40000) {
    TickAt(ms += 500);
    if (reads.back().replica == 1) Receive(Answer(ReadOutcome::kIdle, 2));
  }
  EXPECT_EQ(ms, 30000);
  EXPECT_EQ(reads.back().replica, 0);
  EXPECT_EQ(reader->Status().replica, 1);  // still served
  ReadAnswer from_old = Answer(ReadOutcome::kData, 2);
  from_old.session = serving;
  from_old.runs = {MakeRun(2, 1, 1)};
  Step(ReadAnswerReceived{1, from_old});
  EXPECT_EQ(delivered, (Seqs{1, 2}));
  Step(ReadAnswerReceived{0, Answer(ReadOutcome::kIdle, 2)});
  EXPECT_EQ(reader->Status().replica, 0);
  EXPECT_EQ(reads.back().read.from, Seq(3));
}

}  // namespace
}  // namespace homeport::quorum_queue
