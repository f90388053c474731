#include "protocol/epochs/later_settings.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "protocol/epochs/link_version.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

wire::Configuration with_epoch_recovery(const ChangingCluster& cluster, bool is_on) {
  Draft draft(cluster.now());
  draft.config().epoch_recovery = is_on;
  draft.config().strict_recovery = true;
  return draft.finish(ChangingCluster::site_key).value();
}

std::string why_unsafe(ChangingCluster& cluster, const wire::Configuration& next) {
  const auto proposal = cluster.chain().read(cluster.sign(next));
  const Status safe = proposal ? check_safety(cluster.chain(), *proposal) : proposal.error();
  return safe ? "" : safe.error().message;
}

TEST(RecoverySetting, ItIsSignedAsACommentAndLastsThroughLaterChanges) {
  ChangingCluster cluster;
  ASSERT_TRUE(cluster.bring_into_force(with_epoch_recovery(cluster, true)));
  ASSERT_TRUE(cluster.bring_into_force(cluster.with_replaced({0, 0})));
  EXPECT_TRUE(cluster.now().config.epoch_recovery);
  EXPECT_TRUE(peek_at_config(cluster.chain().to_file()).value().epoch_recovery);

  const auto without_comments = parse_cluster_config(cluster.now().listed.cluster_file(), "link");
  EXPECT_FALSE(without_comments.value().epoch_recovery);
  EXPECT_TRUE(without_comments.value().strict_recovery);
}

TEST(RecoverySetting, OnlyAChangeThatSaysSoEndsIt) {
  ChangingCluster cluster;
  ASSERT_TRUE(cluster.bring_into_force(with_epoch_recovery(cluster, true)));
  wire::Configuration by_older_command = cluster.with_replaced({0, 0});
  by_older_command.set_cluster_file(
      to_toml(parse_cluster_config(by_older_command.cluster_file(), "link").value()));
  EXPECT_TRUE(why_unsafe(cluster, by_older_command).starts_with("the change drops epoch recovery"));

  const wire::Configuration on_purpose = with_epoch_recovery(cluster, false);
  EXPECT_EQ(why_unsafe(cluster, on_purpose), "");
  ASSERT_TRUE(cluster.bring_into_force(on_purpose));
  EXPECT_FALSE(cluster.now().config.epoch_recovery);
  EXPECT_EQ(why_unsafe(cluster, cluster.with_replaced({0, 0})), "");
}

TEST(RecoverySetting, AnOlderClusterCanChooseItInTheFirstChangeAfterTheRaise) {
  ChangingCluster cluster(3, Rules::first_with(Feature::kReconfiguration));
  const wire::Configuration next = with_epoch_recovery(cluster, true);

  const wire::Configuration raised = with_version(cluster.now(), next, Rules::newest()).value();
  EXPECT_EQ(why_unsafe(cluster, raised), "");
  ASSERT_TRUE(cluster.bring_into_force(raised));
  EXPECT_TRUE(cluster.now().config.epoch_recovery);
  EXPECT_FALSE(warning_about_recovery(cluster.now()).has_value());
}

TEST(RecoverySetting, AnOlderClusterWhoseFileHasItIsWarned) {
  const ChangingCluster cluster(3, Rules::first_with(Feature::kReconfiguration));
  Epoch edited = cluster.now();
  EXPECT_FALSE(warning_about_recovery(edited).has_value());
  edited.config.epoch_recovery = true;
  EXPECT_TRUE(warning_about_recovery(edited).value().ends_with("set recovery=epoch`"));
  EXPECT_TRUE(check_later_settings(edited, edited));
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
ClusterConfig with_later_settings(bool has_epoch_recovery, Duration interval,
                                  WideProtocol wide = WideProtocol::kSteward) {
  ClusterConfig config = renewing_epoch(wide, interval, nullptr).config;
  config.epoch_recovery = has_epoch_recovery;
  return config;
}

TEST(LaterSettings, TheSignedBytesNeverChange) {
  const ClusterConfig neither = with_later_settings(false, 0s);
  const ClusterConfig both = with_later_settings(true, 90s);
  const std::string keys = to_toml(neither);
  EXPECT_EQ(signed_cluster_file(neither, &neither), keys);
  EXPECT_EQ(signed_cluster_file(with_later_settings(true, 0s), nullptr),
            keys + "# epoch recovery is on\n");
  EXPECT_EQ(signed_cluster_file(with_later_settings(false, 90s), nullptr),
            keys + "\n# shares are renewed every 90s\n");
  EXPECT_EQ(signed_cluster_file(both, &both),
            keys + "\n# shares are renewed every 90s\n# epoch recovery is on\n");
  EXPECT_EQ(signed_cluster_file(neither, &both),
            keys + "\n# shares are renewed every 0us\n# epoch recovery is off\n");

  const ClusterConfig composed = with_later_settings(false, 90s, WideProtocol::kPaxos);
  EXPECT_EQ(signed_cluster_file(composed, nullptr), to_toml(composed));
  EXPECT_EQ(signed_cluster_file(composed, &both),
            to_toml(composed) + "\n# shares are renewed every 90s\n# epoch recovery is off\n");
}

TEST(LaterSettings, UnusualCommentsKeepTheirMeaning) {
  const std::string keys = to_toml(with_later_settings(false, 0s));
  const auto read = [](const std::string& file) { return read_signed_cluster_file(file).value(); };
  EXPECT_TRUE(read("# epoch recovery is on\n" + keys).epoch_recovery);
  EXPECT_TRUE(read(keys + "# epoch recovery is off\n# epoch recovery is on\n").epoch_recovery);
  EXPECT_FALSE(read(keys + "# epoch recovery is on").epoch_recovery);
  EXPECT_FALSE(read(keys + " # epoch recovery is on\n").epoch_recovery);

  const std::string every = "# shares are renewed every ";
  EXPECT_EQ(read(every + "90s\n" + keys).crypto.refresh_interval, 0s);
  EXPECT_EQ(read(keys + every + "90s").crypto.refresh_interval, 90s);
  EXPECT_EQ(read(keys + every + "90s\n" + every + "70s\n").crypto.refresh_interval, 90s);
  EXPECT_FALSE(read_signed_cluster_file(keys + every + "day\n"));
  const std::string composed = to_toml(with_later_settings(false, 70s, WideProtocol::kPaxos));
  EXPECT_EQ(read(composed + every + "day\n").crypto.refresh_interval, 70s);
}

TEST(LaterSettings, ALinkCannotHoldASettingOfOneServer) {
  const std::string keys = to_toml(with_later_settings(false, 0s));
  EXPECT_TRUE(parse_cluster_config("compression = false\n" + keys, "file").ok());
  EXPECT_FALSE(read_signed_cluster_file("compression = false\n" + keys).ok());
}

TEST(LaterSettings, RefusalsKeepTheirWordsAndTheirOrder) {
  const Rules older = Rules::first_with(Feature::kReconfiguration);
  const Epoch without = renewing_epoch(WideProtocol::kSteward, 0s, nullptr, older);
  Epoch with = renewing_epoch(WideProtocol::kSteward, 90s, nullptr, older);
  const std::string silently = " without saying so: withdraw it, and make it again";
  EXPECT_EQ(check_later_settings(with, without).error().message,
            "the change drops refresh_interval" + silently);
  EXPECT_EQ(read_signed_cluster_file(to_toml(with.config)).error().message,
            "under wide steward, the signed key 'refresh_interval' must be 0s");

  with.config.epoch_recovery = true;
  EXPECT_EQ(check_later_settings(with, without).error().message,
            "the change drops epoch recovery" + silently);
  EXPECT_EQ(read_signed_cluster_file(to_toml(with.config)).error().message,
            R"(the signed key 'recovery' must be "automatic" or "strict")");
}

}  // namespace
}  // namespace steward::epochs
