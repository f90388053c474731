#include "cli/import/repeated_keys.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

TEST(RepeatedKeys, EachIsFoundAlthoughFewHashesFit) {
  for (int repeated = 0; repeated <= 60; ++repeated) {
    const auto list = [repeated](const NameVisitor& visit) {
      for (int i = 0; i < 60; ++i) visit(std::to_string(i));
      for (int i = 0; i < (repeated % 2 == 0 ? 1 : 20); ++i) visit(std::to_string(repeated));
      return Status();
    };
    Findings findings;
    ASSERT_TRUE(find_repeated_keys(list, findings, 8));
    EXPECT_EQ(findings.has_obstacles(), repeated < 60);
    EXPECT_EQ(findings.obstacles().ends_with(": '" + std::to_string(repeated) + "'"),
              repeated < 60);
  }
}

TEST(RepeatedKeys, DistantWritesToOneKeyReplaceNothing) {
  ImportRig rig;
  rig.source.text = resp({"RPUSH queue job", "SET lock 1"});
  for (int i = 0; i < 20'000; ++i) rig.source.text += resp({"SET " + std::to_string(i) + " v"});
  rig.source.text += resp({"RPUSH queue job", "SET lock 2 PXAT 1"});
  EXPECT_TRUE(fails_with(rig.copy(), "does: 'queue', 'lock'"));
  EXPECT_EQ(rig.cluster.updates, 0);
}

}  // namespace

}  // namespace steward::cli::importing
