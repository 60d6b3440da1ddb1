// Edits, deletions and the change feed in simulated regions.
#include <fmt/format.h>
#include "core/messaging/model/keys.h"
#include "core/messaging/views/feed.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

// Users send, edit, move and are deleted, while regions restart, links are cut, and region 0 fails
// and later gives out its tail. A consumer follows the feed from whichever region is alive.
class EditingWorld {
 public:
  explicit EditingWorld(uint64_t seed) : world_(OptionsOf(seed)) {
    for (size_t i = 0; i < kPeople; ++i) {
      users_.push_back(world_.MustCreate(i % 3, AccountKind::kUser, fmt::format("user{}", i)));
    }
    room_ = world_.MustCreate(0, AccountKind::kGroup, "room");
    for (const Uin user : users_) world_.Must(0, core::JoinGroup{room_, user});
  }

  void Run() {
    ASSERT_TRUE(world_.RunToRest(seconds(60)));
    Work(60);
    for (const size_t other : {1, 2}) world_.SetCut(0, other, true);
    Work(25);
    world_.Kill(0);
    world_.SetCut(1, 2, false);
    ASSERT_TRUE(failovers_.Begin({0}, 1));
    ASSERT_TRUE(world_.RunUntil([&] { return world_.takeovers() == 1; }, seconds(60)));
    Work(40);
    world_.StopChaos();
    world_.GiveOutTail(0);
    ASSERT_TRUE(world_.RunUntil([&] { return in_flight_ == 0; }, seconds(120)));
    ASSERT_TRUE(world_.RunToRest(seconds(120)));
    while (Consume(2)) {
    }
    EXPECT_EQ(DigestDifference(world_), "");
    EXPECT_EQ(world_.violations(), std::vector<std::string>());
    CheckDeleted();
    CheckMessages();
  }

 private:
  static constexpr size_t kPeople = 9;
  static constexpr size_t kSurvivors = 5;  // The others may be deleted.
  struct Sent {
    Uin from;
    Uin to;
    bool is_busy = true;
    bool is_acknowledged = false;
    std::string body;  // The last one that was acknowledged.
  };

  static WorldOptions OptionsOf(uint64_t seed) {
    WorldOptions options;
    options.seed = seed;
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
    options.region.messaging.format = core::kChatFormat;
    return options;
  }
  static std::string MarkerOf(Uin user) { return fmt::format("<of {}>", user.value()); }
  size_t LiveRegion() { return world_.takeovers() > 0 ? 1 + world_.Random(2) : world_.Random(3); }
  Uin Anyone() { return users_[world_.Random(kPeople)]; }

  void Ask(
      core::Command command, const std::function<void(bool)>& done = [](bool) {}) {
    ++in_flight_;
    world_.Do(LiveRegion(), std::move(command), [this, done](const core::CommandResult& result) {
      --in_flight_;
      done(result.status.ok());
    });
  }

  void SendOrEdit() {
    const bool edits = !sent_.empty() && world_.Chance(500);
    const size_t at =
        edits ? sent_.size() - 1 - world_.Random(std::min<size_t>(sent_.size(), 8)) : sent_.size();
    if (!edits)
      sent_.push_back({users_[world_.Random(kSurvivors)], world_.Chance(250) ? room_ : Anyone(),
                       false, false, ""});
    Sent& one = sent_[at];
    if (std::exchange(one.is_busy, true)) return;
    const std::string body = MarkerOf(one.to) + std::to_string(++serial_);
    const auto done = [&one, body](bool ok) {
      one.is_busy = false;
      one.is_acknowledged |= ok;
      if (ok) one.body = body;
    };
    const core::ClientMessageId id(at + 1);
    if (edits)
      return Ask(core::EditMessage{one.from, id, body, "", core::ClientMessageId(serial_)}, done);
    Ask(core::SendMessage{one.from, id, one.to, one.to == room_, body}, done);
  }

  void Work(int steps) {
    for (int step = 0; step < steps; ++step) {
      SendOrEdit();
      const Uin user = Anyone();
      if (world_.Chance(300))
        Ask(core::PutRecord{user, "notes", MarkerOf(user), std::to_string(++serial_)});
      if (world_.Chance(200))
        Ask(core::MoveHome{world_.Chance(200) ? room_ : user, world_.incarnation(LiveRegion())});
      if (const Uin doomed = users_[kSurvivors + world_.Random(kPeople - kSurvivors)];
          world_.Chance(40)) {
        Ask(core::DeleteUser{doomed}, [this, doomed](bool ok) {
          if (ok) deleted_.insert(doomed);
        });
      }
      if (world_.Chance(20)) world_.RestartRegion(LiveRegion());
      if (world_.Chance(100)) world_.SetCut(1, 2, world_.Chance(400));
      Consume(LiveRegion());
      world_.RunFor(milliseconds(world_.Random(150)));
    }
  }

  bool Consume(size_t region) {
    const core::FeedItems page =
        core::ReadFeed(world_.rows(region), context_, cursor_, {3}).value();
    for (const auto& [change, message, account] : page.items) {
      if (change.type == core::FeedType::kAccountDeleted) fed_deletions_.insert(change.subject);
      if (change.type == core::FeedType::kMessageCreated && message)
        fed_.insert(message->client_message.value());
      if (change.table.empty()) continue;
      EXPECT_LT(std::exchange(versions_[change.subject], change.version), change.version);
    }
    cursor_ = page.next;
    return page.more;
  }

  void CheckDeleted() {
    const std::vector<Uin> members =
        core::ListMembers(world_.rows(2), world_.shards(), room_, {}, kPeople);
    for (const Uin user : deleted_) {
      EXPECT_TRUE(fed_deletions_.contains(user));
      EXPECT_EQ(std::ranges::count(members, user), 0);
      world_.rows(2).Scan("", "", [&](std::string_view key, std::string_view value) {
        const bool has_marker =
            (std::string(key) + std::string(value)).find(MarkerOf(user)) != std::string::npos;
        EXPECT_FALSE(has_marker) << core::TableName(core::TableOf(key));
        return true;
      });
    }
  }

  void CheckMessages() {
    for (size_t at = 0; at < sent_.size(); ++at) {
      const Sent& one = sent_[at];
      if (!one.is_acknowledged || deleted_.contains(one.to)) continue;
      const Uin reader = one.to != room_ ? one.to : users_[one.from == users_[0] ? 1 : 0];
      std::vector<std::string> bodies;
      for (const core::SyncMessage& message : Inbox(world_, 2, reader)) {
        if (message.client_message.value() == at + 1 && !message.is_edit)
          bodies.push_back(message.body);
      }
      EXPECT_EQ(bodies, std::vector{one.body}) << "message " << at + 1;
      EXPECT_TRUE(fed_.contains(at + 1)) << "message " << at + 1;
    }
  }

  World world_;
  Failovers failovers_{&world_};
  const core::SyncContext context_{world_.shards(), {}};
  std::vector<Uin> users_;
  Uin room_;
  std::deque<Sent> sent_;
  std::set<Uin> deleted_;
  uint64_t serial_ = 0;
  int in_flight_ = 0;
  std::string cursor_;
  std::set<uint64_t> fed_;
  std::set<Uin> fed_deletions_;
  std::map<Uin, core::Stamp> versions_;
};

// HOMEPORT_EDITING_SEEDS runs more worlds.
TEST(EditsAndDeletionsTest, SurviveMovesRestartsAFailoverAndItsTail) {
  const char* seeds = std::getenv("HOMEPORT_EDITING_SEEDS");
  for (uint64_t seed = 1; seed <= (seeds != nullptr ? std::stoull(seeds) : 40) && !HasFailure();
       ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    EditingWorld(seed).Run();
  }
}

}  // namespace

}  // namespace homeport::replicator
