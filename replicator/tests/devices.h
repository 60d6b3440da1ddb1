// Devices: clients of a World's users that sync from their home, as a gateway serves them: they
// lose answers, get them late and out of order, crash back to what they had on disk, and come back
// from old backups. They mark some of what they get as read.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/sync.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/received.h"
#include "replicator/tests/world.h"
#include "router/gateway/acknowledgements.h"

namespace homeport::replicator {

class Devices {
 public:
  // `messaging`: as the gateways know it.
  Devices(World* world, Chat* chat, const core::MessagingOptions& messaging = {})
      : world_(*world), chat_(*chat), messaging_(messaging) {}

  void Register(size_t per_person) {
    chat_.ExpectSent();
    for (size_t person = 0; person < chat_.people().size(); ++person) {
      for (size_t n = 0; n < per_person; ++n) {
        const Chat::Person& owner = chat_.people()[person];
        const auto result =
            world_.Must(owner.home, core::RegisterDevice{owner.uin, devices_.size() + 1, "d"});
        ASSERT_TRUE(result.status.ok()) << result.status;
        devices_.push_back({person, result.device, {}, {}, {}, {}});
      }
    }
    for (size_t i = 0; i < devices_.size(); ++i) Go(i);
  }
  // A device may get again under its id what it had from a dead region, and begin again.
  void AllowTakeovers() { takeovers_ = true; }
  // No crash and no lost answer any more.
  void StopChaos() { chaos_ = false; }
  // They ask no more.
  void Stop() { stopped_ = true; }
  // Every device got all, and every two of a person the same, in the same order. One that came
  // back from a backup has it again, or was told to begin again.
  void Check() const {
    for (const Device& device : devices_) {
      SCOPED_TRACE("device " + std::to_string(device.number.value()));
      if (takeovers_) {
        CheckAfterTakeovers(device);
        continue;
      }
      chat_.CheckReceived(device.person, device.ever.messages);
      device.now.received.ExpectNoGap(device.ever);
      for (const Device& other : devices_) {
        if (other.person != device.person) continue;
        EXPECT_EQ(device.ever.Ids(), other.ever.Ids());
      }
    }
  }
  // At rest, who wrote knows of its readers what they have told of themselves.
  void CheckPositions() const {
    for (const Chat::Person& reader : chat_.people()) {
      for (const Chat::Person& writer : chat_.people()) {
        const core::Mark read = Find(reader, writer).read;
        const core::Conversation told = Find(writer, reader);
        // Without a message it was no longer kept, and is not told.
        if (read.message != core::MessageId()) {
          EXPECT_EQ(told.peers_read, read);
        } else {
          EXPECT_LE(told.peers_read.at, read.at);
        }
        EXPECT_GE(told.peers_delivered.at, told.peers_read.at);
      }
    }
  }
  // Pairs in which the writer knows of something read, or delivered.
  size_t read() const { return Count(&core::Conversation::peers_read); }
  size_t delivered() const { return Count(&core::Conversation::peers_delivered); }
  size_t resyncs() const { return resyncs_; }
  size_t crashes() const { return crashes_; }
  size_t late_answers() const { return late_answers_; }

 private:
  struct State {
    std::string snapshot;
    Received received;
  };
  struct Device {
    size_t person;
    core::DeviceNumber number;
    State now;
    State disk;  // before a snapshot is brought, what it covers is there
    std::vector<State> backups;
    Received ever;
    bool restored = false;  // from a backup
  };

  // Where its commands go; a home that is not served just now refuses them.
  size_t HomeOf(const Chat::Person& person) const {
    const std::vector<size_t> homes = world_.ServingRegions(person.uin);
    return homes.empty() ? person.home : homes.front();
  }

  // A backup may hold a snapshot of a dead home, and takes back what is trimmed since: the device
  // got all at some time, and has all that is kept.
  void CheckAfterTakeovers(const Device& device) const {
    const Chat::Person& owner = chat_.people()[device.person];
    std::set<core::MessageId> in_inbox;
    for (const auto& one : Inbox(world_, HomeOf(owner), owner.uin)) {
      in_inbox.insert(one.id);
      EXPECT_TRUE(device.now.received.Has(one.id)) << "a gap: " << one.body;
    }
    const Received& got = device.restored ? device.ever : device.now.received;
    chat_.CheckReceived(device.person, WithoutRetried(got.messages, in_inbox));
  }

  // Without what it had got from a region that died with it, and whose sender got no answer and
  // sent it again: it has that under both ids (docs/internals/return.md, "What a device had
  // already").
  static std::vector<core::SyncMessage> WithoutRetried(std::vector<core::SyncMessage> received,
                                                       const std::set<core::MessageId>& in_inbox) {
    std::set<std::string> kept;
    for (const auto& one : received) {
      if (in_inbox.contains(one.id)) kept.insert(one.body);
    }
    std::erase_if(received, [&](const auto& one) {
      return !in_inbox.contains(one.id) && kept.contains(one.body);
    });
    return received;
  }

  core::Conversation Find(const Chat::Person& whose, const Chat::Person& with) const {
    const auto bytes = core::ReadLive(
        world_.rows(HomeOf(whose)),
        core::ConversationKey(core::ShardOf(whose.uin, world_.shards()), whose.uin, with.uin));
    return bytes.has_value() ? core::DecodeConversation(*bytes).value() : core::Conversation();
  }
  size_t Count(core::Mark core::Conversation::*mark) const {
    size_t pairs = 0;
    for (const Chat::Person& reader : chat_.people()) {
      for (const Chat::Person& writer : chat_.people()) {
        pairs += (Find(writer, reader).*mark).at != core::Stamp();
      }
    }
    return pairs;
  }

  void Read(const Device& device, const core::SyncMessage& message) {
    const Chat::Person& owner = chat_.people()[device.person];
    const core::Stamp place{message.epoch, core::Version(message.version)};
    const size_t home = HomeOf(owner);
    world_.Try(home, core::MarkRead{owner.uin, message.with(), place},
               [this, home](const core::CommandResult& result) {
                 // Who is dead and does not know it yet lacks the places that its heir gave.
                 if (world_.IsDead(home)) return;
                 EXPECT_NE(result.status.code(), core::Code::kBadRequest) << result.status;
               });
  }

  void Go(size_t i) {
    world_.At(milliseconds(20 + world_.Random(300)), [this, i] {
      if (stopped_) return;
      Ask(i);
      Go(i);
    });
  }

  void Ask(size_t i) {
    Device& device = devices_[i];
    if (chaos_ && world_.Chance(30)) {
      device.now = device.disk;
      ++crashes_;
    } else if (chaos_ && world_.Chance(3) && !device.backups.empty()) {
      device.restored = true;
      device.now = device.backups[world_.Random(device.backups.size())];
      if (device.now.snapshot.empty()) device.now.received.BeginAgain();
      device.disk = device.now;
    }
    const Chat::Person& owner = chat_.people()[device.person];
    // Also where it is not known yet that the user has moved on.
    const std::vector<size_t> homes = world_.ServingRegions(owner.uin);
    if (homes.empty()) return;
    const size_t home = homes[world_.Random(homes.size())];
    device.disk = device.now;
    if (device.backups.size() < 20 && world_.Chance(50)) device.backups.push_back(device.disk);
    core::SyncLimits limits;
    limits.items_max = 1 + world_.Random(8);
    auto page = core::ReadSync(world_.rows(home), {world_.shards(), {}}, owner.uin, device.number,
                               device.now.snapshot, limits);
    if (page.ok() && page->acknowledges.has_value()) {
      Acknowledge(home, {owner.uin, device.number, page->acknowledges->brought});
    }
    if (world_.Chance(200)) return;  // it waited for news, and only hears whether there is any
    if (page.ok()) NoteAwaited(home, owner.uin, *page);
    if (chaos_ && world_.Chance(100)) return;  // the answer is lost
    world_.At(milliseconds(chaos_ ? world_.Random(800) : 0),
              [this, i, brought = device.now.snapshot, page = std::move(page)] {
                Answer(i, brought, page);
              });
  }

  // As gateways do.
  router::Acknowledgements& GatewayOf(size_t home) {
    return gateways_.try_emplace(home, messaging_, 1000).first->second;
  }
  void Acknowledge(size_t home, const core::Acknowledge& what) {
    const auto tell = [&](const core::Acknowledge& one) {
      world_.Try(home, one, [](const core::CommandResult&) {});
    };
    if (GatewayOf(home).Tell(world_.now(), what)) tell(what);
    for (const core::Acknowledge& one : GatewayOf(home).TakeDue(world_.now())) tell(one);
  }
  void NoteAwaited(size_t home, Uin user, const core::SyncPage& page) {
    for (const core::SyncMessage& one : page.messages) {
      if (one.group != Uin() || one.to != Uin() || one.is_recall) continue;
      GatewayOf(home).OnAwaited(user, {one.epoch, core::Version(one.version)});
    }
  }

  void Answer(size_t i, const std::string& brought, const core::Result<core::SyncPage>& page) {
    Device& device = devices_[i];
    if (brought != device.now.snapshot) {  // it has gone on from another answer, or crashed
      ++late_answers_;
      return;
    }
    if (page.status().code() == core::Code::kUnavailable) return;  // an old home: it asks again
    if (!page.ok()) {
      ASSERT_EQ(page.status().code(), core::Code::kResync) << page.status();
      EXPECT_TRUE(device.restored || takeovers_)
          << "a device that keeps coming is told to begin again";
      ++resyncs_;
      device.now.snapshot.clear();
      device.now.received.BeginAgain();
      return;
    }
    device.now.snapshot = page->snapshot;
    for (const core::SyncMessage& message : page->messages) {
      Received& received = device.now.received;
      EXPECT_TRUE(received.Add(message) || received.began_again || takeovers_)
          << "twice: " << message.body;
      device.ever.Add(message);
    }
    if (!page->messages.empty() && world_.Chance(300)) {
      Read(device, page->messages[world_.Random(page->messages.size())]);
    }
  }

  World& world_;
  Chat& chat_;
  const core::MessagingOptions messaging_;
  std::map<size_t, router::Acknowledgements> gateways_;  // by region
  std::deque<Device> devices_;
  bool takeovers_ = false;
  bool chaos_ = true;
  bool stopped_ = false;
  size_t resyncs_ = 0;
  size_t crashes_ = 0;
  size_t late_answers_ = 0;
};

}  // namespace homeport::replicator
