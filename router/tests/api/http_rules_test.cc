#include "router/api/http_rules.h"

#include <gtest/gtest.h>

namespace homeport::router {
namespace {

int StatusOfHead(const RequestHead& head) {
  const auto refused = CheckRequestHead(head);
  return refused ? refused->http_status : 200;
}

TEST(HttpRulesTest, AcceptsOnlyTheTransferCodingChunked) {
  EXPECT_EQ(StatusOfHead({true, {"a"}, {"Chunked"}}), 200);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {"gzip"}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {""}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {"chunked", "gzip"}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {"chunked, chunked"}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {"gzip, chunked"}}), 501);
  EXPECT_EQ(StatusOfHead({false, {"a"}, {"chunked"}}), 400);
}

TEST(HttpRulesTest, NeedsOneValidHost) {
  EXPECT_EQ(StatusOfHead({true, {"[::1]:7103"}}), 200);
  EXPECT_EQ(StatusOfHead({false, {}}), 200);
  EXPECT_EQ(StatusOfHead({true, {}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a", "a"}}), 400);
  EXPECT_EQ(StatusOfHead({true, {"a b/c"}}), 400);
}

TEST(HttpRulesTest, RefusesACompressedBody) {
  EXPECT_EQ(StatusOfHead({true, {"a"}, {}, {"identity"}}), 200);
  EXPECT_EQ(StatusOfHead({true, {"a"}, {}, {"gzip"}}), 415);
}

TEST(HttpRulesTest, TakesThePathOfAWholeUrl) {
  EXPECT_EQ(OriginFormOf("HTTP://a:1/v1/hello?x=http://b/c"), "/v1/hello?x=http://b/c");
  EXPECT_EQ(OriginFormOf("/v1/hello?x=http://b/c"), "/v1/hello?x=http://b/c");
  EXPECT_EQ(OriginFormOf("http://a"), "/");
  EXPECT_EQ(OriginFormOf("*"), "*");
}

TEST(HttpRulesTest, FormatsDates) {
  EXPECT_EQ(HttpDate(core::WallMs(1'000'000'000'999)), "Sun, 09 Sep 2001 01:46:40 GMT");
}

}  // namespace
}  // namespace homeport::router
