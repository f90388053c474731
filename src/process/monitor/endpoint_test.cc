#include "process/monitor/endpoint.h"

#include <gtest/gtest.h>

namespace steward::monitor {
namespace {

std::string parsed(const std::string& text) {
  const auto address = parse_address(text);
  return address ? address->host + " " + std::to_string(address->port) : "refused";
}

TEST(Address, APortAloneIsOnTheLoopback) { EXPECT_EQ(parsed("9640"), "127.0.0.1 9640"); }

TEST(Address, HasAHostOrAnAddressInBrackets) {
  EXPECT_EQ(parsed("0.0.0.0:65535"), "0.0.0.0 65535");
  EXPECT_EQ(parsed("a1.example:0"), "a1.example 0");
  EXPECT_EQ(parsed("[::1]:9640"), "::1 9640");
}

// An empty host would otherwise open the port to the network without saying so.
TEST(Address, AnythingElseIsRefused) {
  for (const char* text : {"", ":9640", "[]:9640", "host", "host:", "host:65536", "host:-1",
                           "host:1x", "::1:9640", "[::1]", "[host]:1", "http://host:9640"}) {
    EXPECT_EQ(parsed(text), "refused") << text;
  }
}

}  // namespace
}  // namespace steward::monitor
