#include "cli/status/build_status.h"

#include <gtest/gtest.h>

#include "cli/client/presentable.h"
#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

class BuildStatus : public ::testing::Test, public ConnectedSites {
 protected:
  BuildStatus() {
    for (auto& [id, status] : statuses) status.set_build("g++");
  }

  std::string lines() const { return describe_builds(config, statuses); }
};

TEST_F(BuildStatus, OneBuildTakesOneLine) { EXPECT_EQ(lines(), "build of all servers: g++\n"); }

TEST_F(BuildStatus, MixedBuildsAreGroupedAndAreNoProblem) {
  statuses[{1, 1}].set_build("clang");
  statuses[{1, 3}].set_build("clang");
  EXPECT_EQ(lines(), "build of site a, 1.0, 1.2, site c: g++\nbuild of 1.1, 1.3: clang\n");
  EXPECT_TRUE(health().problems.empty());
}

TEST_F(BuildStatus, NothingIsSaidOfSilentOrOlderServers) {
  statuses.erase({0, 0});
  statuses[{0, 1}].clear_build();
  EXPECT_EQ(lines(), "build of 0.2, 0.3, site b, site c: g++\n");
  statuses.clear();
  EXPECT_EQ(lines(), "");
}

TEST_F(BuildStatus, AFaultyServerGetsOneShortLineOfPlainText) {
  wire::StatusReply& faulty = statuses[{0, 0}];
  faulty.set_build("\x1b[J\nThe cluster works." + std::string(10'000, 'x'));
  make_presentable(config, {0, 0}, faulty);
  EXPECT_TRUE(lines().starts_with("build of 0.0: ?[J?The cluster works.x")) << lines();
  EXPECT_LT(lines().find('\n'), 200U);
}

}  // namespace
}  // namespace steward::cli
