// Names that are unique in the cluster: gateways and client library.
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <optional>
#include <set>

#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/keys.h"
#include "router/directory/directory.h"
#include "router/tests/fake_cluster.h"
#include "router/tests/three_regions.h"
#include "router/wire/id_source.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {
namespace {

using core::Code;
using core::HandleState;
using core::Status;
using core::Uin;

// All partitions are born in sh here.
TEST(GatewayHandlesTest, AGatewaySendsClaimsToTheHomeOfTheName) {
  ThreeRegions t;
  const Uin alice = t.world.NewAccount(kHk, core::AccountKind::kUser, "alice");
  t.world.Settle();
  const core::ReserveHandle reserve{{}, alice, "harbour"};
  const Status moved = t.Get<Status>(kHk, reserve);
  EXPECT_EQ(moved.code(), Code::kMoved);
  EXPECT_EQ(moved.home(), t.world.IncarnationOf(kSh));
  const auto claim = t.Get<WrittenAnswer>(kSh, reserve);
  EXPECT_GT(claim.number, 0u);
  EXPECT_EQ(t.Get<Status>(kHk, FindHandleRequest{"harbour", true}).code(), Code::kMoved);
  EXPECT_EQ(t.Get<HandleAnswer>(kHk, FindHandleRequest{"harbour", false}).handle, std::nullopt);
  EXPECT_EQ(t.Get<HandleAnswer>(kSh, FindHandleRequest{"HARBOUR", true}).handle->state,
            HandleState::kReserved);
  core::TakeHandle take{alice, "harbour", claim.number};
  EXPECT_EQ(t.Get<Status>(kHk, core::ChangeCommand(take)).code(), Code::kBadRequest)
      << "a claim that anybody could make up";
  take.proof = claim.proof;
  EXPECT_TRUE(t.Get<ChangedAnswer>(kHk, core::ChangeCommand(take)).changed);
  EXPECT_EQ(t.Get<core::OwnedHandles>(kHk, HandlesOfRequest{alice, true}).handles.size(), 1u);
  EXPECT_EQ(t.Get<Status>(kSh, HandlesOfRequest{alice, true}).code(), Code::kMoved);
}

TEST(ClientHandlesTest, ClaimsFindsAndReleasesFromAnywhere) {
  FakeCluster cluster;
  const auto client = cluster.Connect(kCa);
  const auto alice = client->Create(core::AccountKind::kUser, "alice", "hk");
  const auto bob = client->Create(core::AccountKind::kUser, "bob", "ca");
  ASSERT_TRUE(alice.ok() && bob.ok());
  EXPECT_TRUE(*client->ClaimHandle(alice->uin, "Harbour"));
  EXPECT_FALSE(*client->ClaimHandle(alice->uin, "harbour"));
  const auto taken = client->ClaimHandle(bob->uin, "harbour");
  EXPECT_EQ(taken.status().code(), Code::kTaken) << taken.status();
  EXPECT_EQ(taken.status().detail(), alice->uin.value());
  const auto found = client->FindHandle("harbour", true);
  ASSERT_TRUE(found.ok() && *found) << found.status();
  EXPECT_EQ((*found)->state, HandleState::kOwned);
  EXPECT_EQ((*found)->owner, alice->uin);
  EXPECT_EQ((*found)->spelled, "Harbour");
  EXPECT_TRUE(*client->Change(core::ReleaseHandle{alice->uin, "harbour"}));
  EXPECT_EQ((*client->FindHandle("harbour", true))->state, HandleState::kHeld);
  EXPECT_TRUE(client->HandlesOf(alice->uin, true)->handles.empty());
  EXPECT_EQ(*client->FindHandle("lantern", true), std::nullopt);
}

TEST(ClientHandlesTest, AnAccountIsCreatedWithAHandleOrNotAtAll) {
  FakeCluster cluster;
  const auto client = cluster.Connect(kSh);
  const auto create = [&](const std::string& name, const std::string& handle) {
    return client->Create(core::AccountKind::kUser, name, "hk", handle);
  };
  const auto alice = create("alice", "Harbour");
  ASSERT_TRUE(alice.ok()) << alice.status();
  EXPECT_TRUE(client->HandlesOf(alice->uin, true)->Has("harbour"));
  const auto taken = create("bob", "harbour");
  EXPECT_EQ(taken.status().code(), Code::kTaken) << taken.status();
  EXPECT_EQ(taken.status().detail(), alice->uin.value());
  EXPECT_EQ(create("bob", "short").status().code(), Code::kBadRequest);
  EXPECT_EQ(*client->Find(core::AccountKind::kUser, "bob"), std::nullopt) << "nothing was made";
  const auto club = client->CreateGroup("club", "ca", alice->uin, "The Club", "the-club");
  ASSERT_TRUE(club.ok()) << club.status();
  EXPECT_TRUE(client->HandlesOf(club->uin, true)->Has("the-club"));
}

core::Result<AccountView> CreateBy(Client& client, const NewAccount& account) {
  std::optional<core::Result<AccountView>> made;
  client.CreateAsync(account, [&](const auto& result) { made = result; });
  while (!made) client.Poll(std::chrono::seconds(1));
  return *std::move(made);
}

TEST(ClientHandlesTest, TheSameCreationAgainAnswersTheSameAccount) {
  FakeCluster cluster;
  const auto create = [&](int region, const NewAccount& account) {
    return CreateBy(*cluster.Connect(region), account);
  };
  NewAccount alice{core::AccountKind::kUser, "alice", "hk", "harbour"};
  alice.once = core::ClientMessageId(7);
  const auto first = create(kSh, alice);
  ASSERT_TRUE(first.ok()) << first.status();
  const auto again = create(kCa, alice);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->uin, first->uin);
  alice.home_region = "ca";  // as a front there says where none is wanted
  const auto elsewhere = create(kCa, alice);
  ASSERT_TRUE(elsewhere.ok()) << elsewhere.status();
  EXPECT_EQ(elsewhere->uin, first->uin);
  EXPECT_EQ(elsewhere->home_region, "hk");
  alice.once = core::ClientMessageId(8);
  EXPECT_EQ(create(kSh, alice).status().code(), Code::kTaken);
  NewAccount bob{core::AccountKind::kUser, "bob", "hk"};
  bob.once = core::ClientMessageId(7);
  EXPECT_NE(create(kSh, bob)->uin, first->uin) << "another account under the same id";
}

// The first try ends where its home takes one kind of request no more; the second is made
// elsewhere.
TEST(ClientHandlesTest, ACreationGoesOnWhereverItIsAskedForAgain) {
  const auto creates = [](const RequestBody& request) {
    return std::holds_alternative<core::CreateAccount>(request);
  };
  const auto takes = [](const RequestBody& request) {
    const auto* change = std::get_if<core::ChangeCommand>(&request);
    return change != nullptr && std::holds_alternative<core::TakeHandle>(*change);
  };
  for (const auto& ends : std::vector<std::function<bool(const RequestBody&)>>{creates, takes}) {
    std::atomic<bool> is_first = true;
    FakeCluster cluster([&](int, const RequestBody& request) {
      return is_first && ends(request) ? Act::kDrop : Act::kServe;
    });
    NewAccount alice{core::AccountKind::kUser, "alice", "hk", "harbour"};
    alice.once = core::ClientMessageId(7);
    ClientOptions impatient;
    impatient.timeout = std::chrono::seconds(1);
    EXPECT_FALSE(CreateBy(*cluster.Connect(kHk, impatient), alice).ok());
    is_first = false;
    alice.home_region = "ca";
    const auto client = cluster.Connect(kCa);
    const auto made = CreateBy(*client, alice);
    ASSERT_TRUE(made.ok()) << made.status();
    EXPECT_EQ(made->home_region, "hk");
    EXPECT_TRUE(client->HandlesOf(made->uin, true)->Has("harbour"));
  }
}

TEST(ClientHandlesTest, AnAccountIsAnsweredAgainWithoutItsHome) {
  std::atomic<bool> is_dead = false;
  FakeCluster cluster([&](int region, const RequestBody& request) {
    const bool is_for_home = region == kHk && std::holds_alternative<core::NewUin>(request);
    return is_dead && is_for_home ? Act::kDrop : Act::kServe;
  });
  NewAccount alice{core::AccountKind::kUser, "alice", "hk"};
  alice.once = core::ClientMessageId(7);
  const auto first = CreateBy(*cluster.Connect(kSh), alice);
  ASSERT_TRUE(first.ok()) << first.status();
  is_dead = true;
  const auto again = CreateBy(*cluster.Connect(kSh), alice);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->uin, first->uin);
}

void DrainHkToCa(ThreeRegions& regions) {
  core::RegionState drain;
  drain.region = core::Incarnation(kHk + 1);
  drain.order = core::RegionOrder::kDrain;
  drain.on = true;
  drain.number = 1;
  drain.by = "ann@ops1";
  drain.to = {core::Incarnation(kCa + 1)};
  const auto key = core::SnapshotKey::FromSecret(ThreeRegionsConfig().secret);
  const auto peer = *ClientPeerOf(NewSealedId(key, SealedRole::kOperator, 1));
  GatewayOutput out;
  regions.gateway(kHk).Receive(core::SteadyNow(), peer, EncodeRequest(1, core::OrderRegion{drain}),
                               &out);
  EXPECT_EQ(out.commands.size(), 1u);
  regions.Execute(core::SteadyNow(), kHk, &out);
  regions.world.Settle();
}

TEST(ClientHandlesTest, IdsThatAreHeldOfADrainedRegionAreUsedOnceAtMost) {
  FakeCluster cluster;
  const auto client = cluster.Connect(kSh);
  const auto create = [&](const std::string& name, const std::string& home) {
    return client->Create(core::AccountKind::kUser, name, home);
  };
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(create("user" + std::to_string(i), "hk").ok());
  cluster.Do(DrainHkToCa);
  auto bob = create("bob", "hk");
  if (!bob.ok()) bob = create("bob", "ca");
  ASSERT_TRUE(bob.ok()) << bob.status();
  EXPECT_EQ(bob->home_region, "ca");
  EXPECT_EQ(create("carol", "hk").status().code(), Code::kRefused);
  EXPECT_TRUE(create("carol", "ca").ok());
}

TEST(ClientHandlesTest, WhoSignsUpWhileADrainBeginsLivesAtItsTarget) {
  for (const bool is_group : {false, true}) {
    ThreeRegions* regions = nullptr;
    Uin owner;
    bool is_drained = false;
    FakeCluster cluster(
        [&](int, const RequestBody& request) {
          const bool binds = std::holds_alternative<core::ClaimName>(request);
          if (binds && !std::exchange(is_drained, true)) DrainHkToCa(*regions);
          return Act::kServe;
        },
        [&](ThreeRegions& three) {
          regions = &three;
          owner = three.world.NewAccount(kSh, core::AccountKind::kUser, "owner");
          three.world.Settle();
        });
    const auto client = cluster.Connect(kSh);
    const auto made = is_group ? client->CreateGroup("late", "hk", owner, "title", "harbour")
                               : client->Create(core::AccountKind::kUser, "late", "hk", "harbour");
    ASSERT_TRUE(made.ok()) << made.status();
    EXPECT_EQ(made->home_region, "ca");
    EXPECT_EQ(client->Create(core::AccountKind::kUser, "rival", "sh", "harbour").status().code(),
              Code::kTaken);
  }
}

TEST(ClientHandlesTest, ACreationThatStoppedBeforeADrainIsFinishedWithAnyHome) {
  Uin bound;
  FakeCluster cluster(nullptr, [&](ThreeRegions& regions) {
    bound = regions.world.NewUinAt(kHk);
    const int partition = NamePartitionHome("alice", ThreeRegionsConfig()).value() - 1;
    regions.world.Run(partition, core::ClaimName{core::AccountKind::kUser, "alice", bound});
    DrainHkToCa(regions);
  });
  const auto made = cluster.Connect(kSh)->Create(core::AccountKind::kUser, "alice", "sh");
  ASSERT_TRUE(made.ok()) << made.status();
  EXPECT_EQ(made->uin, bound);
  EXPECT_EQ(made->home_region, "ca");
}

void HandShToCa(ThreeRegions& regions) {
  const core::Incarnation dead(kSh + 1);
  core::Takeover takeover{1, {dead}, core::Incarnation(kCa + 1), {}};
  core::WriteBatch batch;
  for (uint16_t shard = 0; shard < kShards; ++shard) {
    const core::StreamId stream(dead, core::ShardId(shard));
    takeover.cuts.push_back({stream, core::AppliedSeq(regions.world.store(kCa), stream)});
    batch.Put(core::ActsByKey(stream.shard()), core::EncodeNumber(1));
  }
  core::Takeovers takeovers;
  ASSERT_TRUE(takeovers.Learn(takeover).ok());
  batch.Put(core::TakeoversKey(), core::EncodeTakeovers(takeovers));
  for (const int region : {kHk, kCa}) {
    ASSERT_TRUE(regions.world.store(region).Write(batch).ok());
    // An evaluator goes by the takeovers there were when it was made.
    regions.world.Flush(region);
    regions.world.Crash(region, [](size_t most) { return most; });
  }
}

// Its account may be in the tail.
TEST(ClientHandlesTest, ANameOfADeadRegionStaysTakenThoughTheNextOneIsDrained) {
  Uin bound;
  FakeCluster cluster(nullptr, [&](ThreeRegions& regions) {
    bound = regions.world.NewUinAt(kSh);
    const int partition = NamePartitionHome("alice", ThreeRegionsConfig()).value() - 1;
    regions.world.Run(partition, core::ClaimName{core::AccountKind::kUser, "alice", bound});
    regions.world.Settle();
    HandShToCa(regions);
    DrainHkToCa(regions);
  });
  const auto made = cluster.Connect(kCa)->Create(core::AccountKind::kUser, "alice", "ca");
  EXPECT_EQ(made.status().code(), Code::kTaken) << made.status();
  EXPECT_EQ(made.status().detail(), bound.value());
}

// Another one takes the handle between any two steps of a creation.
TEST(ClientHandlesTest, WhoLosesAHandleHasMadeNoAccount) {
  ThreeRegions* regions = nullptr;
  Uin rival;
  std::string handle;
  std::atomic<int> steps = -1;  // until the rival comes; then below 0
  const auto take = [&] {
    const Uin partition = core::PartitionOfHandle(handle, {});
    const auto reserved = regions->world.Run(kSh, core::ReserveHandle{partition, rival, handle});
    if (!reserved.status.ok()) return;
    regions->world.Run(kCa, core::TakeHandle{rival, handle, reserved.number});
    regions->world.Settle();
  };
  FakeCluster cluster(
      [&](int, const RequestBody&) {
        if (steps >= 0 && steps-- == 0) take();
        return Act::kServe;
      },
      [&](ThreeRegions& three) { regions = &three; });
  const auto client = cluster.Connect(kSh);
  rival = client->Create(core::AccountKind::kUser, "rival", "ca")->uin;
  int lost = 0;
  int won = 0;
  for (int i = 0; i < 9; ++i) {
    const std::string name = "user" + std::to_string(i);
    cluster.Do([&](ThreeRegions&) { handle = "harbour-" + std::to_string(i); });
    steps = i;
    const auto made = client->Create(core::AccountKind::kUser, name, "hk", handle);
    steps = -1;
    if (made.ok()) {
      EXPECT_TRUE(client->HandlesOf(made->uin, true)->Has(handle)) << i;
      ++won;
      continue;
    }
    EXPECT_EQ(made.status().code(), Code::kTaken) << i << ": " << made.status();
    EXPECT_EQ(made.status().detail(), rival.value()) << i;
    EXPECT_EQ(*client->Find(core::AccountKind::kUser, name), std::nullopt) << i;
    ++lost;
  }
  EXPECT_GT(lost, 0);
  EXPECT_GT(won, 0);
}

TEST(ClientHandlesTest, RenamesAndGivesAway) {
  FakeCluster cluster;
  const auto client = cluster.Connect(kSh);
  const Uin alice = client->Create(core::AccountKind::kUser, "alice", "hk")->uin;
  const Uin bob = client->Create(core::AccountKind::kUser, "bob", "ca")->uin;
  ASSERT_TRUE(client->ClaimHandle(alice, "harbour").ok());
  EXPECT_TRUE(*client->RenameHandle(alice, "Harbour", "lantern"));
  EXPECT_FALSE(*client->RenameHandle(alice, "harbour", "lantern")) << "asked again";
  EXPECT_FALSE(*client->RenameHandle(alice, "lantern", "Lantern"));
  EXPECT_EQ(client->RenameHandle(alice, "compass", "beacon").status().code(), Code::kBadRequest);
  EXPECT_EQ(*client->FindHandle("beacon", true), std::nullopt) << "nothing was claimed";

  const auto transferred = client->TransferHandle(alice, "lantern", bob);
  ASSERT_TRUE(transferred.ok()) << transferred.status();
  EXPECT_TRUE(*transferred);
  EXPECT_EQ((*client->FindHandle("lantern", true))->owner, bob);
  EXPECT_FALSE(*client->TransferHandle(alice, "lantern", bob)) << "asked again";
  EXPECT_EQ(client->TransferHandle(alice, "lantern", alice).status().code(), Code::kBadRequest);
  EXPECT_EQ(client->TransferHandle(alice, "compass", bob).status().code(), Code::kBadRequest);
}

// The partition still gives out the claim that has ended.
TEST(ClientHandlesTest, ANameIsClaimedAgainBeforeItsReleaseIsHeardOf) {
  FakeCluster cluster([](int, const RequestBody& request) {
    const auto* change = std::get_if<core::ChangeCommand>(&request);
    const bool releases = change != nullptr && std::holds_alternative<core::ReleaseHandle>(*change);
    return releases ? Act::kServeAlone : Act::kServe;
  });
  const auto client = cluster.Connect(kSh);
  const Uin alice = client->Create(core::AccountKind::kUser, "alice", "hk")->uin;
  ASSERT_TRUE(*client->ClaimHandle(alice, "harbour"));
  ASSERT_TRUE(*client->RenameHandle(alice, "harbour", "lantern"));
  const auto back = client->RenameHandle(alice, "lantern", "harbour");
  EXPECT_TRUE(back.ok()) << back.status();
  EXPECT_TRUE(client->HandlesOf(alice, true)->Has("harbour"));

  ASSERT_TRUE(*client->Change(core::ReleaseHandle{alice, "harbour"}));
  std::optional<core::Result<bool>> claimed;
  client->ClaimHandleAsync(alice, "harbour", [&](const auto& result) { claimed = result; });
  while (client->in_flight() > 0) client->Poll(std::chrono::seconds(1));
  ASSERT_TRUE(claimed.has_value());
  EXPECT_TRUE(claimed->ok()) << claimed->status();
}

TEST(GatewayHandlesTest, NewUinsComeOutOfABlockWithoutACommit) {
  ThreeRegions t;
  std::set<Uin> uins;
  for (int i = 0; i < 250; ++i) uins.insert(t.Get<UinAnswer>(kHk, core::NewUin{}).uin);
  EXPECT_EQ(uins.size(), 250u);
  GatewayOutput out;
  t.gateway(kHk).Receive(t.now, ClientPeer(1'000'000), EncodeRequest(1, core::NewUin{}), &out);
  EXPECT_TRUE(out.commands.empty());
  EXPECT_EQ(out.replies.size(), 1u);
}

// Each account but the first few has its id from a block.
TEST(ClientHandlesTest, AccountsTakeTheirIdsFromBlocks) {
  std::atomic<int> singles = 0;
  FakeCluster cluster([&](int, const RequestBody& request) {
    singles += std::holds_alternative<core::NewUin>(request);
    return Act::kServe;
  });
  const auto client = cluster.Connect(kSh);
  std::set<Uin> uins;
  for (int i = 0; i < 120; ++i) {
    const auto made = client->Create(core::AccountKind::kUser, "user" + std::to_string(i), "hk");
    ASSERT_TRUE(made.ok()) << made.status();
    uins.insert(made->uin);
  }
  EXPECT_EQ(uins.size(), 120u);
  EXPECT_LT(singles, 60);
}

TEST(IdSourceTest, AsksForTheNextBlockWhileTheCurrentOneLasts) {
  IdSource ids;
  EXPECT_EQ(ids.Next(), std::nullopt);
  EXPECT_EQ(ids.Wants(At(0)), 100u);
  ids.Add(At(0), {7, 4, 8});
  EXPECT_EQ(ids.Wants(At(0)), 0u);
  EXPECT_EQ(ids.Next(), 7u);
  EXPECT_EQ(ids.Wants(At(0)), 0u);
  EXPECT_EQ(ids.Next(), 15u);
  // Two in 99 ms: 12,000 in ten minutes.
  EXPECT_EQ(ids.Wants(At(99)), 12'000u);
  ids.Add(At(99), {1000, 1, 8});
  EXPECT_EQ(ids.Wants(At(99)), 0u);
  EXPECT_EQ(ids.Next(), 23u);
  EXPECT_EQ(ids.Next(), 31u);
  EXPECT_EQ(ids.Next(), 1000u);
  EXPECT_EQ(ids.Next(), std::nullopt);
}

TEST(ClientHandlesTest, TakesIdsInBlocks) {
  FakeCluster cluster;
  const auto client = cluster.Connect(kSh);
  std::set<uint64_t> ids;
  for (int i = 0; i < 5; ++i) {
    const auto block = client->AllocateIds("hk", 1000);
    ASSERT_TRUE(block.ok()) << block.status();
    EXPECT_EQ(core::BirthIncarnation(Uin(block->first)), core::Incarnation(2));
    for (uint32_t n = 0; n < block->count; ++n) ids.insert(block->first + n * block->step);
  }
  EXPECT_EQ(ids.size(), 5000u);
}

}  // namespace
}  // namespace homeport::router
