#include "daemon/region/relay_fetcher.h"

#include <gtest/gtest.h>

#include "core/io/clock.h"
#include "quorum_queue/protocol/codec.h"
#include "router/tests/must.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {
namespace {

using core::Incarnation;
using core::Seq;
using quorum_queue::EntryRun;

const core::StreamId kStream(Incarnation(3), core::ShardId(1));

EntryRun SomeEntries() {
  EntryRun run;
  run.first = Seq(7);
  run.epoch = core::WriterEpoch(9);
  run.sizes = {3, 0, 2};
  run.body = core::SharedBytes(std::string("abcde"));
  run.checksum = quorum_queue::BodyChecksum("abcde");
  return run;
}

TEST(RelayAnswerTest, ARunSurvivesItsBytes) {
  const RelayEntriesAnswer answer = RelayAnswerOf(kStream, SomeEntries());
  const auto run = RunOfRelayAnswer(answer, kStream, Seq(7));
  ASSERT_TRUE(run.ok()) << run.status();
  EXPECT_EQ(run->first, Seq(7));
  EXPECT_EQ(run->epoch, core::WriterEpoch(9));
  EXPECT_EQ(quorum_queue::Payloads(*run), (std::vector<std::string_view>{"abc", "", "de"}));
  const auto none = RunOfRelayAnswer(RelayAnswerOf(kStream, {}), kStream, Seq(7));
  ASSERT_TRUE(none.ok());
  EXPECT_TRUE(none->empty());
}

TEST(RelayAnswerTest, WhatWasNotAskedForOrIsDamagedIsRefused) {
  const RelayEntriesAnswer answer = RelayAnswerOf(kStream, SomeEntries());
  EXPECT_FALSE(RunOfRelayAnswer(answer, kStream, Seq(6)).ok());
  EXPECT_FALSE(
      RunOfRelayAnswer(answer, core::StreamId(Incarnation(3), core::ShardId(2)), Seq(7)).ok());
  EXPECT_FALSE(RunOfRelayAnswer({answer.record, "abcdX"}, kStream, Seq(7)).ok());
  EXPECT_FALSE(RunOfRelayAnswer({answer.record, "abcd"}, kStream, Seq(7)).ok());
  EXPECT_FALSE(RunOfRelayAnswer({"junk", "abcde"}, kStream, Seq(7)).ok());
}

// The test answers as the gateway of region 2.
TEST(RelayFetcherTest, EachQuestionIsAnsweredOnceAndSilenceIsNothing) {
  core::Context context;
  const auto gateway = Must(core::RouterSocket::Bind(context, "tcp://127.0.0.1:0", 1 << 20));
  core::ClusterConfig config;
  config.secret = "secret";
  for (const uint16_t number : {1, 2}) {
    core::RegionConfig region;
    region.name = number == 1 ? "sh" : "hk";
    region.incarnation = Incarnation(number);
    region.gateway = gateway->endpoint();
    config.regions.push_back(region);
  }
  RelayFetcher fetcher(context, &config, Incarnation(1));
  core::Instant now = core::SteadyNow();
  EXPECT_TRUE(fetcher.Ask(now, {Incarnation(2), kStream, Seq(7)}));
  core::Poller asked, answered;
  asked.Add(gateway->pollable());
  fetcher.AddTo(&answered);
  core::PeerId peer;
  core::Frames frames;
  const core::Instant end = now + std::chrono::seconds(60);
  while (!gateway->Receive(&peer, &frames)) {
    ASSERT_LT(core::SteadyNow(), end);
    asked.Wait(100'000);
  }
  EXPECT_TRUE(IsSealed(core::SnapshotKey::FromSecret(config.secret), SealedRole::kOperator,
                       ClientPeerOf(peer).value()));
  const DecodedRequest request = DecodeRequest(frames.at(0).view());
  const auto& wanted = std::get<RelayEntriesRequest>(request.body);
  EXPECT_EQ(wanted.stream, kStream);
  EXPECT_EQ(wanted.from, Seq(7));
  const std::string answer = EncodeResponse(*request.number, RelayAnswerOf(kStream, SomeEntries()));
  for (int i = 0; i < 2; ++i) gateway->Send(peer, {core::SharedBytes(std::string(answer))});
  std::vector<replicator::RelayFetched> fetched;
  while (fetched.empty()) {
    ASSERT_LT(core::SteadyNow(), end);
    answered.Wait(100'000);
    fetched = fetcher.Take(now);
  }
  ASSERT_EQ(fetched.size(), 1u);
  EXPECT_EQ(fetched[0].run.last(), Seq(9));
  EXPECT_FALSE(fetcher.NextDeadline());

  EXPECT_FALSE(fetcher.Ask(now, {Incarnation(2), kStream, Seq(10)})) << "it is connected";
  EXPECT_FALSE(fetcher.Ask(now, {Incarnation(9), kStream, Seq(10)})) << "no region";
  EXPECT_TRUE(fetcher.Take(now).empty());
  now = *fetcher.NextDeadline();
  fetched = fetcher.Take(now);
  ASSERT_EQ(fetched.size(), 2u);
  EXPECT_TRUE(fetched[0].run.empty());
  EXPECT_EQ(fetched[0].from, Seq(10));
}

}  // namespace
}  // namespace homeport::router
