// SessionDevices: devices of a Chat's people, each with an application over the client library, as
// session.h describes it: what it has got and what it has yet to send is on its disk. They crash
// and begin again with that, and now and then with an old backup of it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/values/snapshot.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/received.h"
#include "router/client/client_impl.h"
#include "router/client/session.h"
#include "router/tests/client_network.h"

namespace homeport::router {

class SessionDevices {
 public:
  SessionDevices(replicator::World* world, replicator::Chat* chat, ClientNetwork* network,
                 const core::ClusterConfig* config, PlantedBug bug)
      : world_(*world), chat_(*chat), network_(*network), config_(*config), bug_(bug) {}
  ~SessionDevices() { Stop(); }

  // The first one of each person sends what its person does.
  void Register(size_t per_person) {
    if (per_person > 1) chat_.ExpectSent();
    for (size_t person = 0; person < chat_.people().size(); ++person) {
      for (size_t n = 0; n < per_person; ++n) {
        const replicator::Chat::Person& owner = chat_.people()[person];
        const auto result =
            world_.Must(owner.home, core::RegisterDevice{owner.uin, devices_.size() + 1, "d"});
        ASSERT_TRUE(result.status.ok()) << result.status;
        Device& device = devices_.emplace_back();
        device.person = person;
        device.number = result.device;
      }
    }
    chat_.SendBy([this, per_person](size_t from, core::SendMessage message, auto on_done) {
      Device& device = devices_[from * per_person];
      device.unanswered[message.body] = std::move(on_done);
      device.written.push_back(std::move(message));
    });
    for (Device& device : devices_) Start(&device);
    Look();
  }
  // One of them crashes now and then until that time.
  void ScheduleCrashes(core::Instant until) {
    if (world_.now() >= until) return;
    Crash(&devices_[world_.Random(devices_.size())]);
    world_.At(milliseconds(world_.Random(500)), [=, this] { ScheduleCrashes(until); });
  }
  // They end.
  void Stop() {
    stopped_ = true;
    for (SimProcess& process : processes_) process.End();
  }

  // Every device got all, once, and every two of a person the same, in the same order. One that
  // came back from a backup has it again, or was told to begin again.
  void Check() const {
    for (const Device& device : devices_) {
      SCOPED_TRACE("device " + std::to_string(device.number.value()) + " of person " +
                   std::to_string(device.person));
      chat_.CheckReceived(device.person, device.ever.messages);
      device.disk.received.ExpectNoGap(device.ever);
      for (const Device& other : devices_) {
        if (other.person != device.person) continue;
        EXPECT_EQ(device.ever.Ids(), other.ever.Ids());
      }
    }
  }
  // Of each device its home knows all that it has.
  void CheckAcknowledged() const {
    for (const Device& device : devices_) {
      const Uin user = OwnerOf(device).uin;
      const auto home = core::ReadCounters(world_.rows(world_.ServingRegions(user).at(0)),
                                           core::ShardOf(user, world_.shards()), user);
      const core::DevicePosition* known = home.counters.Find(device.number);
      ASSERT_NE(known, nullptr);
      EXPECT_EQ(known->acknowledged.version, PositionOf(device).version)
          << "device " << device.number << " of " << user;
    }
  }
  size_t size() const { return devices_.size(); }
  size_t crashes() const { return crashes_; }
  size_t resyncs() const { return resyncs_; }
  size_t sent_again() const { return sent_again_; }

 private:
  struct Disk {
    std::string snapshot;
    replicator::Received received;
  };
  struct Device {
    size_t person = 0;
    core::DeviceNumber number;
    Disk disk;
    size_t received_kept = 0;  // of disk.received; all of it but for a planted bug
    std::deque<Outgoing> queued;
    std::deque<core::SendMessage> written;  // by its person, and not in the queue yet
    uint64_t next_message = 1;
    std::vector<Disk> backups;
    bool restored = false;  // from one
    replicator::Received ever;
    core::Stamp furthest;  // of its positions before it was restored
    std::map<std::string, replicator::World::OnDone> unanswered;  // by body
    SimProcess* process = nullptr;
  };

  const replicator::Chat::Person& OwnerOf(const Device& device) const {
    return chat_.people()[device.person];
  }

  // Of its messages, by the snapshot on its disk.
  core::Stamp PositionOf(const Device& device) const {
    if (device.disk.snapshot.empty()) return {};
    const core::SnapshotKey key = core::SnapshotKey::FromSecret(config_.secret);
    return core::ParseSnapshot(key, device.disk.snapshot).value().messages;
  }

  void Start(Device* device) {
    if (stopped_) return;
    device->process =
        &processes_.emplace_back(&world_, [this, device](SimProcess& self) { Run(device, &self); });
  }
  void Crash(Device* device) {
    if (device->process == nullptr) return;  // it has not begun again yet
    ++crashes_;
    device->process->End();
    device->disk.received.messages.resize(device->received_kept);
    if (world_.Chance(50) && !device->backups.empty()) {
      device->furthest = std::max(device->furthest, PositionOf(*device));
      device->disk = device->backups[world_.Random(device->backups.size())];
      device->received_kept = device->disk.received.messages.size();
      device->restored = true;
    }
    StartSoon(device);
  }
  void StartSoon(Device* device) {
    device->process = nullptr;
    world_.At(milliseconds(world_.Random(1500)), [this, device] { Start(device); });
  }

  // Knows all regions, and is near to one of them, which need not be its home.
  ClientImpl::Connected Connect(const Device& device, SimProcess* self) {
    ClientImpl::Connected connected;
    connected.hello.shards = config_.shards;
    connected.links = std::make_unique<SimLinks>(&network_, self);
    connected.random = device.next_message;
    for (const core::RegionConfig& region : config_.regions) {
      connected.regions.push_back({region.name, region.incarnation, region.gateway});
      EXPECT_TRUE(connected.links->Connect(connected.regions.back()).ok());
    }
    const size_t near = world_.Chance(700) ? OwnerOf(device).home : world_.Random(world_.regions());
    std::swap(connected.regions[0], connected.regions[near]);
    return connected;
  }
  SessionOptions Resume(Device* device) {
    SessionOptions options;
    options.user = OwnerOf(*device).uin;
    options.device = device->number;
    options.snapshot = device->disk.snapshot;
    options.queued = device->queued;
    if (bug_ == PlantedBug::kNewIdsAfterCrash) {
      for (Outgoing& one : options.queued) one.id = ClientMessageId(world_.Random(1ull << 60));
    }
    options.page.items_max = 1 + world_.Random(8);
    options.on_page = [this, device](const SyncResult& page) { Keep(device, page); };
    options.on_sent = [this, device](const Outgoing& sent, const Result<MessageId>& answer) {
      Answered(device, sent, answer);
    };
    return options;
  }

  // The application's main.
  void Run(Device* device, SimProcess* self) {
    ClientOptions options;
    options.timeout = std::chrono::seconds(3);
    ClientImpl client(std::move(options), Connect(*device, self));
    Session session(&client, Resume(device));
    while (!self->over()) {
      for (const core::SendMessage& one : std::exchange(device->written, {})) {
        const auto id = session.Send(one.to, one.to_group, one.body);
        ASSERT_TRUE(id.ok()) << id.status();
        EXPECT_EQ(*id, one.client_message);
        device->next_message = id->value() + 1;
      }
      device->queued = session.queued();
      const Status worked = session.Work(milliseconds(20 + world_.Random(200)));
      if (self->over()) return;
      if (worked.ok()) continue;
      ASSERT_EQ(worked.code(), core::Code::kResync) << worked;
      EXPECT_TRUE(device->restored) << "a device that keeps coming is told to begin again";
      ++resyncs_;
      device->disk.snapshot.clear();
      if (bug_ != PlantedBug::kHidesResync) device->disk.received.BeginAgain();
      device->queued = session.queued();
      return StartSoon(device);
    }
  }
  void Keep(Device* device, const SyncResult& page) {
    replicator::Received& received = device->disk.received;
    device->received_kept = received.messages.size();
    for (const SyncedMessage& message : page.messages) {
      EXPECT_TRUE(received.Add(message) || received.began_again) << "twice: " << message.body;
      device->ever.Add(message);
    }
    if (bug_ != PlantedBug::kKeepsSnapshotOnly) device->received_kept = received.messages.size();
    device->disk.snapshot = page.snapshot;
    if (device->backups.size() < 20 && world_.Chance(50)) device->backups.push_back(device->disk);
  }
  void Answered(Device* device, const Outgoing& sent, const Result<MessageId>& answer) {
    auto on_done = device->unanswered.extract(sent.body);
    if (on_done.empty()) {  // it was accepted, and the device crashed before it had noted that
      ++sent_again_;
      return;
    }
    core::CommandResult result;
    result.status = answer.status();
    if (answer.ok()) result.message = *answer;
    on_done.mapped()(result);
  }

  // What is gone from an inbox every device has had on its disk.
  void Look() {
    if (stopped_) return;
    for (const Device& device : devices_) {
      const core::Stamp has = std::max(device.furthest, PositionOf(device));
      const Uin user = OwnerOf(device).uin;
      for (const size_t home : world_.ServingRegions(user)) {
        const core::Stamp floor =
            core::ReadCounters(world_.rows(home), core::ShardOf(user, world_.shards()), user)
                .counters.floor;
        EXPECT_FALSE(has < floor) << "device " << device.number << " of " << user << " has "
                                  << has.version << ", trimmed is " << floor.version;
      }
    }
    world_.At(milliseconds(100), [this] { Look(); });
  }

  using milliseconds = std::chrono::milliseconds;

  replicator::World& world_;
  replicator::Chat& chat_;
  ClientNetwork& network_;
  const core::ClusterConfig& config_;
  const PlantedBug bug_;
  std::deque<Device> devices_;
  std::deque<SimProcess> processes_;  // those that are over, too: the world has timers of them
  bool stopped_ = false;
  size_t crashes_ = 0;
  size_t resyncs_ = 0;
  size_t sent_again_ = 0;
};

}  // namespace homeport::router
