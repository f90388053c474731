#include "service/request/glob.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace steward::kv {
namespace {

TEST(Glob, LiteralsAndWildcards) {
  EXPECT_TRUE(glob_match("", ""));
  EXPECT_FALSE(glob_match("", "a"));
  EXPECT_TRUE(glob_match("*", ""));
  EXPECT_TRUE(glob_match("h?llo", "hello"));
  EXPECT_FALSE(glob_match("h?llo", "hllo"));
  EXPECT_TRUE(glob_match("h*llo", "hllo"));
  EXPECT_TRUE(glob_match("h*l*o", "heeello"));
  EXPECT_FALSE(glob_match("h*l*x", "heeello"));
  EXPECT_TRUE(glob_match("a**b", "ab"));
}

TEST(Glob, Classes) {
  EXPECT_TRUE(glob_match("h[ae]llo", "hallo"));
  EXPECT_FALSE(glob_match("h[ae]llo", "hillo"));
  EXPECT_TRUE(glob_match("h[^e]llo", "hallo"));
  EXPECT_FALSE(glob_match("h[^e]llo", "hello"));
  EXPECT_TRUE(glob_match("h[a-c]llo", "hbllo"));
  EXPECT_TRUE(glob_match("h[c-a]llo", "hbllo"));  // a reversed range is turned round
  EXPECT_TRUE(glob_match("[\\]]", "]"));
  EXPECT_TRUE(glob_match("[ab", "b"));  // an unclosed class ends with the pattern
}

TEST(Glob, Escapes) {
  EXPECT_TRUE(glob_match("h\\*llo", "h*llo"));
  EXPECT_FALSE(glob_match("h\\*llo", "hxllo"));
  EXPECT_TRUE(glob_match("a\\", "a\\"));
}

TEST(Glob, BothMatchersAgree) {
  std::mt19937 random(1);
  const auto draw = [&](std::string_view letters, std::size_t below) {
    std::string text(random() % below, ' ');
    for (char& c : text) c = letters[random() % letters.size()];
    return text;
  };
  int long_matches = 0;
  for (int i = 0; i < 20'000; ++i) {
    const bool is_long = i % 10 == 0;  // several words
    const std::string pattern = is_long ? draw("aaaa??????*", 250) : draw("ab**?[]^-\\\xff", 9);
    Glob glob(pattern);
    for (int j = 0; j < 10; ++j) {
      const std::string text = is_long ? draw("aaaaaaaaaaab", 300) : draw("aab*]-\\\xff", 5);
      const bool expected = glob_match(pattern, text);
      ASSERT_EQ(glob.matches(text), expected) << pattern << " " << text;
      long_matches += expected && pattern.size() > 150 ? 1 : 0;
    }
  }
  EXPECT_GT(long_matches, 100);
}

TEST(Glob, ManyStarsStayCheap) {
  std::string pattern;
  for (int i = 0; i < 500; ++i) pattern += "a*";
  EXPECT_FALSE(glob_match(pattern + "b", std::string(1000, 'a')));
}

}  // namespace
}  // namespace steward::kv
