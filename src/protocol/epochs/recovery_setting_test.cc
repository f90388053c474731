#include "protocol/epochs/recovery_setting.h"

#include <gtest/gtest.h>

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
  EXPECT_TRUE(why_unsafe(cluster, next).ends_with("run `steward rules --raise` first"));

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
  EXPECT_TRUE(check_recovery_setting(edited, edited));
}

}  // namespace
}  // namespace steward::epochs
