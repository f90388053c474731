#include "protocol/epochs/later_settings.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "protocol/epochs/link_version.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

std::string why_unsafe(ChangingCluster& cluster, const wire::Configuration& next) {
  const auto proposal = cluster.chain().read(cluster.sign(next));
  const Status safe = proposal ? check_safety(cluster.chain(), *proposal) : proposal.error();
  return safe ? "" : safe.error().message;
}

// Release 0.5 signed "strict" in the key, and "epoch" in a comment.
TEST(RecoverySetting, AChainOfVersion9OpensWithEachModeAndTheNextChangeDropsIt) {
  for (const bool is_strict : {false, true}) {
    for (const bool is_by_epoch : {false, true}) {
      ChangingCluster cluster(3, Rules(9));
      Chain reader = cluster.chain();
      wire::Configuration next = cluster.with_replaced({0, 0});
      next.set_cluster_file((is_strict ? "recovery = \"strict\"\n" : "") + next.cluster_file() +
                            (is_by_epoch ? "# epoch recovery is on\n" : ""));
      ASSERT_TRUE(cluster.bring_into_force(next));
      ASSERT_TRUE(reader.take_file(cluster.chain().to_file()));
      EXPECT_EQ(reader.current().config.has_opening_batch, is_by_epoch);
      EXPECT_EQ(peek_at_config(reader.to_file()).value().has_opening_batch, is_by_epoch);

      next = with_version(cluster.now(), cluster.with_replaced({1, 1}), Rules::newest()).value();
      EXPECT_EQ(next.cluster_file().find("recovery"), std::string::npos);
      EXPECT_EQ(why_unsafe(cluster, next), "");
    }
  }
}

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
    EXPECT_TRUE(check_later_settings(now, renewing_epoch(wide, 0s, &now)));
    EXPECT_FALSE(check_later_settings(now, renewing_epoch(wide, 0s, nullptr)));
  }
}

// The remaining tests pin the signed format.
ClusterConfig renewing_every(Duration interval, WideProtocol wide = WideProtocol::kSteward) {
  return renewing_epoch(wide, interval, nullptr).config;
}

TEST(LaterSettings, TheSignedBytesNeverChange) {
  const ClusterConfig without = renewing_every(0s);
  const ClusterConfig with = renewing_every(90s);
  const std::string keys = to_toml(without);
  EXPECT_EQ(signed_cluster_file(without, &without), keys);
  EXPECT_EQ(signed_cluster_file(with, nullptr), keys + "\n# shares are renewed every 90s\n");
  EXPECT_EQ(signed_cluster_file(with, &with), keys + "\n# shares are renewed every 90s\n");
  EXPECT_EQ(signed_cluster_file(without, &with), keys + "\n# shares are renewed every 0us\n");

  const ClusterConfig composed = renewing_every(90s, WideProtocol::kPaxos);
  EXPECT_EQ(signed_cluster_file(composed, nullptr), to_toml(composed));
  EXPECT_EQ(signed_cluster_file(composed, &with),
            to_toml(composed) + "\n# shares are renewed every 90s\n");
}

TEST(LaterSettings, UnusualCommentsKeepTheirMeaning) {
  const std::string keys = to_toml(renewing_every(0s));
  const auto read = [](const std::string& file) { return read_signed_cluster_file(file).value(); };
  EXPECT_TRUE(read("# epoch recovery is on\n" + keys).has_opening_batch);
  EXPECT_TRUE(read(keys + "# epoch recovery is off\n# epoch recovery is on\n").has_opening_batch);
  EXPECT_FALSE(read(keys + "# epoch recovery is on").has_opening_batch);
  EXPECT_FALSE(read(keys + " # epoch recovery is on\n").has_opening_batch);

  const std::string every = "# shares are renewed every ";
  EXPECT_EQ(read(every + "90s\n" + keys).crypto.refresh_interval, 0s);
  EXPECT_EQ(read(keys + every + "90s").crypto.refresh_interval, 90s);
  EXPECT_EQ(read(keys + every + "90s\n" + every + "70s\n").crypto.refresh_interval, 90s);
  EXPECT_FALSE(read_signed_cluster_file(keys + every + "day\n"));
  const std::string composed = to_toml(renewing_every(70s, WideProtocol::kPaxos));
  EXPECT_EQ(read(composed + every + "day\n").crypto.refresh_interval, 70s);
}

TEST(LaterSettings, ALinkCannotHoldASettingOfOneServer) {
  const std::string keys = to_toml(renewing_every(0s));
  EXPECT_TRUE(parse_cluster_config("compression = false\n" + keys, "file").ok());
  EXPECT_FALSE(read_signed_cluster_file("compression = false\n" + keys).ok());
}

TEST(LaterSettings, RefusalsKeepTheirWords) {
  const Rules older = Rules::first_with(Feature::kReconfiguration);
  const Epoch without = renewing_epoch(WideProtocol::kSteward, 0s, nullptr, older);
  const Epoch with = renewing_epoch(WideProtocol::kSteward, 90s, nullptr, older);
  const std::string silently = " without saying so: withdraw it, and make it again";
  EXPECT_EQ(check_later_settings(with, without).error().message,
            "the change drops refresh_interval" + silently);
  EXPECT_EQ(read_signed_cluster_file(to_toml(with.config)).error().message,
            "under wide steward, the signed key 'refresh_interval' must be 0s");
}

}  // namespace
}  // namespace steward::epochs
