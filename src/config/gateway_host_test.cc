#include "config/gateway_host.h"

#include <gtest/gtest.h>

namespace steward::config {
namespace {

constexpr const char* kSitesWithAndWithoutHost = R"(
name = "x"
wide = "paxos"
site_faults = 0
open_gateways = true
[[site]]
name = "given"
protocol = "single"
servers = ["a:7000"]
gateway_host = "a"
gateway_port = 6379
[[site]]
name = "omitted"
protocol = "single"
servers = ["b:7000"]
gateway_port = 6379
)";

TEST(GatewayHost, IsTheLoopbackUnlessTheFileOrAChangeGivesOne) {
  const ClusterFile file = parse_cluster_file(kSitesWithAndWithoutHost, "c.toml").value();
  EXPECT_EQ(gateway_host(file, file.config.sites[0]), "a");
  EXPECT_EQ(gateway_host(file, file.config.sites[1]), "127.0.0.1");
  SiteConfig changed = file.config.sites[1];
  changed.gateway_host = "c";
  EXPECT_EQ(gateway_host(file, changed), "c");
}

TEST(GatewayHost, TheSignedTextIsThatOfEarlierReleases) {
  const std::string text = to_toml(parse_cluster_config(kSitesWithAndWithoutHost, "").value());
  EXPECT_NE(text.find("\ngateway_host = \"b\"\n"), std::string::npos);
  EXPECT_NE(text.find("\nopen_gateways = true\n"), std::string::npos);
}

TEST(GatewayHost, ANewClusterKeepsTheDefault) {
  const ClusterFile given = parse_cluster_file(kSitesWithAndWithoutHost, "c.toml").value();
  const std::string text = to_toml_for_new_cluster(given);
  EXPECT_EQ(text.find("open_gateways"), std::string::npos);
  const ClusterFile made = parse_cluster_file(text, "cluster.toml").value();
  EXPECT_EQ(to_toml(made.config), to_toml(given.config));
  EXPECT_EQ(gateway_host(made, made.config.sites[0]), "a");
  EXPECT_EQ(gateway_host(made, made.config.sites[1]), "127.0.0.1");
}

}  // namespace
}  // namespace steward::config
