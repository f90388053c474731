#include "common/processors.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace steward {
namespace {

class CgroupQuota : public ::testing::Test {
 protected:
  static constexpr std::size_t kMachine = 64;

  void SetUp() override { ASSERT_NE(::mkdtemp(root_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_ + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }

  void enter_v2(const std::string& cgroup, const std::string& top = "/") const {
    write("/proc/self/cgroup", "0::" + cgroup);
    write("/proc/self/mountinfo", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 22 0:26 " + top +
                                      " /cg ro,nosuid shared:4 - cgroup2 cgroup2 rw");
  }

  // As on a hybrid system, v2 is mounted too, but has no controller.
  void enter_v1(const std::string& cgroup, const std::string& top = "/") const {
    write("/proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:" + cgroup + "\n0::/");
    write("/proc/self/mountinfo",
          "30 22 0:26 / /unified rw - cgroup2 cgroup2 rw\n"
          "31 22 0:27 / /cpuset rw - cgroup cgroup rw,cpuset\n32 22 0:28 " +
              top + " /cpu rw - cgroup cgroup rw,cpu,cpuacct");
  }

  void set_v1_quota(const std::string& directory, const std::string& quota) const {
    write(directory + "/cpu.cfs_quota_us", quota);
    write(directory + "/cpu.cfs_period_us", "50000");
  }

  std::size_t usable(std::size_t mask = kMachine) const { return limit_by_cgroups(mask, root_); }

  std::string root_ = ::testing::TempDir() + "steward_cgroups_XXXXXX";
};

TEST_F(CgroupQuota, TheLeastOfTheMaskTheCgroupAndItsAncestorsCounts) {
  enter_v2("/a/b:c/d");
  write("/cg/sibling/cpu.max", "100000 100000");
  write("/cg/a/b:c/d/cpu.max", "max 100000");
  EXPECT_EQ(usable(), kMachine);
  write("/cg/a/b:c/d/cpu.max", "800000 100000");
  EXPECT_EQ(usable(), 8U);
  write("/cg/a/cpu.max", "60000 20000");
  EXPECT_EQ(usable(), 3U);
  EXPECT_EQ(usable(2), 2U);
}

TEST_F(CgroupQuota, AFractionIsRoundedUp) {
  enter_v2("/a");
  write("/cg/a/cpu.max", "250000 100000");
  EXPECT_EQ(usable(), 3U);
  write("/cg/a/cpu.max", "1000 100000");
  EXPECT_EQ(usable(), 1U);
}

TEST_F(CgroupQuota, AContainerWithANamespaceFindsItsQuotaAtTheTop) {
  enter_v2("/");
  write("/cg/cpu.max", "400000 100000");
  EXPECT_EQ(usable(), 4U);
}

TEST_F(CgroupQuota, AContainerWithoutANamespaceSeesOnlyItsPartOfTheHierarchy) {
  enter_v1("/machine/a\\x2db/inner", "/machine/a\\134x2db");
  set_v1_quota("/cpu", "200000");
  EXPECT_EQ(usable(), 4U);
  set_v1_quota("/cpu/inner", "100000");
  EXPECT_EQ(usable(), 2U);
}

TEST_F(CgroupQuota, AMountOfOtherCgroupsSetsNoLimit) {
  write("/cg/cpu.max", "100000 100000");
  enter_v2("/ab", "/a");
  EXPECT_EQ(usable(), kMachine);
  enter_v2("/../outside");
  EXPECT_EQ(usable(), kMachine);
}

TEST_F(CgroupQuota, VersionOneReadsOnlyTheCpuController) {
  enter_v1("/a/b");
  set_v1_quota("/cpuset", "50000");
  set_v1_quota("/cpu/other", "50000");
  set_v1_quota("/cpu/a/b", "-1");
  EXPECT_EQ(usable(), kMachine);
  set_v1_quota("/cpu/a", "225000");
  EXPECT_EQ(usable(), 5U);
}

TEST_F(CgroupQuota, ABadFileSetsNoLimitAndHidesNoOther) {
  enter_v2("/a/b/c");
  write("/cg/a/cpu.max", "600000 100000");
  write("/cg/a/b/c/cpu.max/a directory cannot be read", "");
  for (const char* text : {"", "100000", "0 100000", "100000 0", "-5 100000", "1x 100000",
                           "1.5 100000", "99999999999999999999999 100000"}) {
    write("/cg/a/b/cpu.max", text);
    EXPECT_EQ(usable(), 6U) << text;
  }
}

TEST_F(CgroupQuota, WithoutUsableFilesInProcTheMaskCounts) {
  EXPECT_EQ(usable(), kMachine);
  EXPECT_EQ(usable(0), 1U);
  write("/cg/cpu.max", "100000 100000");
  enter_v2("/");
  write("/proc/self/cgroup", "nonsense\n\n0:");
  EXPECT_EQ(usable(), kMachine);
  enter_v2("/");
  write("/proc/self/mountinfo", "nonsense\n\n- cgroup2\n1 2 3 / /cg");
  EXPECT_EQ(usable(), kMachine);
}

TEST(UsableProcessors, AreSomeOfThisMachine) {
  EXPECT_GE(usable_processors(), 1U);
  EXPECT_LE(usable_processors(), static_cast<std::size_t>(::sysconf(_SC_NPROCESSORS_CONF)));
}

}  // namespace
}  // namespace steward
