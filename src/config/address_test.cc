#include "config/address.h"

#include <gtest/gtest.h>

#include <map>

namespace steward::config {
namespace {

TEST(Address, NamesAndStandardAddressesAreAccepted) {
  for (const char* host : {"n0", "localhost", "0a", "10.0.0.1.example", "beef", "10.0.0.1",
                           "127.0.0.10", "223.255.255.255", "::1", "fd00::2", "::ffff:10.0.0.1"}) {
    EXPECT_EQ(why_unreachable(host).value_or(""), "") << host;
  }
}

TEST(Address, OtherSpellingsAreRefusedWithTheReason) {
  const std::map<std::string, std::string> reasons = {
      {"127.0.0.010", "reads it as 127.0.0.8"}, {"10.1", "reads it as 10.0.0.1"},
      {"0x7f.0.0.1", "reads it as 127.0.0.1"},  {"0", "reads it as 0.0.0.0"},
      {"10.0.0.256", "not an IP address"},      {"10.0.0.08", "not an IP address"},
      {"10.0.0.1.", "not an IP address"},       {"fd00:::2", "not an IP address"}};
  for (const auto& [host, reason] : reasons) {
    EXPECT_NE(why_malformed(host).value_or("").find(reason), std::string::npos) << host;
    EXPECT_EQ(why_unreachable(host), why_malformed(host));
  }
}

TEST(Address, OneOfNoSingleMachineIsOnlyForListening) {
  const std::map<std::string, std::string> reasons = {
      {"0.0.0.0", "--listen 0.0.0.0"}, {"::", "--listen ::"},    {"::ffff:0.0.0.0", "--listen"},
      {"224.0.0.1", "multicast"},      {"ff02::1", "multicast"}, {"255.255.255.255", "broadcast"}};
  for (const auto& [host, reason] : reasons) {
    EXPECT_FALSE(why_malformed(host)) << host;
    EXPECT_NE(why_unreachable(host).value_or("").find(reason), std::string::npos) << host;
  }
}

}  // namespace
}  // namespace steward::config
