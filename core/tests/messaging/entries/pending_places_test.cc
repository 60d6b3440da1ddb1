#include "core/messaging/entries/pending_places.h"

#include <gtest/gtest.h>

namespace homeport::core {
namespace {

const StreamId kSource(Incarnation(1), ShardId(0));
const PendingPlaces::Line kLine{Incarnation(1), ShardId(3), kSource};
using Places = std::vector<Cursor>;

Cursor At(uint64_t seq, uint32_t index = 0) {
  return {Seq(seq), index};
}

TEST(PendingPlacesTest, KnowsWhatCameSinceItWasMade) {
  PendingPlaces pending;
  EXPECT_FALSE(pending.Between(kLine, At(9), At(12)).has_value());
  pending.Begin(kSource, Seq(10));
  EXPECT_FALSE(pending.Between(kLine, At(9), At(12)).has_value()) << "9 may have had more";
  pending.Add(kLine, At(10));
  pending.Add(kLine, At(10, 1));
  pending.Add(kLine, At(12));
  EXPECT_EQ(pending.Between(kLine, At(10), At(11)), Places({At(10, 1)}));
  EXPECT_EQ(pending.Between(kLine, At(10), At(12)), Places({At(10, 1), At(12)}))
      << "the store did not take it the first time";
  EXPECT_EQ(pending.Between(kLine, At(12), At(20)), Places());
}

TEST(PendingPlacesTest, AnEntryThatIsAppliedOnceMoreIsNotNotedTwice) {
  PendingPlaces pending;
  for (int time = 0; time < 2; ++time) {
    pending.Begin(kSource, Seq(1));
    pending.Add(kLine, At(1));
    pending.Add(kLine, At(1, 1));
  }
  EXPECT_EQ(pending.Between(kLine, At(1), At(9)), Places({At(1, 1)}));
}

// A region that is away for days consumes nothing.
TEST(PendingPlacesTest, ForgetsWhatIsTooMuchAndSaysSo) {
  PendingPlaces pending;
  pending.Begin(kSource, Seq(1));
  const uint64_t last = 10'000;
  for (uint64_t seq = 1; seq <= last; ++seq) pending.Add(kLine, At(seq));
  EXPECT_FALSE(pending.Between(kLine, At(1), At(last)).has_value());
  EXPECT_EQ(pending.Between(kLine, At(last - 2), At(last)), Places({At(last - 1), At(last)}));
}

}  // namespace
}  // namespace homeport::core
