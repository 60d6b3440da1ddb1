#include "core/net/zmtp.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/tests/zmtp_peer.h"

namespace homeport::core {
namespace {

const std::string kHello = HelloOf("me");

class ZmtpSessionTest : public testing::Test {
 protected:
  bool Receive(const std::string& bytes) { return session_.Receive(bytes, &messages_, &answer_); }
  std::vector<std::string> Texts() const {
    std::vector<std::string> texts;
    for (const auto& message : messages_) {
      std::string text;
      for (const SharedBytes& frame : message) text += std::string(frame.view()) + '|';
      texts.push_back(text);
    }
    return texts;
  }
  ZmtpSession session_{1000};
  std::vector<ZmtpSession::Message> messages_;
  std::string answer_;
};

TEST_F(ZmtpSessionTest, GreetsAndTakesMessagesInAnyPieces) {
  const std::string long_body(300, 'x');
  const std::string long_head = {2, 0, 0, 0, 0, 0, 0, 1, 44};
  const std::string all =
      kHello + FrameOf(0, "one") + FrameOf(1, "a") + FrameOf(0, "") + long_head + long_body;
  const std::vector<std::string> expected = {"one|", "a||", long_body + "|"};
  for (size_t turn = 2; turn < 2 * all.size() + 2; ++turn) {
    const size_t size = turn / 2;
    ZmtpSession session(1000, ZmtpSession::kFramesMax, /*reserves=*/turn % 2 == 1);
    messages_.clear();
    answer_.clear();
    for (size_t at = 0; at < all.size(); at += size) {
      ASSERT_TRUE(session.Receive(all.substr(at, size), &messages_, &answer_));
    }
    EXPECT_EQ(Texts(), expected) << "in pieces of " << size;
    EXPECT_EQ(answer_, Ready("ROUTER"));
    EXPECT_EQ(session.identity(), "me");
  }
}

TEST_F(ZmtpSessionTest, AFrameStaysWhereItWasReadIfThatIsReserved) {
  const std::string begun = kHello + FrameOf(0, "abcde").substr(0, 4);
  ASSERT_TRUE(Receive(begun));
  EXPECT_TRUE(session_.room().empty());
  ZmtpSession session(1000, ZmtpSession::kFramesMax, /*reserves=*/true);
  ASSERT_TRUE(session.Receive(begun, &messages_, &answer_));
  EXPECT_EQ(session.held_bytes(), 5u);
  const std::span<char> room = session.room();
  ASSERT_EQ(room.size(), 3u);
  std::string_view("cde").copy(room.data(), room.size());
  ASSERT_TRUE(session.Receive({room.data(), room.size()}, &messages_, &answer_));
  ASSERT_EQ(Texts(), std::vector<std::string>{"abcde|"});
  EXPECT_EQ(messages_[0][0].view().data() + 2, room.data());
  EXPECT_EQ(session.held_bytes(), 0u);
}

TEST_F(ZmtpSessionTest, CutsOffWhoSpeaksSomethingElse) {
  for (const std::string& bytes :
       {std::string("GET / HTTP/1.1\r\n\r\n"), GreetingOf(1, ""), GreetingOf(3, "CURVE"),
        GreetingOf(3, "NULL") + FrameOf(0, "no READY"),
        GreetingOf(3, "NULL") + std::string("\x06\0\0\0\0\0\0\x04\x01", 9),
        GreetingOf(3, "NULL") + Ready("PUB"), GreetingOf(3, "NULL") + FrameOf(4, "\x05READY\x20"),
        kHello + FrameOf(8, "no such flag"), kHello + FrameOf(4, ""),
        kHello + FrameOf(4, "\x20PING")}) {
    ZmtpSession session(1000);
    EXPECT_FALSE(session.Receive(bytes, &messages_, &answer_)) << bytes;
    EXPECT_FALSE(session.Receive(kHello, &messages_, &answer_)) << "for good";
  }
  EXPECT_EQ(Texts(), std::vector<std::string>());
}

TEST_F(ZmtpSessionTest, BoundsAMessageByAllOfItsFrames) {
  ASSERT_TRUE(Receive(kHello));
  const std::string part = FrameOf(1, std::string(200, 'x'));
  ASSERT_TRUE(Receive(part + part + part + part + FrameOf(0, std::string(200, 'x'))));
  ASSERT_TRUE(Receive(part + part + part + part)) << "each message has the limit anew";
  EXPECT_EQ(messages_.size(), 1u);
  EXPECT_FALSE(Receive(FrameOf(0, std::string(201, 'x')))) << "known from its head";
}

TEST_F(ZmtpSessionTest, BoundsTheNumberOfFrames) {
  ASSERT_TRUE(Receive(kHello));
  for (size_t i = 0; i < ZmtpSession::kFramesMax; ++i) ASSERT_TRUE(Receive(FrameOf(1, "")));
  EXPECT_FALSE(Receive(FrameOf(0, "")));
}

TEST_F(ZmtpSessionTest, AnswersPings) {
  ASSERT_TRUE(Receive(kHello));
  answer_.clear();
  ASSERT_TRUE(Receive(FrameOf(4, std::string("\x04PING\0\x0a", 7) + "who")));
  EXPECT_EQ(answer_, FrameOf(4, "\x04PONGwho"));
  ASSERT_TRUE(Receive(FrameOf(4, "\x04PONG"))) << "other commands mean nothing here";
}

TEST_F(ZmtpSessionTest, ReadsTheHeadsThatItWrites) {
  ASSERT_TRUE(Receive(kHello));
  for (const size_t size : std::vector<size_t>{0, 1, 255, 256, 999}) {
    std::string out;
    ZmtpSession::AppendHead(size, false, &out);
    ASSERT_TRUE(Receive(out + std::string(size, 'y')));
    EXPECT_EQ(messages_.back().front().size(), size);
  }
}

}  // namespace
}  // namespace homeport::core
