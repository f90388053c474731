#include "service/data/keyspace.h"

#include <gtest/gtest.h>

namespace steward::kv {
namespace {

TEST(Keyspace, TheLimitIsThePageAfterTheBuckets) {
  Keyspace keys(HashKey{});
  keys.set_limit(1000);
  const PageChanges changes = keys.collect();
  ASSERT_EQ(changes.size(), 1U);
  Keyspace other(HashKey{});
  ASSERT_TRUE(other.load({{4096, changes.at(4096).value()}}));
  EXPECT_EQ(other.memory().limit, 1000U);
  ASSERT_TRUE(other.load_changes({{4096, std::nullopt}}));
  EXPECT_EQ(other.memory().limit, 0U);
  EXPECT_TRUE(other.collect().empty());
}

TEST(Keyspace, RefusesMalformedPages) {
  Keyspace keys(HashKey{});
  EXPECT_FALSE(keys.load({{4096, "too long for a limit"}}));
  EXPECT_FALSE(keys.load({{4096, Bytes(8, '\0')}}));
  EXPECT_FALSE(keys.load({{4097, "12345678"}}));
}

}  // namespace
}  // namespace steward::kv
