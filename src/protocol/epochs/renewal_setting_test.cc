#include "protocol/epochs/renewal_setting.h"

#include <gtest/gtest.h>

#include <memory>

#include "protocol/epochs/recovery_setting.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

Epoch renewing_epoch(WideProtocol wide, Duration interval, const Epoch* before,
                     Rules rules = Rules::newest()) {
  Epoch epoch = ChangingCluster().now();
  epoch.config.wide = wide;
  epoch.config.crypto.scheme = "bls12-381";
  epoch.config.crypto.refresh_interval = interval;
  epoch.listed.set_cluster_file(
      signed_cluster_file(epoch.config, before == nullptr ? nullptr : &before->config));
  auto keys = std::make_shared<crypto::KeyDirectory>(*epoch.keys);
  keys->rules = rules.number();
  epoch.keys = std::move(keys);
  return epoch;
}

TEST(RenewalSetting, AnOlderClientSeesNoIntervalUnderTheStewardProtocol) {
  const Epoch epoch = renewing_epoch(WideProtocol::kSteward, 90s, nullptr);
  const std::string& file = epoch.listed.cluster_file();
  EXPECT_EQ(parse_cluster_config(file, "link").value().crypto.refresh_interval, 0s);
  EXPECT_EQ(read_signed_cluster_file(file).value().crypto.refresh_interval, 90s);
  EXPECT_FALSE(read_signed_cluster_file(to_toml(epoch.config)));
  const Epoch too_often = renewing_epoch(WideProtocol::kSteward, 1ms, nullptr);
  EXPECT_FALSE(read_signed_cluster_file(too_often.listed.cluster_file()));
}

TEST(RenewalSetting, OnlyAChangeThatSaysSoEndsIt) {
  const Epoch now = renewing_epoch(WideProtocol::kSteward, 90s, nullptr);
  for (const WideProtocol wide : {WideProtocol::kSteward, WideProtocol::kPaxos}) {
    EXPECT_TRUE(check_renewal_setting(now, renewing_epoch(wide, 0s, &now)));
    EXPECT_FALSE(check_renewal_setting(now, renewing_epoch(wide, 0s, nullptr)));
  }
}

TEST(RenewalSetting, ItNeedsItsClusterVersion) {
  const Rules older = Rules::first_with(Feature::kReconfiguration);
  const Epoch now = renewing_epoch(WideProtocol::kPaxos, 90s, nullptr, older);
  EXPECT_FALSE(
      check_renewal_setting(now, renewing_epoch(WideProtocol::kSteward, 90s, &now, older)));
  EXPECT_TRUE(check_renewal_setting(now, renewing_epoch(WideProtocol::kSteward, 90s, &now)));
}

}  // namespace
}  // namespace steward::epochs
