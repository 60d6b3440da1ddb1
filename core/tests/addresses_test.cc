#include "core/config/addresses.h"

#include <gtest/gtest.h>

#include "core/config/advertised.h"
#include "core/io/socket_address.h"

namespace homeport::core {
namespace {

TEST(AddressesTest, SplitsAndJoinsBothFamilies) {
  for (const char* text : {"127.0.0.1:80", "[::1]:7101", "[fe80::1%eth0]:1", "sh.example:65535"}) {
    EXPECT_EQ(JoinHostPort(SplitHostPort(text).value_or(HostAndPort{})), text);
  }
  for (const char* text : {"", "host", "::1:80", "[::1]", "[host]:80", "host:65536", "a b:1"}) {
    EXPECT_FALSE(SplitHostPort(text).has_value()) << text;
  }
}

TEST(AddressesTest, ResolvesBothFamilies) {
  EXPECT_EQ(JoinHostPort(Resolve({"::1", 80})->front().Numeric()), "[::1]:80");
  EXPECT_EQ(JoinHostPort(Resolve({"*", 80})->front().Numeric()), "0.0.0.0:80");
}

TEST(AddressesTest, NormalizesOriginsAsBrowsersSendThem) {
  EXPECT_EQ(NormalizeOrigins("HTTPS://Chat.Example:443/ ,http://a:81").value(),
            "https://chat.example, http://a:81");
  EXPECT_EQ(NormalizeOrigins("file://").value(), "file://");
  for (const char* text : {"chat.example", "https://*.example", "https://chat.example/app"}) {
    EXPECT_FALSE(NormalizeOrigins(text).ok()) << text;
  }
}

TEST(AddressesTest, AdvertisesNoWildcardAndStillListensOnIt) {
  ClusterConfig config;
  config.regions.resize(2);
  config.regions[0].gateway = "tcp://0.0.0.0:1";
  config.regions[0].http = "127.0.0.1:2";
  config.regions[0].api = "[::]:3";
  config.regions[1].gateway = "tcp://hk.example:1";
  config.regions[1].api = "*:3";
  config.paths = {{"hk", "tcp://0.0.0.0:1", "tcp://relay:9"}};
  config = WithAdvertisedHosts(config, "192.0.2.7");
  EXPECT_EQ(config.regions[0].gateway, "tcp://192.0.2.7:1");
  EXPECT_EQ(config.regions[0].ListenGateway(), "tcp://0.0.0.0:1");
  EXPECT_EQ(config.regions[0].api, "192.0.2.7:3");
  EXPECT_EQ(config.regions[0].ListenApi(), "[::]:3");
  EXPECT_EQ(config.regions[1].api, "hk.example:3");
  EXPECT_EQ(config.SeenFrom("hk", config.regions[0].gateway), "tcp://relay:9");
}

}  // namespace
}  // namespace homeport::core
