#include "service/messages/wild_parts.h"

#include <gtest/gtest.h>

#include <set>

#include "service/request/glob.h"

namespace steward::kv {
namespace {

std::vector<Bytes> all_texts_of(BytesView letters, std::size_t longest) {
  std::vector<Bytes> texts{""};
  for (std::size_t i = 0; texts[i].size() < longest; ++i) {
    for (const char letter : letters) texts.push_back(texts[i] + letter);
  }
  return texts;
}

std::multiset<std::uint64_t> ids_matching(const WildIndex& index, BytesView text,
                                          std::uint64_t& work) {
  std::multiset<std::uint64_t> ids;
  for (const auto* members : index.matching(text, work)) {
    for (const auto& [ref, counted] : members->refs) ids.insert(ref.second);
  }
  return ids;
}

Topic pattern_topic(const Bytes& name) {
  Topic topic;
  topic.set_kind(Topic::PATTERN);
  topic.set_name(name);
  return topic;
}

TEST(WildIndex, AgreesWithMatchingOneByOneAndCostsNoMore) {
  const std::vector<Bytes> parts = all_texts_of("ab*?[]\\", 4);
  WildIndex index;
  for (std::size_t i = 0; i < parts.size(); ++i) index.add(parts[i], {0, i}, 1);
  for (const Bytes& text : all_texts_of("ab]\\", 4)) {
    std::multiset<std::uint64_t> expected;
    std::uint64_t one_by_one = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (glob_match(parts[i], text)) expected.insert(i);
      one_by_one += 64 + parts[i].size() * text.size();
    }
    std::uint64_t work = 0;
    ASSERT_EQ(ids_matching(index, text, work), expected) << text;
    EXPECT_LE(work, one_by_one);
  }
  for (std::size_t i = 0; i < parts.size(); ++i) index.remove(parts[i], {0, i});
  EXPECT_TRUE(index.empty());
}

TEST(WildQuota, AShapeCountsOnceUntilItsLastPatternLeaves) {
  WildQuota quota;
  for (const char* name : {"a*:1", "b*:2", "plain*"}) quota.add(pattern_topic(name));
  EXPECT_EQ(quota.bytes(), 11U);
  EXPECT_EQ(quota.bytes_with(pattern_topic("c*:3")), 11U);
  EXPECT_EQ(quota.bytes_with(pattern_topic("aa*:1")), 22U);
  EXPECT_EQ(quota.bytes_with(pattern_topic("a?:1")), 22U);
  quota.remove(pattern_topic("a*:1"));
  EXPECT_EQ(quota.bytes(), 11U);
  quota.remove(pattern_topic("b*:2"));
  EXPECT_EQ(quota.bytes(), 0U);
}

}  // namespace
}  // namespace steward::kv
