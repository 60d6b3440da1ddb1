// A whole takeover by real sockets: the coordination store, and two regions' parts towards it. The
// regions themselves are this test. docs/internals/failover.md.
#include "daemon/coordination/region_takeovers.h"

#include <gtest/gtest.h>

#include "coordination/backends/blocking.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/store/memory_store.h"
#include "daemon/coordination/region_coordination.h"
#include "daemon/tests/embedded_store.h"
#include "quorum_queue/tests/temp_dir.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

using core::Code;
using core::Cut;
using core::Incarnation;
using core::Seq;
using std::chrono::seconds;

constexpr core::Duration kLong = seconds(60);
const Incarnation kSh(1), kHk(2), kCa(3);
const core::StreamId kStream(kSh, core::ShardId(0));

class RegionTakeoversTest : public testing::Test {
 protected:
  RegionTakeoversTest() {
    config_.cluster = EmbeddedStore::kCluster;
    config_.shards = 1;
    config_.coordination = server_.Config();
    for (const auto& [name, incarnation] :
         {std::pair{"sh", kSh}, std::pair{"hk", kHk}, std::pair{"ca", kCa}}) {
      core::RegionConfig region;
      region.name = name;
      region.incarnation = incarnation;
      config_.regions.push_back(region);
    }
    store_ = std::make_unique<coordination::BlockingStore>(
        Must(coordination::OpenCoordination(context_, config_)));
  }
  core::Status Join(const char* region) {
    const core::RegionConfig& self = *config_.FindRegion(region);
    const std::string file = dir_.path() + "/GRANTS-" + region;
    if (!core::Exists(file)) {
      EXPECT_TRUE(
          quorum_queue::LocalGrantStore::Create(
              file, self.incarnation, {{{core::DiskId(1), core::DiskId(2), core::DiskId(3)}}})
              .ok());
    }
    const auto grants = Must(quorum_queue::LocalGrantStore::Open(file, self.incarnation));
    return JoinCoordination(context_, config_, self, grants.get(), kLong).status();
  }
  coordination::LeaseId HoldLease(core::Incarnation region) {
    const coordination::GrantLease grant{coordination::kLeaseTtlMax};
    const auto lease = Must(store_->AskFor<coordination::Leased>(grant, kLong)).lease;
    const coordination::CompareAndSet put{
        coordination::NewToken(),
        {{coordination::LeaseKey(region), {}, coordination::Write{"", lease}}}};
    EXPECT_TRUE(Must(store_->AskFor<coordination::Compared>(put, kLong)).done);
    return lease;
  }
  uint64_t Begin() {
    coordination::BeginTakeover begin({{kSh}, kHk, "ann@ops1", core::WallNow(), 7},
                                      IncarnationsOf(config_), coordination::Token(1 << 20));
    EXPECT_TRUE(store_->Run(begin, kLong).ok()) << *begin.result();
    return begin.attempt();
  }

  const quorum_queue::TempDir dir_;
  core::Context context_;
  core::ClusterConfig config_;
  EmbeddedStore server_{context_};
  std::unique_ptr<coordination::BlockingStore> store_;
};

// A region that has so many entries of sh, and all up to the cut when it is asked for them.
class Part {
 public:
  Part(core::Context& context, const core::ClusterConfig& config, const char* region, Seq has)
      : has_(has),
        takeovers_(Must(RegionTakeovers::Open(context, config, *config.FindRegion(region)))) {}
  void Turn() {
    const auto state = takeovers_->Turn(core::SteadyNow(), store_, nullptr);
    if (!state) return;
    known = *state;
    if (!known.attempt) return;
    takeovers_->Tell({known.attempt->id, known.attempt->filling, {{kStream, has_}}});
  }
  int fd() const { return *takeovers_->fd(); }

  core::TakeoverState known;

 private:
  const Seq has_;
  core::MemoryStore store_;
  std::unique_ptr<RegionTakeovers> takeovers_;
};

TEST_F(RegionTakeoversTest, TheRegionsThatLiveCarryOutWhatAnOperatorBegins) {
  for (const char* region : {"sh", "hk", "ca"}) ASSERT_TRUE(Join(region).ok());
  const uint64_t attempt = Begin();
  const core::Status waits = Join("sh");
  EXPECT_EQ(waits.code(), Code::kUnavailable) << "its writers must not begin anew";
  EXPECT_NE(waits.message().find("started by ann@ops1"), std::string::npos) << waits;
  Part hk(context_, config_, "hk", Seq(5));
  Part ca(context_, config_, "ca", Seq(8));
  core::Poller poller;
  poller.AddFd(hk.fd());
  poller.AddFd(ca.fd());
  const core::Instant end = core::SteadyNow() + kLong;
  while (hk.known.committed.count() + ca.known.committed.count() < 2) {
    ASSERT_LT(core::SteadyNow(), end) << "attempt " << attempt << " stands still";
    hk.Turn();
    ca.Turn();
    poller.Wait(20'000);
  }
  EXPECT_EQ(hk.known, ca.known);
  EXPECT_EQ(hk.known.committed.HeirOf(kSh), kHk);
  EXPECT_EQ(hk.known.committed.CutOf(kStream), Seq(8));
  const core::Status over = Join("sh");
  EXPECT_EQ(over.code(), Code::kFenced) << "and never again: " << over;
  EXPECT_TRUE(Join("ca").ok());
}

TEST_F(RegionTakeoversTest, WithoutAStoreThereAreNone) {
  config_.coordination.kind = core::CoordinationKind::kNone;
  core::MemoryStore store;
  const auto takeovers = Must(RegionTakeovers::Open(context_, config_, config_.regions[0]));
  EXPECT_FALSE(takeovers->fd());
  EXPECT_FALSE(takeovers->Turn(core::SteadyNow(), store, nullptr));
  EXPECT_FALSE(takeovers->NextDeadline());
}

TEST_F(RegionTakeoversTest, ANodeThatLeadsOnlyAfterALeaseHasEndedStillFailsTheRegionOver) {
  config_.coordination.failover_seconds = 1;
  for (const char* region : {"sh", "hk", "ca"}) ASSERT_TRUE(Join(region).ok());
  const auto of_sh = HoldLease(kSh);
  HoldLease(kHk);
  const auto hk = Must(RegionTakeovers::Open(context_, config_, *config_.FindRegion("hk")));
  core::Poller poller;
  poller.AddFd(*hk->fd());
  const core::MemoryStore rows;
  core::Instant now = core::SteadyNow();
  const core::Instant end = now + kLong;
  std::optional<core::TakeoverState> known;
  const auto turn = [&](bool leads) {
    now += seconds(1);
    const auto state = hk->Turn(
        now, rows, [](core::Incarnation) { return uint64_t{0}; }, leads);
    if (state) known = state;
    poller.Wait(20'000);
    return core::SteadyNow() < end;
  };
  while (!known) ASSERT_TRUE(turn(false));
  store_->Ask(coordination::EndLease{of_sh}, kLong);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(turn(false));
  EXPECT_FALSE(known->attempt) << "a follower begins nothing";
  while (!known->attempt) ASSERT_TRUE(turn(true));
}

TEST_F(RegionTakeoversTest, WithoutAnOperatorNoMoreIsGivenUpThanIsAllowed) {
  config_.coordination.failover_seconds = 1;
  config_.coordination.failover_max_missing = 5;
  for (const char* region : {"sh", "hk", "ca"}) ASSERT_TRUE(Join(region).ok());
  const auto hk = Must(RegionTakeovers::Open(context_, config_, *config_.FindRegion("hk")));
  const auto of_sh = HoldLease(kSh);
  HoldLease(kHk);
  core::Poller poller;
  poller.AddFd(*hk->fd());
  const core::MemoryStore rows;
  core::Instant now = core::SteadyNow();
  const core::Instant end = now + kLong;
  uint64_t missing = 6;
  int asked = 0;
  std::optional<core::TakeoverState> known;
  const auto turn_until = [&](const std::function<bool()>& done) {
    while (!done()) {
      ASSERT_LT(core::SteadyNow(), end);
      now += std::chrono::seconds(1);
      const auto state = hk->Turn(now, rows, [&](core::Incarnation) {
        ++asked;
        return missing;
      });
      if (state) known = state;
      poller.Wait(20'000);
    }
  };
  turn_until([&] { return known.has_value(); });
  store_->Ask(coordination::EndLease{of_sh}, kLong);
  turn_until([&] { return asked == 1; });
  EXPECT_EQ(hk->TakeRefusal().value().counts, (std::vector<core::JournalCount>{{"missing", 6}}));
  turn_until([&] { return asked == 3; });
  EXPECT_FALSE(hk->TakeRefusal()) << "one record";
  EXPECT_FALSE(known->attempt);
  missing = 5;
  turn_until([&] { return known->attempt.has_value(); });
}

}  // namespace
}  // namespace homeport::router
