#include "cli/status/status_table.h"

#include <gtest/gtest.h>

#include <sstream>
#include <vector>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

std::vector<std::string> table_lines(std::optional<std::size_t> terminal_width) {
  ConnectedSites cluster;
  cluster.statuses[{0, 0}].set_state_digest("abcd");
  cluster.statuses[{0, 0}].set_release("0.6.0");
  cluster.statuses[{0, 2}].set_epoch(1);
  cluster.statuses.erase({0, 1});
  std::istringstream table(status_table(epoch_of(cluster.config), cluster.statuses,
                                        {{{0, 1}, "Connection refused"}}, terminal_width));
  std::vector<std::string> lines;
  for (std::string line; std::getline(table, line);) lines.push_back(line);
  return lines;
}

TEST(StatusTable, TheColumnsOfEarlierReleasesKeepTheirPlaces) {
  const std::vector<std::string> lines = table_lines(std::nullopt);
  ASSERT_EQ(lines.size(), 13U);
  EXPECT_EQ(lines[0],
            "site         server   view   led  wide    events  sequence  digest       keys   peers "
            " queued out KiB   WAN in  WAN out  mem MB  name        address        release");
  EXPECT_EQ(lines[1],
            "a               0.0      0     0     0         0         7  61626364        0    0/11 "
            "      0     0.0     0.00     0.00     0.0  " +
                named("{0.0}  host-0.0:7000  ") + "0.6.0");
  EXPECT_TRUE(lines[2].starts_with("a               0.1  does not answer: Connection refused "));
  EXPECT_EQ(lines[2].substr(lines[0].find("name")), named("{0.1}  host-0.1:7000"));
  EXPECT_TRUE(lines[3].starts_with("a               0.2      0     - "))
      << "another epoch's leader";
  EXPECT_EQ(table_lines(lines[0].size()), lines);
}

TEST(StatusTable, ANarrowTerminalGetsTwoTables) {
  const std::vector<std::string> lines = table_lines(100);
  ASSERT_EQ(lines.size(), 13U + 1 + 12);
  for (const std::string& line : lines) EXPECT_LE(line.size(), 100U);
  EXPECT_EQ(lines[2], named("   0.1   {0.1}  host-0.1:7000 does not answer: Connection refused"));
}

}  // namespace
}  // namespace steward::cli
