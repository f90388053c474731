#include "crypto/group_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "crypto/key_file_io.h"

namespace steward::crypto {
namespace {

using ::testing::HasSubstr;

constexpr unsigned kSomebodyElse = 4321;

class GroupKeys : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(write_new_file(path_, "a secret", 0660).ok()); }
  void TearDown() override { std::filesystem::remove(path_); }

  bool is_read() const { return read_secret_file(path_).ok(); }

  const std::string path_ = ::testing::TempDir() + "group-keys-" + std::to_string(::getpid());
};

TEST_F(GroupKeys, TheRefusalNamesTheOption) {
  ASSERT_FALSE(is_read());
  EXPECT_THAT(read_secret_file(path_).error().message, HasSubstr("give --group-keys"));
}

TEST_F(GroupKeys, AScopeAppliesToOneThreadAndEnds) {
  {
    const GroupKeysScope scope(true);
    EXPECT_TRUE(is_read());
    std::thread([this] { EXPECT_FALSE(is_read()); }).join();
  }
  const GroupKeysScope scope(false);
  EXPECT_FALSE(is_read());
}

TEST_F(GroupKeys, OthersNeverHaveAccess) {
  const GroupKeysScope scope(true);
  for (const mode_t mode : {0664U, 0662U, 0661U, 0604U}) {
    ASSERT_EQ(::chmod(path_.c_str(), mode), 0);
    EXPECT_FALSE(is_read()) << mode;
  }
}

TEST_F(GroupKeys, AForeignOwnerOrGroupIsRefused) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root gives files away";
  const GroupKeysScope scope(true);
  ASSERT_EQ(::chown(path_.c_str(), kSomebodyElse, ::getegid()), 0);
  EXPECT_FALSE(is_read());
  ASSERT_EQ(::chown(path_.c_str(), 0, kSomebodyElse), 0);
  EXPECT_FALSE(is_read());
}

}  // namespace
}  // namespace steward::crypto
