#include "server/trusted/backlog_pages.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>

namespace steward::trusted {
namespace {

delivery::PageImage snapshot_of(const BacklogPages& backlog) {
  delivery::PageImage snapshot;
  backlog.add_to(snapshot);
  return snapshot;
}

Bytes backlog_value(std::size_t number) { return std::to_string(number) + Bytes(10'000, 'v'); }

void fill_backlog(BacklogPages& backlog, std::size_t first, std::size_t end) {
  for (std::size_t i = first; i < end; ++i) backlog.put(std::to_string(i), backlog_value(i));
}

TEST(BacklogPages, GivesTheLastValueOfEachName) {
  BacklogPages backlog;
  fill_backlog(backlog, 0, 20);
  backlog.put("3", "");
  EXPECT_EQ(backlog.get("2"), backlog_value(2));
  EXPECT_EQ(backlog.get("3"), "");
  EXPECT_EQ(backlog.get("19"), backlog_value(19));
  EXPECT_EQ(backlog.get("20"), std::nullopt);
  EXPECT_GT(backlog.bytes(), 200'000U) << "the replaced value still takes memory";

  backlog.clear();
  EXPECT_EQ(backlog.get("2"), std::nullopt);
  EXPECT_EQ(backlog.bytes(), 0U);
  EXPECT_EQ(snapshot_of(backlog).bytes(), 0U);
}

TEST(BacklogPages, ALoadedCopyGoesOnLikeTheOriginal) {
  for (std::size_t saved = 0; saved < 16; ++saved) {
    BacklogPages original;
    BacklogPages copy;
    copy.put("older", "value");
    fill_backlog(original, 0, saved);
    ASSERT_TRUE(copy.load(snapshot_of(original)));
    fill_backlog(original, saved, 16);
    fill_backlog(copy, saved, 16);
    EXPECT_EQ(snapshot_of(copy).digest(), snapshot_of(original).digest());
    EXPECT_EQ(copy.bytes(), original.bytes());
    EXPECT_EQ(copy.get("0"), backlog_value(0));
  }
}

TEST(BacklogPages, ANewEntryChangesOnePage) {
  BacklogPages backlog;
  fill_backlog(backlog, 0, 100);
  const delivery::PageImage before = snapshot_of(backlog);
  backlog.put("0", "again");
  EXPECT_EQ(snapshot_of(backlog).changes_since(before).size(), 1U);
}

TEST(BacklogPages, RefusesAMalformedPage) {
  delivery::PageImage snapshot;
  snapshot.put(kFirstBacklogPage, "short");
  EXPECT_FALSE(BacklogPages().load(snapshot));
}

}  // namespace
}  // namespace steward::trusted
