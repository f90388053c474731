#include "cli/status/server_lists.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

TEST(ServerLists, NameAFewServersOrAWholeSite) {
  const epochs::Epoch epoch = epoch_of(ConnectedSites().config);
  std::set<ServerId> servers{{1, 0}};
  EXPECT_EQ(list_machines(epoch, servers), epoch.member({1, 0}).name() + " (1.0 at host-1.0:7000)");
  servers.insert({{1, 1}, {1, 2}});
  EXPECT_EQ(list_machines(epoch, servers), named("<1.0>, <1.1> and <1.2>"));
  servers.insert({1, 3});
  EXPECT_EQ(list_machines(epoch, servers), "the 4 servers of site b");
  servers.insert({2, 0});
  EXPECT_EQ(list_witnesses(epoch, servers), named("[1.0], [1.1] and 3 others"));
}

}  // namespace
}  // namespace steward::cli
