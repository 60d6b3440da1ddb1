#include "daemon/node/node_keeper.h"

#include <chrono>
#include <utility>

#include "core/io/log.h"
#include "daemon/node/registrar.h"
#include "daemon/region/region_directory.h"

namespace homeport::router {

namespace qq = quorum_queue;
using core::Result;
using core::WriterEpoch;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kStoreTimeout = 1s;
constexpr core::Duration kRestoreDelay = 1s;
constexpr core::Duration kStartAgainAfter = 200ms;

qq::OrderDone NoKeeper(uint64_t ticket) {
  return {ticket,
          core::Status::Unavailable(
              "the region's leader is changing, or cannot reach the regional store; try again")};
}

}  // namespace

// ---- KeeperStore.

Result<std::shared_ptr<KeeperStore>> KeeperStore::TakeOver(std::unique_ptr<RecordStore> store,
                                                           WriterEpoch term, Published published,
                                                           core::Duration restore_delay) {
  ASSIGN_OR_RETURN(RegionRecord record, store->Change([&](RegionRecord before) {
    return replicator::WithKeeper(std::move(before), term);
  }));
  if (published) published(record);
  return std::shared_ptr<KeeperStore>(
      new KeeperStore(std::move(store), std::move(record), std::move(published), restore_delay));
}

KeeperStore::KeeperStore(std::unique_ptr<RecordStore> store, RegionRecord record,
                         Published published, core::Duration restore_delay)
    : term_(record.keeper),
      published_(std::move(published)),
      restore_delay_(restore_delay),
      store_(std::move(store)),
      record_(std::move(record)) {}

Result<RegionRecord> KeeperStore::Change(const RecordStore::Edit& edit) {
  const std::lock_guard lock(mutex_);
  ASSIGN_OR_RETURN(record_, store_->Change([&](RegionRecord record) -> Result<RegionRecord> {
    if (record.keeper != term_)
      return core::Status::Fenced("another node runs the region's keeper now");
    return edit(std::move(record));
  }));
  if (published_) published_(record_);
  return record_;
}

Result<qq::Grant> KeeperStore::ChangeGrants(const GrantEdit& edit, core::Duration delay) {
  ASSIGN_OR_RETURN(const RegionRecord changed,
                   Change([&](RegionRecord record) -> Result<RegionRecord> {
                     ASSIGN_OR_RETURN(record.grants, edit(std::move(record.grants)));
                     if (record.grants.reserved_through != 0 &&
                         record.grants.counter > record.grants.reserved_through) {
                       return core::Status::Unavailable("the region has no writer epochs left");
                     }
                     record.regrant_above = record.grants.counter;
                     return record;
                   }));
  std::this_thread::sleep_for(delay);
  return GrantOf(changed);
}

core::Status KeeperStore::Touch() {
  return Change([](RegionRecord record) { return record; }).status();
}

Result<qq::Grant> KeeperStore::TakeGrant() {
  return ChangeGrants(qq::NextGrant, restore_delay_);
}

Result<std::vector<qq::Group>> KeeperStore::Groups() {
  const std::lock_guard lock(mutex_);
  return record_.grants.groups;
}

Result<qq::GroupId> KeeperStore::LastGroup() {
  const std::lock_guard lock(mutex_);
  return record_.grants.last_group;
}

Result<qq::Grant> KeeperStore::AddGroup(qq::Group group) {
  return ChangeGrants([&](qq::GrantRecord grants) -> Result<qq::GrantRecord> {
    // An earlier write may have been made although its response was lost.
    if (grants.groups.back().disks == group.disks) return qq::NextGrant(std::move(grants));
    return qq::WithGroup(std::move(grants), group);
  });
}

Result<qq::Grant> KeeperStore::DrainGroup(qq::GroupId id) {
  return ChangeGrants(
      [&](qq::GrantRecord grants) { return qq::WithDraining(std::move(grants), id); });
}

Result<qq::Grant> KeeperStore::RemoveGroup(qq::GroupId id, const std::vector<qq::Group>& seen) {
  return ChangeGrants([&](qq::GrantRecord grants) -> Result<qq::GrantRecord> {
    const bool is_gone = std::ranges::count(grants.groups, id, &qq::Group::id) == 0;
    return is_gone ? qq::NextGrant(std::move(grants))
                   : qq::WithoutGroup(std::move(grants), id, seen);
  });
}

Result<qq::Grant> KeeperStore::ReplaceDisk(qq::GroupId id, size_t slot, core::DiskId disk) {
  return ChangeGrants(
      [&](qq::GrantRecord grants) -> Result<qq::GrantRecord> {
        const auto group = std::ranges::find(grants.groups, id, &qq::Group::id);
        const bool is_done = group != grants.groups.end() && group->disks.at(slot) == disk;
        return is_done ? qq::NextGrant(std::move(grants))
                       : qq::WithDisk(std::move(grants), id, slot, disk);
      },
      restore_delay_);
}

Result<std::vector<qq::DiskLife>> KeeperStore::Read() {
  const std::lock_guard lock(mutex_);
  return record_.lives;
}

core::Status KeeperStore::Write(const std::vector<qq::DiskLife>& lives) {
  const auto written = Change([&](RegionRecord record) {
    record.lives = lives;
    return record;
  });
  return written.status();
}

// ---- NodeKeeper.

NodeKeeper::NodeKeeper(core::Context& context, Options options)
    : context_(context), options_(std::move(options)), thread_([this] { Run(); }) {}

NodeKeeper::~NodeKeeper() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void NodeKeeper::SetTerm(WriterEpoch term) {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(term_, term) == term) return;
  }
  changed_.notify_one();
}

Result<std::unique_ptr<qq::QueueKeeper>> NodeKeeper::StartFor(WriterEpoch term) {
  ASSIGN_OR_RETURN(auto records,
                   RecordStore::Open(context_, *options_.config, *options_.region, kStoreTimeout));
  ASSIGN_OR_RETURN(const auto store, KeeperStore::TakeOver(std::move(records), term,
                                                           options_.published, kRestoreDelay));
  qq::QueueKeeperOptions keeper = KeeperOptionsOf(*options_.config, *options_.region);
  ASSIGN_OR_RETURN(keeper.grant.groups, store->Groups());
  keeper.grants = store.get();
  keeper.lives = store;  // This keeps the store alive for as long as the keeper.
  keeper.on_news = options_.on_news;
  keeper.registry = options_.registry;
  keeper.is_replaceable = true;
  return QueueKeeper::Start(context_, std::move(keeper));
}

void NodeKeeper::Run() {
  std::string trouble;
  std::unique_lock lock(mutex_);
  while (!stop_) {
    const WriterEpoch term = term_;
    const auto is_over = [&] { return stop_ || term_ != term; };
    if (term != WriterEpoch()) {
      lock.unlock();
      Result<std::unique_ptr<QueueKeeper>> started = StartFor(term);
      if (std::exchange(trouble, started.status().message()) != trouble && !started.ok()) {
        core::LogWarn("keeper_not_started", {{"region", options_.region->name}, {"why", trouble}});
      }
      lock.lock();
      if (!started.ok()) {
        changed_.wait_for(lock, kStartAgainAfter, is_over);
        continue;
      }
      keeper_ = std::move(started).value();
    }
    changed_.wait(lock, is_over);
    std::unique_ptr<QueueKeeper> stopping = std::move(keeper_);
    for (const uint64_t ticket : std::exchange(orders_, {})) failed_.emplace_back(NoKeeper(ticket));
    lock.unlock();
    options_.on_news();
    stopping.reset();
    lock.lock();
  }
}

bool NodeKeeper::Accept(uint64_t ticket) {
  if (keeper_ != nullptr) return orders_.insert(ticket).second;
  failed_.emplace_back(NoKeeper(ticket));
  options_.on_news();
  return false;
}

void NodeKeeper::Order(qq::AddGroupOrder order) {
  const std::lock_guard lock(mutex_);
  if (Accept(order.ticket)) keeper_->Order(std::move(order));
}

void NodeKeeper::Order(qq::DrainGroupOrder order) {
  const std::lock_guard lock(mutex_);
  if (Accept(order.ticket)) keeper_->Order(order);
}

void NodeKeeper::SetForeground(bool busy) {
  const std::lock_guard lock(mutex_);
  if (keeper_ != nullptr) keeper_->SetForeground(busy);
}

void NodeKeeper::SetWriters(std::vector<qq::OpenWriter> writers) {
  const std::lock_guard lock(mutex_);
  if (keeper_ != nullptr) keeper_->SetWriters(std::move(writers));
}

std::vector<qq::KeeperNews> NodeKeeper::TakeNews() {
  const std::lock_guard lock(mutex_);
  std::vector<qq::KeeperNews> news = std::exchange(failed_, {});
  if (keeper_ == nullptr) return news;
  for (qq::KeeperNews& one : keeper_->TakeNews()) {
    if (const auto* done = std::get_if<qq::OrderDone>(&one)) orders_.erase(done->ticket);
    news.push_back(std::move(one));
  }
  return news;
}

qq::QueueKeeperStatus NodeKeeper::Status() const {
  const std::lock_guard lock(mutex_);
  return keeper_ != nullptr ? keeper_->Status() : qq::QueueKeeperStatus();
}

}  // namespace homeport::router
