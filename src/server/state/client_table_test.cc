#include "server/state/client_table.h"

#include <gtest/gtest.h>

#include <random>

#include "wire/limits.h"

namespace steward::state {
namespace {

using Verdict = ClientTable::Verdict;
using PlainPages = std::map<PageKey, Bytes>;

site::UpdateKey key(std::uint64_t session, std::uint64_t timestamp, const Bytes& client = "alice") {
  return {client, session, timestamp};
}

void update_pages(PlainPages& pages, const PageChanges& changes) {
  for (const auto& [page, content] : changes) {
    if (content) {
      pages[page] = *content;
    } else {
      pages.erase(page);
    }
  }
}

class AwaitedResults : public ::testing::Test {
 protected:
  static constexpr UnixMs kUntil = 60'000;

  // It writes as long as servers would let that process, and returns how often.
  int fill(const Bytes& owner) {
    int writes = 0;
    for (; table_.make_room("alice", owner, 0); ++writes) {
      ++session_;
      table_.record(key(session_, 1), session_, large_, owner, kUntil);
    }
    return writes;
  }
  bool is_kept(std::uint64_t session) const { return !table_.find("alice", session)->result_gone; }

  const Bytes large_ = Bytes(1 << 20, 'x');
  ClientTable table_;
  std::uint64_t session_ = 0;
};

TEST_F(AwaitedResults, PostponeWritesAndAreNeverEvictedAlsoAfterARestart) {
  EXPECT_EQ(fill("busy"), 17);
  for (int process = 0; process < 4; ++process) EXPECT_EQ(fill(std::to_string(process)), 2);
  PlainPages pages;
  update_pages(pages, table_.collect());
  ASSERT_TRUE(table_.load(pages, session_));
  EXPECT_EQ(fill("last"), 0);
  // A write without a window cannot be postponed, so its result is like one of an old log.
  for (std::uint64_t id = 100; id < 120; ++id) table_.record(key(id, 1), id, large_, "old", kUntil);
  EXPECT_FALSE(is_kept(100));
  for (std::uint64_t id = 1; id <= session_; ++id) EXPECT_TRUE(is_kept(id));
}

TEST_F(AwaitedResults, OnlyTheirOwnProcessAcknowledgesThem) {
  fill("busy");
  table_.acknowledge(key(99, 1), "other", 17);
  EXPECT_EQ(fill("busy"), 0);
  table_.acknowledge(key(9, 2), "busy", 2);
  EXPECT_FALSE(is_kept(2) || is_kept(9));
  EXPECT_TRUE(is_kept(3));
  EXPECT_EQ(fill("busy"), 3);
}

TEST_F(AwaitedResults, AreForgottenAfterTheirTimeOnlyIfRoomIsNeeded) {
  table_.record(key(++session_, 1), 1, large_, "cut off", 1);
  EXPECT_TRUE(table_.make_room("alice", "busy", kUntil));
  fill("busy");
  EXPECT_TRUE(is_kept(1));
  EXPECT_TRUE(table_.make_room("alice", "busy", kUntil));
  EXPECT_FALSE(is_kept(1));
  EXPECT_TRUE(is_kept(2));
}

TEST(ClientTable, LargeResultsCostNeitherSessionsNorSmallerResults) {
  ClientTable table;
  table.record(key(1, 1), 1, "small", "me");
  table.record(key(2, 1), 2, Bytes(10'000, 'm'), "me");
  for (std::uint64_t i = 3; i <= 22; ++i) table.record(key(i, 1), i, Bytes(500'000, 'x'), "me");
  PlainPages pages;
  update_pages(pages, table.collect());
  for (std::uint64_t i = 1; i <= 22; ++i) {
    EXPECT_EQ(table.judge(key(i, 2)), Verdict::kExecute);
    ASSERT_NE(table.find("alice", i), nullptr);
    EXPECT_EQ(table.find("alice", i)->result_gone, i >= 3 && i <= 6) << i;
  }
  table.record(key(23, 1), 23, Bytes(limits::kMaxResultBytes, 'y'), "me");
  update_pages(pages, table.collect());
  ASSERT_TRUE(table.load(pages, 23));
  for (std::uint64_t i = 1; i <= 23; ++i) EXPECT_EQ(table.find("alice", i)->result_gone, i > 2);
  EXPECT_TRUE(table.taken(key(1, 2), "another"));
  table.record(key(~0ULL, 1), 24, "", "me");
  EXPECT_EQ(table.next_session("alice"), 24U);
}

TEST(ClientTable, EachTimestampOfASessionOnceAndInOrder) {
  ClientTable table;
  EXPECT_EQ(table.judge(key(1, 2)), Verdict::kGap);
  EXPECT_EQ(table.judge(key(1, 0)), Verdict::kGap);
  EXPECT_EQ(table.judge(key(1, 1)), Verdict::kExecute);
  table.record(key(1, 1), 10, "first");
  EXPECT_EQ(table.judge(key(1, 1)), Verdict::kDuplicate);
  EXPECT_EQ(table.judge(key(1, 3)), Verdict::kGap);
  EXPECT_EQ(table.judge(key(1, 2)), Verdict::kExecute);
  table.record(key(1, 2), 11, "second");
  EXPECT_EQ(table.judge(key(1, 1)), Verdict::kDuplicate);
  EXPECT_EQ(table.find("alice", 1)->result, "second");
  EXPECT_EQ(table.find("alice", 1)->sequence, 11U);
}

TEST(ClientTable, SessionsAndClientsAreApart) {
  ClientTable table;
  table.record(key(1, 1), 1, "");
  EXPECT_EQ(table.judge(key(2, 1)), Verdict::kExecute);
  EXPECT_EQ(table.judge(key(1, 1, "bob")), Verdict::kExecute);
  EXPECT_EQ(table.find("bob", 1), nullptr);
  EXPECT_EQ(table.find("alice", 2), nullptr);
}

TEST(ClientTable, ResultsOfOneClientAreBoundedAlsoAfterARestart) {
  const Bytes third(limits::kMaxClientResultBytes / 3, 'x');
  ClientTable table;
  PlainPages pages;
  for (std::uint64_t session = 1; session <= 3; ++session) {
    table.record(key(session, 1), session, third);
  }
  update_pages(pages, table.collect());
  ASSERT_TRUE(table.load(pages, 9));
  EXPECT_EQ(table.sessions(), 3U);
  table.record(key(2, 2), 4, third);  // replaces its own
  EXPECT_EQ(table.sessions(), 3U);
  table.record(key(4, 1), 5, third);
  EXPECT_EQ(table.judge(key(1, 2)), Verdict::kExpired);
  EXPECT_EQ(table.next_session("alice"), 5U);
  EXPECT_EQ(table.executed_by(key(1, 1)), 1U);
  EXPECT_EQ(table.executed_by(key(1, 2)), 0U) << "never";
  EXPECT_EQ(table.executed_by(key(0, 1)), 9U) << "or before: the pages do not say";
  EXPECT_EQ(table.sessions(), 3U);
  table.record(key(2, 3), 6, Bytes(limits::kMaxClientResultBytes, 'y'));
  EXPECT_EQ(table.sessions(), 1U);
  EXPECT_EQ(table.find("alice", 2)->timestamp, 3U);
}

TEST(ClientTable, OneSessionTooManyExpiresTheOneUsedLongestAgoForGood) {
  ClientTable table;
  Sequence sequence = 0;
  for (std::uint64_t session = 1; session <= limits::kMaxSessionsPerClient; ++session) {
    table.record(key(session, 1), ++sequence, "");
  }
  table.record(key(1, 2), ++sequence, "");  // 2 is the oldest now
  table.record(key(1, 1, "bob"), ++sequence, "");
  table.record(key(5000, 1), ++sequence, "");
  EXPECT_EQ(table.sessions(), limits::kMaxSessionsPerClient + 1);
  EXPECT_EQ(table.find("alice", 2), nullptr);
  EXPECT_EQ(table.judge(key(2, 1)), Verdict::kExpired);  // its first update must not come again
  EXPECT_EQ(table.judge(key(2, 2)), Verdict::kExpired);
  EXPECT_EQ(table.judge(key(1, 3)), Verdict::kExecute);
  EXPECT_EQ(table.judge(key(3, 2)), Verdict::kExecute);
  EXPECT_EQ(table.judge(key(4999, 1)), Verdict::kExecute);
  EXPECT_EQ(table.judge(key(2, 1, "bob")), Verdict::kExecute);
}

TEST(ClientTable, IdsBelowAnExpiredOneCannotBeOpened) {
  ClientTable table;
  for (std::uint64_t session = 10; session < 10 + limits::kMaxSessionsPerClient; ++session) {
    table.record(key(session, 1), session, "");
  }
  EXPECT_EQ(table.judge(key(9, 1)), Verdict::kExecute);
  table.record(key(99'999, 1), 99'999, "");
  EXPECT_EQ(table.judge(key(9, 1)), Verdict::kExpired);
  EXPECT_EQ(table.judge(key(10, 1)), Verdict::kExpired);
}

TEST(ClientTable, PagesCarryAnyHistory) {
  for (std::uint32_t seed = 1; seed <= 5; ++seed) {
    std::mt19937 random(seed);
    ClientTable table;
    ClientTable other;
    PlainPages pages;
    PlainPages other_pages;
    Sequence sequence = 0;
    for (int step = 0; step < 12'000; ++step) {
      const Bytes client = random() % 3 == 0 ? "bob" : "alice-and-more";
      const std::uint64_t session = random() % 9000;
      const auto* known = table.find(client, session);
      const site::UpdateKey next =
          key(session, known == nullptr ? 1 : known->timestamp + 1, client);
      ASSERT_EQ(table.judge(next), other.judge(next));
      if (table.judge(next) == Verdict::kExecute) {
        ++sequence;
        table.record(next, sequence, Bytes(random() % 5, 'r'));
        other.record(next, sequence, table.find(client, session)->result);
      }
      if (step % 3000 != 2999) continue;
      update_pages(pages, table.collect());
      update_pages(other_pages, other.collect());
      ASSERT_EQ(pages, other_pages);
      ASSERT_TRUE(other.load(pages, 9));
      EXPECT_TRUE(other.collect().empty());
      EXPECT_EQ(other.sessions(), table.sessions());
    }
  }
}

TEST(ClientTable, LargeResultsOnOnePageAreStoredInPiecesOnceThatIsInForce) {
  const Bytes large(7 << 20, 'r');
  const auto largest = [](const PlainPages& pages) {
    std::size_t bytes = 0;
    for (const auto& [page, content] : pages) bytes = std::max(bytes, content.size());
    return bytes;
  };
  ClientTable table;
  PlainPages pages;
  for (const char* client : {"a", "b", "c"}) table.record(key(1, 1, client), 1, large, "owner");
  update_pages(pages, table.collect());
  EXPECT_GT(largest(pages), limits::kMaxFrameBytes);
  table.bound_pages();
  update_pages(pages, table.collect());
  EXPECT_EQ(largest(pages), ClientTable::Limits().page_bytes);

  ClientTable loaded;
  loaded.bound_pages();
  ASSERT_TRUE(loaded.load(pages, 1));
  EXPECT_EQ(loaded.find("c", 1)->result, large);
  for (const char* client : {"a", "b", "c"}) loaded.record(key(1, 2, client), 2, "", "owner");
  update_pages(pages, loaded.collect());
  EXPECT_EQ(pages.size(), 2U);
}

TEST(ClientTable, RefusesPagesThatMakeNoSense) {
  ClientTable table;
  table.record(key(1, 1), 1, "");
  PlainPages pages;
  update_pages(pages, table.collect());
  ASSERT_EQ(pages.size(), 2U);
  PlainPages moved = pages;
  auto session = moved.extract(std::prev(moved.end()));
  session.key() = session.key() % 1024 + 1;
  moved.insert(std::move(session));
  EXPECT_FALSE(table.load(moved, 9));
  EXPECT_FALSE(table.load({{5000, ""}}, 9));
  EXPECT_FALSE(table.load({{0, "\xff"}}, 9));
  EXPECT_TRUE(table.load(pages, 9));
}

TEST(ClientTable, WithoutItsResultsItHasThePagesOfATableThatNeverHadAny) {
  const ClientTable::Limits small{.sessions = 30};
  ClientTable full(small);
  ClientTable bare(small);
  full.bound_pages();
  bare.bound_pages();
  for (std::uint64_t i = 1; i <= 40; ++i) {
    full.record(key(i, 1), i, Bytes(500'000, 'x'), "me");
    bare.record(key(i, 1), i, "", "me");
  }
  ASSERT_TRUE(full.find("alice", 11)->result_gone);
  PlainPages dropped;
  update_pages(dropped, full.collect());
  full.drop_results();
  update_pages(dropped, full.collect());
  PlainPages expected;
  update_pages(expected, bare.collect());
  EXPECT_TRUE(dropped == expected);
}

}  // namespace
}  // namespace steward::state
