#include "accountability/import/version.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward::accountability {
namespace {

void expect_ascending(std::string_view ecosystem, const std::vector<std::string_view>& versions) {
  for (std::size_t i = 0; i < versions.size(); ++i) {
    for (std::size_t j = 0; j < versions.size(); ++j) {
      const int found = compare_versions(ecosystem, versions[i], versions[j]);
      EXPECT_EQ((found > 0) - (found < 0), (i > j) - (i < j))
          << ecosystem << ": " << versions[i] << " and " << versions[j];
    }
  }
}

TEST(Versions, FollowTheirEcosystem) {
  expect_ascending("npm",
                   {"0.5.6", "1.0.0-1", "1.0.0-alpha", "1.0.0-alpha.1", "1.0.0-alpha.beta",
                    "1.0.0-beta.2", "1.0.0-beta.11", "1.0.0-rc.1", "1.0.0", "1.0.4", "1.10.0"});
  expect_ascending("golang",
                   {"v0.0.0-20190101-abc", "v0.0.0-20200101-0ab", "v0.1.0", "v2.0.0+incompatible"});
  expect_ascending("pypi", {"1.0.dev1", "1.0a1", "1.0b2", "1.0rc1.dev1", "1.0rc1", "1.0",
                            "1.0.post1", "1.0.1", "1!0.1"});
  expect_ascending("maven", {"2.0-alpha1", "2.0-beta9", "2.0-M1", "2.0-rc1", "2.0-SNAPSHOT", "2.0",
                             "2.0-sp1", "2.0.1", "2.14.1"});
  expect_ascending("gem", {"1.0.a", "1.0.pre", "1.0.rc1", "1.0", "1.0.1"});
  expect_ascending("rpm", {"1.0~rc1-1", "1.0-1", "1.0-2.el9", "1.0-10", "1.0^git1-1", "1.0a-1",
                           "1.0.1-1", "1:0.1-1"});
  expect_ascending("apk", {"1.2_rc1-r0", "1.2-r0", "1.2-r10", "1.2_p1-r0", "1.2.1-r0"});
  expect_ascending("deb", {"1.0~rc1", "1.0", "1.0-1", "1:0.1"});
  expect_ascending("", {"1.1.1-rc1", "1.1.1", "1.1.1b", "1.1.1k", "1.1.10"});
}

TEST(Versions, AreEqualHoweverTheyAreSpelled) {
  EXPECT_EQ(compare_versions("pypi", "1.0", "1.0.0"), 0);
  EXPECT_EQ(compare_versions("pypi", "1.0-RC1", "1.0rc1"), 0);
  EXPECT_EQ(compare_versions("maven", "5.3.0.RELEASE", "5.3"), 0);
  EXPECT_EQ(compare_versions("golang", "v1.2.3", "1.2.3"), 0);
  EXPECT_TRUE(is_packaging_of("deb", "1:5.6.0-0.2", "5.6.0"));
  EXPECT_FALSE(is_packaging_of("deb", "5.6.01-1", "5.6.0"));
  EXPECT_TRUE(is_packaging_of("deb", "5.6.0-2+b1", "5.6.0-2"));
  EXPECT_FALSE(is_packaging_of("deb", "5.6.0-2+deb12u1", "5.6.0-2"));
  EXPECT_FALSE(is_packaging_of("npm", "5.6.0-1", "5.6.0"));
}

TEST(Versions, SomeCannotBeCompared) {
  for (const char* commit : {"1f2e3d4", "1234567", "af2e3d4c5b6a79880716253443526170f9e8d7c6"}) {
    EXPECT_TRUE(is_commit(commit)) << commit;
  }
  for (const char* other : {"20250908", "2024a", "1.2.3.4"})
    EXPECT_FALSE(is_commit(other)) << other;
  EXPECT_TRUE(is_moving_tag_of("github", "v45", "45.0.7"));
  EXPECT_TRUE(is_moving_tag_of("docker", "3.11-slim", "3.11.4"));
  EXPECT_FALSE(is_moving_tag_of("github", "v4", "45.0.7"));
  EXPECT_FALSE(is_moving_tag_of("pypi", "2.1", "2.1.1"));
}

TEST(Versions, LieBetweenOthersWhateverTheirEpoch) {
  EXPECT_TRUE(is_between("deb", "1:2.9-1", "2.0", "2.15"));
  EXPECT_FALSE(is_between("maven", "2.16", "2.0", "2.15"));
  EXPECT_FALSE(is_between("maven", "1.9", "2.0", "2.15"));
}

}  // namespace
}  // namespace steward::accountability
