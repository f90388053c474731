#include "config/settings.h"

#include <gtest/gtest.h>

#include <string>

namespace steward::config {
namespace {

ClusterConfig two_small_sites() {
  return parse_cluster_config(R"(
name = "small"
wide = "paxos"
site_faults = 0
[[site]]
name = "east.1"
protocol = "paxos"
faults = 0
servers = ["127.0.0.1:7000", "127.0.0.1:7001", "127.0.0.1:7002"]
[[site]]
name = "west"
protocol = "single"
faults = 0
servers = ["127.0.0.1:7003"]
)",
                              "small.toml")
      .value();
}

TEST(Settings, ChangeOnlyWhatTheyName) {
  ClusterConfig expected = two_small_sites();
  expected.wide = WideProtocol::kPbft;
  expected.timeouts.client_retry = 3s;
  expected.ordering.local_window = 3;
  expected.sites[0].faults = 1;
  const auto changed =
      with_settings(two_small_sites(), {"wide=pbft", "timeouts.client_retry=\"3s\"",
                                        "site.east.1.faults=1", "ordering.local_window=3"});
  ASSERT_TRUE(changed) << changed.error().message;
  EXPECT_EQ(to_toml(*changed), to_toml(expected));
}

TEST(Settings, AMistakeIsNamed) {
  for (const auto& [setting, words] : {std::pair{"wide", "KEY=VALUE"},
                                       {"wide=raft", "wide"},
                                       {"recovery=strict", "recovery"},
                                       {"timeouts.veiw_change=1s", "view_change"},
                                       {"site.north.faults=1", "site.NAME."},
                                       {"site.west.servers=x", "cannot be set"},
                                       {"site_faults=1", "site"},
                                       {"wide=pbft\"\nname=\"other", "wide"}}) {
    const auto changed = with_settings(two_small_sites(), {setting});
    ASSERT_FALSE(changed) << setting;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, words, changed.error().message);
  }
}

}  // namespace
}  // namespace steward::config
