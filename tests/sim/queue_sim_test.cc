#include "tests/sim/queue_sim.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ostream>
#include <string>

#include "quorum_queue/replica/log_record.h"
#include "quorum_queue/tests/queue_test_util.h"
#include "tests/sim/checker.h"
#include "tests/sim/disk_image.h"

namespace homeport::sim {
namespace {

uint64_t FromEnvironment(const char* name, uint64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : std::strtoull(value, nullptr, 10);
}

QueueSimOptions WithSeed(uint64_t seed) {
  return DrawOptions(seed);
}

TEST(QueueSimTest, KeepsItsPromises) {
  const uint64_t first = FromEnvironment("HOMEPORT_SEED", 0);
  const uint64_t count = FromEnvironment("HOMEPORT_SEEDS", first != 0 ? 1 : 300);
  NoteCounts notes;
  uint64_t acknowledged = 0, delivered = 0, events = 0;
  for (uint64_t i = 0; i < count; ++i) {
    const QueueSimOptions options = WithSeed((first != 0 ? first : 1) + i);
    const QueueSimResult result = RunQueueSim(options);
    ASSERT_FALSE(result.violation.has_value())
        << *result.violation << "\nagain: homeport-sim --seeds 1 --start " << options.seed
        << " --trace\n"
        << Describe(options);
    notes.Add(result.notes);
    acknowledged += result.acknowledged;
    delivered += result.delivered;
    events += result.events;
  }
  std::printf("%lu seeds: %lu events, %lu acknowledged, %lu delivered\n", count, events,
              acknowledged, delivered);
  if (count < 300) return;
  // What never happens is not tested.
  for (size_t i = 0; i < Note::All().size(); ++i) {
    std::printf("%8lu  %s\n", notes.of(i), std::string(Note::All()[i]).c_str());
    EXPECT_GT(notes.of(i), 0u) << "never reached: " << Note::All()[i];
  }
  EXPECT_GT(acknowledged, 10 * count);
  EXPECT_GT(delivered, acknowledged);
}

// As a replica does; else the checker misses what is still read from the first record (found by
// seed 1072408).
TEST(DiskImageTest, AFillLeavesWhatIsHeldInTheRecordThatHasIt) {
  namespace qq = quorum_queue;
  DiskImage image;
  const auto apply = [&](uint64_t number, const auto& record) {
    EXPECT_EQ(image.Apply(qq::RecordNumber(number), qq::EncodeLogRecord(record), record.run.body),
              std::nullopt);
  };
  const WriterEpoch epoch(5);
  apply(1, qq::Append{qq::kTestStream, epoch, qq::MakeChain({{5, 1}}),
                      qq::MakeRun(1, 5, uint64_t{1}), Seq(0), Seq(0)});
  apply(2, qq::Fill{qq::kTestStream, WriterEpoch(6), qq::MakeRun(1, 5, uint64_t{2})});
  image.Lose(qq::RecordNumber(2));
  EXPECT_TRUE(image.Holds(Seq(1), epoch));
  EXPECT_FALSE(image.Holds(Seq(2), epoch));
}

// A replica starts with a damaged record, and reads its entry from a later Fill: it lacks nothing.
TEST(QueueSimTest, AnEntryThatALaterRecordRepeatsIsNotLacking) {
  EXPECT_EQ(RunQueueSim(WithSeed(188425994)).violation, std::nullopt);
}

TEST(QueueSimTest, OneSeedIsOneHistory) {
  for (const uint64_t seed : {3, 4, 5}) {
    const QueueSimResult once = RunQueueSim(WithSeed(seed));
    const QueueSimResult again = RunQueueSim(WithSeed(seed));
    EXPECT_EQ(once.fingerprint, again.fingerprint);
    EXPECT_EQ(once.events, again.events);
    EXPECT_NE(once.fingerprint, RunQueueSim(WithSeed(seed + 100)).fingerprint);
  }
}

// ---- a checker is worth what it catches

class PlantedBugTest : public testing::TestWithParam<PlantedBug> {};

TEST_P(PlantedBugTest, IsSeen) {
  constexpr uint64_t kSeedsMax = 400;
  for (uint64_t seed = 1; seed <= kSeedsMax; ++seed) {
    QueueSimOptions options = WithSeed(seed);
    options.bug = FindBug(GetParam().name);
    // Without a look at the disks: what follows from the bug must be seen too, not only the bug.
    options.check_disks = GetParam().seen_as == "disk";
    const QueueSimResult result = RunQueueSim(options);
    if (!result.violation) continue;
    std::printf("seed %lu: %s\n", seed, result.violation->c_str());
    const std::string word = result.violation->substr(0, result.violation->find(':'));
    EXPECT_FALSE(result.last_events.empty());
    if (GetParam().seen_as.find(word) != std::string::npos) return;
    // Another checker was first. That does not count, but must be the bug's doing as well.
    const PlantedBug harmless = {
        .name = "harmless", .what = "", .seen_as = "", .options = GetParam().options};
    options.bug = &harmless;
    ASSERT_EQ(RunQueueSim(options).violation, std::nullopt) << "seed " << seed;
  }
  FAIL() << "not seen in " << kSeedsMax << " seeds";
}

INSTANTIATE_TEST_SUITE_P(All, PlantedBugTest, testing::ValuesIn(AllBugs()), [](const auto& test) {
  std::string name;
  bool capital = true;
  for (const char c : test.param.name) {
    if (c != '-') name += capital ? static_cast<char>(std::toupper(c)) : c;
    capital = c == '-';
  }
  return name;
});

TEST(QueueSimTest, RunsTheExpensiveChecks) {
  const PlantedBug bug = {.name = "stale-entries-kept", .what = "", .seen_as = "check"};
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    QueueSimOptions options = WithSeed(seed);
    options.bug = &bug;
    const std::string violation = RunQueueSim(options).violation.value_or("");
    if (violation.find("a stream's entries are consistent") != std::string::npos) return;
  }
  FAIL() << "no replica has noticed its stale entries";
}

// Of several that see a bug the first one has the word, so a checker that never sees anything would
// not be missed above.
TEST(QueueSimTest, EachCheckerOfStreamsSeesABugAlone) {
  constexpr uint64_t kSeeds = 40;
  for (const auto& checker : StreamCheckers()) {
    std::string seen;
    for (uint64_t seed = 1; seed <= kSeeds && seen.empty(); ++seed) {
      for (const PlantedBug& bug : AllBugs()) {
        QueueSimOptions options = WithSeed(seed);
        options.bug = &bug;
        options.checker_alone = checker->name();
        options.check_disks = checker->name() == "disk";
        const auto violation = RunQueueSim(options).violation;
        if (!violation || !violation->starts_with(std::string(checker->name()) + ":")) continue;
        seen = fmt::format("{}, seed {}: {}", bug.name, seed, *violation);
        break;
      }
    }
    EXPECT_FALSE(seen.empty()) << checker->name() << " sees none of the planted bugs";
    std::printf("%s\n", seen.c_str());
  }
}

TEST(QueueSimTest, TheDiskCheckerSeesALyingDiskAtOnce) {
  QueueSimOptions options = WithSeed(1);
  options.bug = FindBug("stored-before-synced");
  const QueueSimResult result = RunQueueSim(options);
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_EQ(result.violation->substr(0, 5), "disk:");
}

}  // namespace

// Its name stands in the test's.
void PrintTo(const PlantedBug& bug, std::ostream* out) {
  *out << bug.name;
}

}  // namespace homeport::sim
