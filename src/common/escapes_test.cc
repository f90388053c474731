#include "common/escapes.h"

#include <gtest/gtest.h>

namespace steward {
namespace {

TEST(Escapes, APercentSignWithoutTwoDigitsStandsForItself) {
  EXPECT_EQ(percent_decoded("%40scope%2fname%C3%A9"), "@scope/name\u00e9");
  EXPECT_EQ(percent_decoded("%2540"), "%40");
  for (const char* same : {"", "%", "a%4", "%4g", "%-1", "100% a+b"}) {
    EXPECT_EQ(percent_decoded(same), same);
  }
}

TEST(Escapes, AShellWordIsQuotedIfItHasToBe) {
  EXPECT_EQ(shell_word("/var/lib/a-1_b.rdb"), "/var/lib/a-1_b.rdb");
  EXPECT_EQ(shell_word(""), "''");
  EXPECT_EQ(shell_word("a $b"), "'a $b'");
  EXPECT_EQ(shell_word("it's"), R"('it'\''s')");
}

}  // namespace
}  // namespace steward
