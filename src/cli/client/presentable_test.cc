#include "cli/client/presentable.h"

#include <gtest/gtest.h>

namespace steward::cli {
namespace {

TEST(Presentable, IsTextAndNothingElse) {
  EXPECT_EQ(presentable("K\xc3\xb6ln \xe2\x80\xa6"), "K\xc3\xb6ln \xe2\x80\xa6");
  EXPECT_EQ(presentable("\x1b[J \xc2\x9bJ \x9bJ \xc0\x9bJ \xe2\x80 "), R"(?[J ??J ?J ??J ?? )");
}

TEST(Presentable, AStatusNamesOnlyWhatExistsAndIsShort) {
  ClusterConfig config;
  config.sites.emplace_back().servers.resize(4);
  wire::StatusReply status;
  status.set_site(99);
  status.set_leader_site(99);
  status.set_silent("\x1b[J");
  status.add_links()->set_site(99);
  status.add_evidence()->set_site(99);
  status.add_evidence()->set_server(4);
  status.add_evidence()->set_server(3);
  status.add_peers()->set_site(99);
  for (int i = 0; i < 10'000; ++i) {
    status.add_peers()->add_differs("\a");
    status.add_counters()->set_name("\r");
  }
  make_presentable(config, {0, 2}, status);
  EXPECT_EQ(status.site(), 0U);
  EXPECT_EQ(status.server(), 2U);
  EXPECT_EQ(status.leader_site(), 0U);
  EXPECT_EQ(status.silent(), "?[J");
  EXPECT_EQ(status.links_size(), 0);
  ASSERT_EQ(status.evidence_size(), 1);
  EXPECT_EQ(status.evidence(0).server(), 3U);
  ASSERT_EQ(status.peers_size(), 1);
  EXPECT_EQ(status.peers(0).differs(0), "?");
  EXPECT_LT(status.counters_size(), 10'000);
  EXPECT_EQ(status.counters(0).name(), "?");
}

}  // namespace
}  // namespace steward::cli
