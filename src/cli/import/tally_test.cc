#include "cli/import/tally.h"

#include <gtest/gtest.h>

namespace steward::cli::importing {
namespace {

Tally tally_of(const std::vector<std::pair<Bytes, UnixMs>>& keys) {
  Tally tally(1000);
  for (const auto& [name, deadline] : keys) {
    tally.add({.key = {.name = name, .deadline = deadline}, .is_last = true});
  }
  return tally;
}

TEST(Tally, NamesCountAndTheirOrderDoesNot) {
  const Tally tally = tally_of({{"a", 0}, {"b", 0}});
  EXPECT_TRUE(tally.has_same_keys(tally_of({{"b", 0}, {"a", 0}}), 2000));
  EXPECT_FALSE(tally.has_same_keys(tally_of({{"a", 0}, {"c", 0}}), 2000));
}

TEST(Tally, AKeyIsMissedUntilShortlyBeforeItsDeadline) {
  for (UnixMs life = 1; life < kLatestTime; life = 3 * life + 1) {
    const Tally tally = tally_of({{"a", 1000 + life}});
    EXPECT_TRUE(tally.has_same_keys(tally_of({}), 1000 + life));
    EXPECT_FALSE(tally.has_same_keys(tally_of({}), 999 + life - life / 32));
  }
}

}  // namespace

}  // namespace steward::cli::importing
