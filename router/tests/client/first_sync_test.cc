// A first sync of a million messages, from a gateway over a socket to the client library, takes the
// memory of a few pages.
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <string>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "router/tests/fake_cluster.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

using core::Uin;

constexpr uint64_t kMessages = 1'000'000;
constexpr size_t kBodyBytes = 100;

// In use by all threads.
size_t HeapBytes() {
  const struct mallinfo2 heap = mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

// A store in which one user's inbox has kMessages items. They are made as they are read, so that
// they cost the test neither time to send nor memory.
class LongInbox : public core::StoreView {
 public:
  LongInbox(const core::StoreView* rest, Uin user)
      : rest_(*rest), user_(user), shard_(core::ShardOf(user, kShards)) {}

  std::optional<std::string> Get(std::string_view key) const override { return rest_.Get(key); }
  std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                          std::string_view end) const override {
    return rest_.Last(first, end);
  }
  void Scan(std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    if (!first.starts_with(core::InboxPrefix(shard_, user_))) return rest_.Scan(first, end, visit);
    const uint64_t from =
        core::PlaceOfInboxKey(first.substr(0, Key(1).size())).stamp.version.value();
    bool goes_on = true;
    for (uint64_t n = std::max<uint64_t>(from, 1); n <= kMessages && goes_on; ++n) {
      const std::string key = Key(n);
      if (key >= first) goes_on = visit(key, Item(n));
    }
    heap_max_ = std::max(heap_max_.load(), HeapBytes());
    if (goes_on) rest_.Scan(first, end, visit);
  }
  // At the ends of scans, when the gateway holds all that it has read.
  size_t heap_max() const { return heap_max_; }

 private:
  std::string Key(uint64_t n) const {
    return core::InboxKey(shard_, user_, {{}, core::Version(n)});
  }
  std::string Item(uint64_t n) const {
    core::InboxItem item;
    item.message = {core::MessageId(n), user_, core::ClientMessageId(n), 0,
                    std::string(kBodyBytes, 'x')};
    return core::EncodeInboxItem(item);
  }

  const core::StoreView& rest_;
  const Uin user_;
  const core::ShardId shard_;
  mutable std::atomic<size_t> heap_max_ = 0;
};

TEST(FirstSyncTest, AMillionMessagesTakeBoundedMemoryOnBothSides) {
  if (HeapBytes() == 0) GTEST_SKIP() << "Optional: the heap is not glibc's, as under a sanitizer";
  std::optional<LongInbox> inbox;
  FakeCluster cluster;
  const auto client = cluster.Connect(kSh);
  const Uin alice = Must(client->Create(core::AccountKind::kUser, "alice", "sh")).uin;
  cluster.Do([&](ThreeRegions& three) {
    GatewayOptions options;
    options.config = ThreeRegionsConfig();
    for (const size_t r : {0u, 1u, 2u})
      options.config.regions[r].gateway = cluster.addresses()[r].endpoint;
    options.region = "sh";
    inbox.emplace(&three.world.store(kSh), alice);
    three.gateways[kSh] = std::make_unique<Gateway>(options, &*inbox, &three.regions[kSh]);
  });
  const size_t before = HeapBytes();
  size_t heap_max = before;
  uint64_t seen = 0;
  std::string snapshot;
  for (bool more = true; more;) {
    // It asks for all at once: the bound is the gateway's.
    const auto page = Must(client->Sync(alice, snapshot, {kMessages, kMessages * kBodyBytes}, {}));
    for (const SyncedMessage& message : page.messages) ASSERT_EQ(message.id.value(), ++seen);
    heap_max = std::max({heap_max, HeapBytes(), inbox->heap_max()});
    snapshot = page.snapshot;
    more = page.more;
  }
  EXPECT_EQ(seen, kMessages);
  RecordProperty("heap_bytes", std::to_string(heap_max - before));
  EXPECT_GT(heap_max - before, 1000 * kBodyBytes) << "a page shows in what is measured";
  EXPECT_LT(heap_max - before, 8u << 20) << "the bodies alone are 100 MB";
}

}  // namespace
}  // namespace homeport::router
