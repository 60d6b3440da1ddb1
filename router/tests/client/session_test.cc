#include "router/client/session.h"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/messaging/entries/draft.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/query/queries.h"
#include "router/tests/fake_cluster.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::Code;
using std::chrono::milliseconds;

// Alice in sh writes to bob in hk, by a client that gives up soon.
class SessionTest : public testing::Test {
 protected:
  SessionTest()
      : cluster_([this](int, const RequestBody& request) { return ActOn(request); }),
        client_(cluster_.Connect(kSh, Impatient())),
        alice_(Must(client_->Create(AccountKind::kUser, "alice", "sh")).uin),
        bob_(Must(client_->Create(AccountKind::kUser, "bob", "hk")).uin) {}

  static ClientOptions Impatient() {
    ClientOptions options;
    options.timeout = milliseconds(300);
    return options;
  }
  Act ActOn(const RequestBody& request) {
    if (away_) return Act::kDrop;
    if (!std::holds_alternative<core::SendMessage>(request)) return Act::kServe;
    if (misleads_) return Act::kMoveToCa;
    return loses_answers_ ? Act::kLoseAnswer : Act::kServe;
  }
  SessionOptions OptionsOf(Uin user) {
    SessionOptions options;
    options.user = user;
    options.on_page = [this](const SyncResult& page) {
      for (const SyncedMessage& message : page.messages) got_.push_back(message.body);
    };
    options.on_sent = [this](const Outgoing& message, const Result<MessageId>& sent) {
      (sent.ok() ? accepted_ : refused_).push_back(message.body);
    };
    return options;
  }
  SessionOptions OptionsOf(Uin user, core::DeviceNumber device) {
    SessionOptions options = OptionsOf(user);
    options.device = device;
    return options;
  }
  void SendToBob(const std::string& body) {
    Must(client_->Send(alice_, client_->NewClientMessageId(), bob_, false, body));
  }
  // Bob's home lets go what it need not keep by then.
  void Pass(std::chrono::hours time) {
    cluster_.Do([&](ThreeRegions& regions) {
      regions.world.Pass(time);
      regions.world.TrimInboxes(kHk);
      regions.world.Settle();
    });
  }
  void WorkUntil(Session& session, const std::function<bool()>& done) {
    while (!done()) ASSERT_TRUE(session.Work(milliseconds(10)).ok());
  }

  std::atomic<bool> away_ = false;
  std::atomic<bool> loses_answers_ = false;
  std::atomic<bool> misleads_ = false;
  FakeCluster cluster_;
  std::unique_ptr<Client> client_;
  Uin alice_;
  Uin bob_;
  std::vector<std::string> got_;
  std::vector<std::string> accepted_;
  std::vector<std::string> refused_;
};

TEST_F(SessionTest, WhatIsSentWhileNobodyAnswersGoesOutLaterInOrder) {
  Session alice(client_.get(), OptionsOf(alice_));
  away_ = true;
  const std::vector<std::string> bodies = {"one", "two", "three"};
  for (const std::string& body : bodies) Must(alice.Send(bob_, false, body));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(alice.Work(milliseconds(10)).ok()) << "it is only away";
  EXPECT_EQ(alice.queued().size(), 3u);
  EXPECT_TRUE(accepted_.empty());
  away_ = false;
  WorkUntil(alice, [&] { return alice.queued().empty(); });
  EXPECT_EQ(accepted_, bodies);

  Session bob(client_.get(), OptionsOf(bob_));
  WorkUntil(bob, [&] { return got_.size() == bodies.size(); });
  EXPECT_EQ(got_, bodies);
}

TEST_F(SessionTest, ASyncThatGotNothingSaysSo) {
  SendToBob("waits");
  Session bob(client_.get(), OptionsOf(bob_));
  away_ = true;
  EXPECT_TRUE(core::IsNotNow(bob.Sync().code()));
  away_ = false;
  WorkUntil(bob, [&] { return !got_.empty(); });
}

TEST_F(SessionTest, ANewSessionGoesOnWhereTheLastOneEnded) {
  std::deque<Outgoing> left;
  {
    Session alice(client_.get(), OptionsOf(alice_));
    loses_answers_ = true;
    Must(alice.Send(bob_, false, "accepted, and nobody heard"));
    Must(alice.Send(bob_, false, "not sent"));
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(alice.Work(milliseconds(100)).ok());
    left = alice.queued();
  }
  ASSERT_EQ(left.size(), 2u);
  loses_answers_ = false;
  SessionOptions options = OptionsOf(alice_);
  options.queued = left;
  Session again(client_.get(), std::move(options));
  WorkUntil(again, [&] { return again.queued().empty(); });

  std::string snapshot;
  {
    Session bob(client_.get(), OptionsOf(bob_));
    WorkUntil(bob, [&] { return got_.size() == 2; });
    snapshot = bob.snapshot();
  }
  EXPECT_EQ(got_, (std::vector<std::string>{"accepted, and nobody heard", "not sent"}));
  Must(again.Send(bob_, false, "later"));
  WorkUntil(again, [&] { return again.queued().empty(); });
  options = OptionsOf(bob_);
  options.snapshot = snapshot;
  Session bob(client_.get(), std::move(options));
  WorkUntil(bob, [&] { return got_.size() == 3; });
  EXPECT_EQ(got_.back(), "later") << "and nothing a second time";
}

TEST_F(SessionTest, WhatIsRefusedIsToldAndHoldsNothingUp) {
  Session alice(client_.get(), OptionsOf(alice_));
  Must(alice.Send(bob_, false, std::string(core::kBodyBytesMax + 1, 'x')));
  Must(alice.Send(bob_, false, "short"));
  WorkUntil(alice, [&] { return alice.queued().empty(); });
  EXPECT_EQ(refused_.size(), 1u);
  EXPECT_EQ(accepted_, std::vector<std::string>{"short"});
}

// As while she moves: to the client, MOVED is the last word when its time is over.
TEST_F(SessionTest, WhatNobodyTakesWhileRegionsDisagreeGoesOutLater) {
  Session alice(client_.get(), OptionsOf(alice_));
  misleads_ = true;
  Must(alice.Send(bob_, false, "hi"));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(alice.Work(milliseconds(100)).ok());
  EXPECT_EQ(alice.queued().size(), 1u);
  EXPECT_TRUE(refused_.empty());
  misleads_ = false;
  WorkUntil(alice, [&] { return alice.queued().empty(); });
  EXPECT_EQ(accepted_, std::vector<std::string>{"hi"});
}

TEST_F(SessionTest, NewsComeByThemselves) {
  Session bob(client_.get(), OptionsOf(bob_));
  while (cluster_.long_polls() == 0) ASSERT_TRUE(bob.Work(milliseconds(10)).ok());
  const auto other = cluster_.Connect(kCa);
  Must(other->Send(alice_, other->NewClientMessageId(), bob_, false, "hi"));
  WorkUntil(bob, [&] { return !got_.empty(); });
  EXPECT_EQ(got_, std::vector<std::string>{"hi"});
}

TEST_F(SessionTest, OnlyADeviceAcknowledgesWhatItKeeps) {
  const auto client = cluster_.Connect(kHk);
  const core::DeviceNumber phone = Must(client->RegisterDevice(bob_, 77, "phone"));
  SendToBob("hi");
  const auto read_all = [&](core::DeviceNumber device) {
    got_.clear();
    Session bob(client.get(), OptionsOf(bob_, device));
    EXPECT_TRUE(bob.Sync().ok());
    EXPECT_TRUE(bob.Sync().ok()) << "brings the snapshot of the page before";
    return got_;
  };
  const std::chrono::hours longer_than_kept(8 * 24);
  EXPECT_EQ(read_all({}), std::vector<std::string>{"hi"});
  Pass(longer_than_kept);
  EXPECT_EQ(read_all(phone), std::vector<std::string>{"hi"}) << "the phone did not have it";
  Pass(longer_than_kept);
  EXPECT_EQ(read_all(phone), std::vector<std::string>{});
}

TEST_F(SessionTest, ASnapshotBeforeWhatIsKeptIsToldToBeginAgain) {
  const auto client = cluster_.Connect(kHk);
  SendToBob("one");
  SessionOptions old = OptionsOf(bob_);
  {
    Session bob(client.get(), OptionsOf(bob_));
    ASSERT_TRUE(bob.Sync().ok());
    old.snapshot = bob.snapshot();
  }
  SendToBob("two");
  Pass(std::chrono::hours(31 * 24));
  SendToBob("three");
  got_.clear();
  Session bob(client.get(), std::move(old));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(bob.Work(milliseconds(10)).code(), Code::kResync);
  EXPECT_TRUE(got_.empty()) << "no gap goes unnoticed";
  Session again(client.get(), OptionsOf(bob_));
  WorkUntil(again, [&] { return !got_.empty(); });
  EXPECT_EQ(got_, std::vector<std::string>{"three"});
}

TEST_F(SessionTest, ALaterSessionOfTheSameDeviceTakesItsPlace) {
  const core::DeviceNumber phone = Must(client_->RegisterDevice(bob_, 77, "phone"));
  Session bob(client_.get(), OptionsOf(bob_, phone));
  while (cluster_.long_polls() == 0) ASSERT_TRUE(bob.Work(milliseconds(10)).ok());
  const auto other = cluster_.Connect(kCa);
  Session later(other.get(), OptionsOf(bob_, phone));
  Status replaced;
  while (replaced.ok()) {
    ASSERT_TRUE(later.Work(milliseconds(10)).ok());
    replaced = bob.Work(milliseconds(10));
  }
  EXPECT_EQ(replaced.code(), Code::kRefused);
  SendToBob("hi");
  EXPECT_EQ(bob.Work(milliseconds(10)).code(), Code::kRefused) << "for good";
  EXPECT_TRUE(got_.empty());
  WorkUntil(later, [&] { return !got_.empty(); });
  EXPECT_EQ(got_, std::vector<std::string>{"hi"});
}

// As of a connection that was lost since: nobody waits for its answer.
TEST_F(SessionTest, ARequestThatComesLateDoesNotEndTheSession) {
  const core::DeviceNumber phone = Must(client_->RegisterDevice(bob_, 77, "phone"));
  Session bob(client_.get(), OptionsOf(bob_, phone));
  while (cluster_.long_polls() == 0) ASSERT_TRUE(bob.Work(milliseconds(10)).ok());
  const auto lost = cluster_.Connect(kHk);
  bool is_answered = false;
  lost->AwaitNews(bob_, phone, bob.snapshot(), std::chrono::minutes(1),
                  [&](const Result<NewsAnswer>&) { is_answered = true; });
  while (!is_answered) {
    lost->Poll(milliseconds(10));
    ASSERT_TRUE(bob.Work(milliseconds(10)).ok());
  }
  SendToBob("hi");
  WorkUntil(bob, [&] { return !got_.empty(); });
}

TEST_F(SessionTest, OtherDevicesAndSessionsWithoutOneStay) {
  const core::DeviceNumber phone = Must(client_->RegisterDevice(bob_, 77, "phone"));
  const core::DeviceNumber tablet = Must(client_->RegisterDevice(bob_, 78, "tablet"));
  std::deque<Session> sessions;
  for (const core::DeviceNumber device : {phone, tablet, core::DeviceNumber(), {}}) {
    sessions.emplace_back(client_.get(), OptionsOf(bob_, device));
  }
  while (cluster_.long_polls() < sessions.size()) {
    for (Session& session : sessions) ASSERT_TRUE(session.Work(milliseconds(10)).ok());
  }
  SendToBob("hi");
  while (got_.size() < sessions.size()) {
    for (Session& session : sessions) ASSERT_TRUE(session.Work(milliseconds(10)).ok());
  }
  EXPECT_EQ(got_, std::vector<std::string>(sessions.size(), "hi"));
}

TEST_F(SessionTest, WhatDoesNotPassIsAnError) {
  Session nobody(client_.get(), OptionsOf(Uin(core::MakeId(Incarnation(2), 4711))));
  EXPECT_EQ(nobody.Work(milliseconds(10)).code(), Code::kBadRequest);
  SessionOptions options = OptionsOf(alice_);
  options.queued_max = 1;
  Session alice(client_.get(), std::move(options));
  Must(alice.Send(bob_, false, "one"));
  EXPECT_EQ(alice.Send(bob_, false, "two").status().code(), Code::kOverloaded);
}

TEST_F(SessionTest, WhatAnHeirDeliversAgainUnderAnotherIdComesOnce) {
  const ClientMessageId id = client_->NewClientMessageId();
  Must(client_->Send(alice_, id, bob_, false, "hello"));
  Session bob(client_.get(), OptionsOf(bob_));
  WorkUntil(bob, [&] { return !got_.empty(); });
  // Bob's rows, as an heir writes them that lacked the message and was sent it again.
  cluster_.Do([&](ThreeRegions& regions) {
    core::MemoryStore& store = regions.world.store(kHk);
    const core::ShardId shard = core::ShardOf(bob_, kShards);
    const core::MastershipEpoch epoch{1, 0};
    core::AccountInfo account = core::FindAccount(store, kShards, bob_).value();
    account.epoch = epoch;
    core::Draft draft(core::WallMs(regions.world.now_ms()));
    draft.Put(core::AccountKey(shard, bob_), {epoch, core::Version(1)},
              core::EncodeAccount(account));
    const auto deliver = [&](uint64_t version, ClientMessageId as, const char* body) {
      const core::Stamp place{epoch, core::Version(version)};
      const core::Message message{MessageId(version), alice_, as, 0, body};
      draft.Put(core::InboxKey(shard, bob_, place), place, core::EncodeInboxItem({message, {}}));
    };
    deliver(1, id, "hello");
    deliver(2, ClientMessageId(id.value() + 1), "are you there?");
    const core::StreamId stream = regions.world.StreamOf(kHk, shard);
    core::WriteBatch batch;
    core::ApplySummary summary;
    ASSERT_TRUE(core::ApplyEntry(store, {stream.incarnation(), kShards}, stream,
                                 core::AppliedSeq(store, stream) + 1, draft.Encode(), &batch,
                                 &summary)
                    .ok());
    ASSERT_TRUE(store.Write(batch).ok());
  });
  SessionOptions options = OptionsOf(bob_);
  options.snapshot = bob.snapshot();
  options.seen = bob.seen();
  Session again(client_.get(), std::move(options));
  WorkUntil(again, [&] { return got_.size() > 1; });
  EXPECT_EQ(got_, (std::vector<std::string>{"hello", "are you there?"}));
}

}  // namespace
}  // namespace homeport::router
