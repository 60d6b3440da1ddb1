// Whole takeovers in worlds where the network loses what it wants, regions and the store start
// anew at any moment, and operators begin and abort.
#include "coordination/registry/takeover_clerk.h"

#include <gtest/gtest.h>

#include <random>

#include "coordination/protocol/mirror.h"
#include "coordination/store/memory_coordination.h"

namespace homeport::coordination {
namespace {

using core::Cut;
using core::Incarnation;
using core::Instant;
using core::Seq;
using core::ShardId;
using core::StreamId;
using std::chrono::milliseconds;
using std::chrono::seconds;

std::vector<IncarnationRecord> Configured() {
  std::vector<IncarnationRecord> regions;
  for (uint16_t i = 1; i <= 4; ++i) {
    regions.push_back(
        {Incarnation(i), std::string(1, static_cast<char>('a' + i)), IncarnationState::kLive, {}});
  }
  return regions;
}

StreamId StreamOf(Incarnation region) {
  return {region, ShardId(0)};
}

enum class Planted : uint8_t { kNone, kPullsOnAfterItsAnswer };

// What a region has on its disk: how far it applied each stream, and the attempt it froze for.
struct Disk {
  std::map<Incarnation, Seq> applied;
  uint64_t frozen = 0;
};

// A region's process: a mirror of the store, a clerk, and a participant that obeys.
class Process {
 public:
  Process(MemoryCoordination& store, Incarnation self, Disk* disk, uint64_t token, Planted planted)
      : self_(self),
        disk_(disk),
        planted_(planted),
        client_(store.NewClient()),
        mirror_("", milliseconds(500)),
        clerk_(self, Configured(), Token(token)) {}

  void Turn(Instant now) {
    uint64_t number = 0;
    Answer answer;
    while (client_->Take(&number, &answer)) {
      if (number == watching_) {
        watching_ = 0;
        mirror_.OnAnswer(now, answer);
      } else if (number == asking_) {
        asking_ = 0;
        clerk_.OnAnswer(now, answer);
      }
    }
    if (mirror_.complete() && (!mirror_.TakeChanges().empty() || !looked_)) Look();
    if (watching_ == 0) {
      if (auto request = mirror_.Next(now)) watching_ = client_->Begin(*request, seconds(1));
    }
    if (asking_ == 0) {
      if (auto request = clerk_.Next(now, core::WallMs(0))) {
        asking_ = client_->Begin(*request, seconds(1));
      }
    }
  }
  void Pull(Incarnation from) {
    if (!looked_ || committed_.IsDead(from)) return;
    const bool frozen = attempt_ && attempt_->Kills(from) && disk_->frozen == attempt_->id;
    if (!frozen || planted_ == Planted::kPullsOnAfterItsAnswer) ++disk_->applied[from];
  }

 private:
  void Look() {
    looked_ = true;
    clerk_.Look(mirror_.rows());
    const auto view = ReadTakeoverView(mirror_.rows(), Configured());
    ASSERT_TRUE(view.ok()) << view.status();
    committed_ = view->record.state.committed;
    attempt_ = view->record.state.attempt;
    if (!attempt_ || attempt_->Kills(self_) || committed_.IsDead(self_)) return;
    disk_->frozen = attempt_->id;
    TakeoverAnswer answer{attempt_->id, attempt_->filling, {}};
    for (const Incarnation dead : attempt_->dead) {
      const StreamId stream = StreamOf(dead);
      for (const Cut& cut : attempt_->cuts) {
        if (cut.stream == stream && planted_ == Planted::kNone) disk_->applied[dead] = cut.last;
      }
      answer.positions.push_back({stream, disk_->applied[dead]});
    }
    clerk_.Tell(std::move(answer));
  }

  const Incarnation self_;
  Disk* const disk_;
  const Planted planted_;
  const std::unique_ptr<CoordinationStore> client_;
  Mirror mirror_;
  TakeoverClerk clerk_;
  uint64_t watching_ = 0, asking_ = 0;
  bool looked_ = false;
  core::Takeovers committed_;
  std::optional<core::TakeoverAttempt> attempt_;
};

// An operator's command.
struct Command {
  std::unique_ptr<CoordinationStore> client;
  std::unique_ptr<RecordChange> change;
  uint64_t call = 0;
};

struct Outcome {
  std::string wrong;
  uint32_t takeovers = 0;
};

Outcome Play(uint64_t seed, Planted planted) {
  std::mt19937_64 random(seed);
  MemoryCoordination store({.cluster = "c"}, Instant(seconds(1)));
  const size_t regions = Configured().size();
  std::vector<Disk> disks(regions);
  std::vector<std::unique_ptr<Process>> processes(regions);
  Command command{store.NewClient(), nullptr, 0};
  uint64_t token = 1, order = 0;
  const auto any = [&] { return Incarnation(static_cast<uint16_t>(1 + random() % regions)); };
  const auto start = [&](size_t i) {
    processes[i].reset();
    processes[i] = std::make_unique<Process>(store, Configured()[i].number, &disks[i],
                                             token += 1 << 20, planted);
  };
  for (size_t i = 0; i < regions; ++i) start(i);
  for (int step = 0; step < 1500; ++step) {
    const bool calm = step > 1000;
    if (!calm && random() % 20 == 0) store.set_fault(static_cast<NetworkFault>(random() % 4));
    if (calm || random() % 8 == 0) store.set_fault(NetworkFault::kNone);
    if (!calm && random() % 100 == 0) store.Restart();
    if (!calm && random() % 30 == 0) start(random() % regions);
    if (!command.change && !calm) {
      command.call = 0;
      token += 1 << 20;
      if (random() % 4 == 0) {
        command.change = std::make_unique<AbortTakeover>(order, "bob", Token(token));
      } else {
        TakeoverOrder begin{{any()}, any(), "ann", core::WallMs(0), ++order};
        command.change = std::make_unique<BeginTakeover>(begin, Configured(), Token(token));
      }
    }
    uint64_t number = 0;
    Answer answer;
    while (command.client->Take(&number, &answer)) {
      if (number != command.call) continue;
      command.call = 0;
      command.change->OnAnswer(store.now(), answer);
      if (command.change->result()) command.change.reset();
    }
    if (command.change && command.call == 0) {
      if (auto request = command.change->Next(store.now())) {
        command.call = command.client->Begin(*request, seconds(1));
      }
    }
    for (const auto& process : processes) {
      process->Pull(any());
      process->Turn(store.now());
    }
    store.Advance(store.now() + milliseconds(random() % 100));
  }
  Outcome outcome;
  RowMap rows;
  command.client->Begin(List{"", ""}, seconds(1));
  uint64_t number = 0;
  Answer answer;
  while (command.client->Take(&number, &answer)) {
    if (const auto* page = std::get_if<Rows>(&answer)) {
      for (const Row& row : page->rows) rows[row.key] = row;
    }
  }
  const auto view = ReadTakeoverView(rows, Configured());
  if (!view.ok()) return {view.status().ToString(), 0};
  const core::Takeovers& committed = view->record.state.committed;
  outcome.takeovers = committed.count();
  for (size_t i = 0; i < regions; ++i) {
    if (committed.IsDead(Configured()[i].number)) continue;
    for (const auto& [region, seq] : disks[i].applied) {
      const Seq cut = committed.CutOf(StreamOf(region));
      if (seq > cut) outcome.wrong = "a live region has entries of the dead beyond the cut";
      if (cut != core::kNoCut && seq < cut) outcome.wrong = "a live region lacks some below it";
    }
  }
  if (view->record.state.attempt && view->Awaited().empty()) outcome.wrong = "it stands still";
  processes.clear();
  command.client.reset();
  return outcome;
}

TEST(TakeoverClerkTest, WhoeverDiesInBetweenAllEndAtTheCut) {
  uint32_t takeovers = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Outcome outcome = Play(seed, Planted::kNone);
    ASSERT_EQ(outcome.wrong, "") << "seed " << seed;
    takeovers += outcome.takeovers;
  }
  EXPECT_GT(takeovers, 200u) << "little happened";
}

TEST(TakeoverClerkTest, WhoPullsOnAfterItsAnswerIsFound) {
  std::string found;
  for (uint64_t seed = 1; seed <= 20 && found.empty(); ++seed) {
    found = Play(seed, Planted::kPullsOnAfterItsAnswer).wrong;
  }
  EXPECT_NE(found, "");
}

}  // namespace
}  // namespace homeport::coordination
