#include "cli/import/read_budget.h"

#include <gtest/gtest.h>

namespace steward::cli::importing {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

// The server has 12 MiB free.
ReadBudget budget_with(const std::string& policy) {
  return ReadBudget(
      ServerFacts("maxmemory:33554432\r\nused_memory:20971520\r\nmaxmemory_policy:" + policy));
}

TEST(ReadBudget, APipelineIsBoundedInBytes) {
  const ReadBudget budget = budget_with("noeviction");
  const Key hash{.type = kv::KeyType::kHash, .size = 1};
  EXPECT_TRUE(budget.admits(reply_size_of(hash, 300'000)));
  EXPECT_FALSE(budget.admits(reply_size_of(hash, 300'000) + reply_size_of(hash, 300'000)));
  EXPECT_FALSE(budget.admits(reply_size_of(hash, std::nullopt)));
}

TEST(ReadBudget, APageIsHarmlessEvenIfItHasAllTheLargeMembers) {
  const Key set{.type = kv::KeyType::kSet, .size = 50'000};
  const ReplySize large = reply_size_of(set, 15 * kMiB);
  EXPECT_EQ(budget_with("allkeys-lru").members_per_page(set, large, 50), 7U);
  EXPECT_EQ(budget_with("allkeys-lru").members_per_page(set, reply_size_of(set, kMiB), 50), 1024U);
  EXPECT_EQ(budget_with("noeviction").members_per_page(set, large, 50), 1024U);
  EXPECT_EQ(budget_with("noeviction").members_per_page(set, large, 100'000), 5U);
}

TEST(ReadBudget, NeitherASampleNorACompressedListBoundsAReply) {
  const ReadBudget budget = budget_with("volatile-lru");
  EXPECT_FALSE(budget.admits(reply_size_of({.type = kv::KeyType::kList, .size = 100}, 100'000)));
  const Key sampled{.type = kv::KeyType::kSet, .size = kMeasuredMembers + 1};
  EXPECT_FALSE(budget.is_harmless(reply_size_of(sampled, kMiB).worst));
}

TEST(ReadBudget, TheLimitOnValuesBoundsNoReply) {
  const ReplySize unmeasured = reply_size_of({.type = kv::KeyType::kSet, .size = 1}, std::nullopt);
  const ReplySize compressed = reply_size_of({.type = kv::KeyType::kList, .size = 3}, 150'000);
  for (const ReplySize& reply : {unmeasured, compressed}) {
    EXPECT_FALSE(budget_with("allkeys-lru").is_harmless(reply.worst));
    EXPECT_TRUE(budget_with("noeviction").is_harmless(reply.worst));
  }
}

TEST(ReadBudget, AServerThatTellsNothingCountsAsNearlyFull) {
  const ReadBudget budget{ServerFacts()};
  EXPECT_FALSE(budget.is_harmless(kMiB));
  EXPECT_LT(budget.keys_per_scan(), 700U);
}

}  // namespace

}  // namespace steward::cli::importing
