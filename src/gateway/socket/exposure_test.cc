#include "gateway/socket/exposure.h"

#include <gtest/gtest.h>

namespace steward::gateway {
namespace {

std::optional<std::string> exposure(const char* address) {
  return exposure_at({boost::asio::ip::make_address(address), 6379});
}

TEST(Exposure, IsNoneOnOwnAddresses) {
  for (const char* own : {"127.0.0.1", "127.1.2.3", "::1", "::ffff:127.0.0.1"}) {
    EXPECT_FALSE(exposure(own).has_value()) << own;
  }
}

TEST(Exposure, IsToldWithTheAddressAndWhatHelps) {
  for (const char* address : {"0.0.0.0", "10.0.0.1", "::ffff:10.0.0.1", "fd00::1", "::"}) {
    ASSERT_TRUE(exposure(address).has_value()) << address;
    EXPECT_NE(exposure(address)->find("--password-file"), std::string::npos);
  }
  EXPECT_NE(exposure("10.0.0.1")->find("10.0.0.1:6379"), std::string::npos);
}

}  // namespace
}  // namespace steward::gateway
