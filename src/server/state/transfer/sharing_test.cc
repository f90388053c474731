// The servers of one site fetch a snapshot from two other sites, over links with queues.
#include "server/state/transfer/sharing.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/split_mix.h"
#include "server/state/transfer/state_donor.h"
#include "server/state/transfer/state_fetch.h"
#include "storage/records/tree.h"

namespace steward::state {
namespace {

constexpr Sequence kSharedSequence = 128;
constexpr Quorums kSiteOfFour{4, 1, true};
constexpr std::uint64_t kTenMegabits = 1'250'000;

struct Contents {
  std::uint64_t records = 0;
  std::size_t record_bytes = 0;
  PageKey pages = 0;
  std::size_t page_bytes = 0;
  std::uint64_t changed = 0;  // So many of the records have another value.
};
constexpr Contents kLargeRecords{256, 32 << 10};
constexpr Contents kSmallRecords{2000, 1000};

Pages pages_with(const Contents& contents, const std::shared_ptr<records::Forest>& forest) {
  PageSet set(forest);
  for (PageKey key = 0; key < contents.pages; ++key) {
    set.apply({{key, Bytes(contents.page_bytes, 'p')}}, 0);
  }
  records::Tree tree(forest);
  for (std::uint64_t i = 0; i < contents.records; ++i) {
    tree.put({mix(i), "key"}, Bytes(contents.record_bytes, i < contents.changed ? 'n' : 'o'));
  }
  const records::Pin pin = forest->pin(tree.write());
  if (contents.records > 0) set.apply({{kRecordsPages, pin->root.summary()}}, 0);
  return set.pages();
}

// Servers 0 to 3 fetch, and 4 to 7 and 8 to 11 have the snapshot.
class FetchingTogether : public ::testing::Test {
 protected:
  struct Member {
    std::shared_ptr<records::Forest> forest = std::make_shared<records::Forest>();
    Pages own;
    std::optional<StateFetch> fetch;
    std::optional<StateDonor> donor;
    bool is_done = false;
  };
  struct WideLink {
    double load = 0;  // the part of its rate that other traffic takes
    Duration free_at{0};
    Duration longest_queue{0};
    std::uint64_t bytes = 0;
  };

  void prepare(const Contents& target, const Contents& own = {}) {
    target_ = pages_with(target, source_forest_);
    for (ServerIndex i = 0; i < 12; ++i) {
      Member& member = members_.at(i);
      if (i >= 4) {
        member.donor.emplace(1, 12'000'000, 0, std::vector{kSiteOfFour});
        member.donor->keep(kSharedSequence, target_);
        continue;
      }
      member.own = pages_with(own, member.forest);
      member.fetch.emplace(i, 4, 1, 1000, std::vector{kSiteOfFour, kSiteOfFour}, member.forest,
                           FarOptions{is_rate_known_ ? rate_ : 0, true, true});
      member.donor.emplace(1, 12'000'000, 4);
      member.donor->share([&member](Sequence sequence) { return member.fetch->shared(sequence); });
    }
  }

  // Returns the seconds until all of these servers have the snapshot. The others only answer.
  double run(const std::set<ServerIndex>& awaited = {0, 1, 2, 3}) {
    wire::StableCheckpoint certificate;
    certificate.set_sequence(kSharedSequence);
    certificate.set_digest(pages_root(target_).str());
    for (ServerIndex i = 0; i < 4; ++i) {
      if (idle_.contains(i)) continue;
      step(i, [&](StateFetch& fetch, auto& actions) { fetch.begin(certificate, 4 + i, actions); });
      every(StateFetch::kTick + i * 1ms, [this, i] {
        step(i, [](StateFetch& fetch, auto& actions) { fetch.on_tick(actions); });
      });
    }
    every(StateDonor::kTick, [this] { tick_donors_and_load(); });
    const auto is_done = [this](ServerIndex i) { return members_.at(i).is_done; };
    while (!std::ranges::all_of(awaited, is_done) && now_ < 200s) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    EXPECT_LT(now_, 200s);
    return to_ms(now_) / 1000;
  }

  double crossed() const { return static_cast<double>(links_[0].bytes + links_[1].bytes); }
  double copies_of(const Contents& contents) const {
    return crossed() / static_cast<double>(contents.records * contents.record_bytes +
                                           contents.pages * contents.page_bytes);
  }
  double seconds_on_both_links() const { return crossed() / 2 / static_cast<double>(rate_); }

  std::shared_ptr<records::Forest> source_forest_ = std::make_shared<records::Forest>();
  Pages target_;
  std::array<Member, 12> members_;
  std::array<WideLink, 2> links_;
  std::uint64_t rate_ = kTenMegabits;
  bool is_rate_known_ = true;
  std::set<ServerIndex> idle_;  // They do not fetch.
  // It may change an answer, and returns a delay, or nullopt to drop it.
  std::function<std::optional<Duration>(ServerIndex, wire::StateAnswer&)> fault_ =
      [](ServerIndex, wire::StateAnswer&) { return Duration(0); };
  std::size_t lies_ = 0;
  std::uint64_t shown_speed_ = 0;  // the last one

 private:
  void every(Duration period, const std::function<void()>& work) {
    events_.emplace(now_ + period, [=, this] {
      work();
      every(period, work);
    });
  }

  void tick_donors_and_load() {
    for (WideLink& link : links_) {
      link.free_at = std::max(link.free_at, now_) +
                     std::chrono::duration_cast<Duration>(link.load * StateDonor::kTick);
    }
    for (ServerIndex i = 0; i < 12; ++i) {
      StateDonor::Answers answers;
      members_.at(i).donor->on_tick(answers);
      deliver(i, std::move(answers));
    }
  }

  void step(ServerIndex i, const std::function<void(StateFetch&, StateFetch::Actions&)>& event) {
    Member& member = members_.at(i);
    StateFetch::Actions actions;
    member.fetch->set_time(now_);
    event(*member.fetch, actions);
    EXPECT_EQ(actions.gone, 0U);
    lies_ +=
        static_cast<std::size_t>(std::ranges::count(actions.rejections, &counters::kSourceLies));
    for (const auto& entry : actions.requests) {
      events_.emplace(now_ + (entry.first < 4 ? 1ms : 50ms), [this, i, entry] {
        StateDonor::Answers answers;
        members_.at(entry.first).donor->on_request(i, entry.second, answers);
        deliver(entry.first, std::move(answers));
      });
    }
    if (member.fetch->active()) shown_speed_ = member.fetch->progress().bytes_per_s;
    if (auto snapshot = member.fetch->take_complete()) {
      EXPECT_EQ(pages_root(snapshot->pages), pages_root(target_));
      member.donor->keep(kSharedSequence, std::move(snapshot->pages));
      member.is_done = true;
    }
  }

  void deliver(ServerIndex from, StateDonor::Answers answers) {
    for (auto& entry : answers) {
      const std::optional<Duration> delay = fault_(from, entry.second);
      if (!delay) continue;
      Duration arrival = now_ + 1ms;
      if (from >= 4) {
        WideLink& link = links_.at(from / 4 - 1);
        const std::uint64_t bytes = entry.second.ByteSizeLong();
        link.bytes += bytes;
        link.free_at = std::max(link.free_at, now_) + Duration(bytes * 1'000'000 / rate_);
        link.longest_queue = std::max(link.longest_queue, link.free_at - now_);
        arrival = link.free_at + 50ms;
      }
      events_.emplace(arrival + *delay, [this, from, entry] {
        step(entry.first, [&](StateFetch& fetch, auto& actions) {
          fetch.on_answer(from, entry.second, members_.at(entry.first).own, actions);
        });
      });
    }
  }

  Duration now_{0};
  std::multimap<Duration, std::function<void()>> events_;
};

TEST(Sharing, SpreadsTheUnitsOfEachOwnerEvenlyOverTheOthers) {
  const Sharing sharing(0, 4);
  std::map<std::pair<ServerIndex, ServerIndex>, int> units;  // by first and second
  for (std::uint64_t unit = 0; unit < 12'000; ++unit) {
    std::map<std::uint32_t, ServerIndex> by_rank;
    for (ServerIndex server = 0; server < 4; ++server) {
      by_rank[sharing.rank_of(server, unit)] = server;
    }
    ASSERT_EQ(by_rank.size(), 4U);
    ++units[{by_rank.at(0), by_rank.at(1)}];
  }
  ASSERT_EQ(units.size(), 12U);
  for (const auto& [pair, count] : units) EXPECT_NEAR(count, 1000, 150);
}

TEST_F(FetchingTogether, RecordsCrossOnceAndFillTheLinksWithAShortQueue) {
  prepare(kLargeRecords);
  const double seconds = run();
  EXPECT_LT(copies_of(kLargeRecords), 1.1);
  EXPECT_LT(seconds, seconds_on_both_links() * 4 / 3 + 1);
  EXPECT_LT(links_[0].longest_queue, 700ms);
  EXPECT_EQ(lies_, 0U);
  EXPECT_NEAR(static_cast<double>(shown_speed_), 2.0 * kTenMegabits, 0.5 * kTenMegabits);
}

TEST_F(FetchingTogether, PagesCrossOnce) {
  const Contents pages{0, 0, 2000, 4 << 10};
  prepare(pages);
  const double seconds = run();
  EXPECT_LT(copies_of(pages), 1.1);
  EXPECT_LT(seconds, seconds_on_both_links() * 4 / 3 + 1.5);
}

TEST_F(FetchingTogether, ChangedRecordsCrossOnce) {
  prepare({8000, 1000, 0, 0, 3000}, {8000, 1000});
  run();
  EXPECT_LT(crossed(), 1.3 * static_cast<double>(members_[0].fetch->progress().bytes));
  EXPECT_LT(copies_of({3000, 1000}), 1.6);  // The branches above a record differ too.
}

TEST_F(FetchingTogether, AFewHugeRecordsCrossOnce) {
  const Contents huge{24, 1 << 20};
  prepare(huge);
  run();
  EXPECT_LT(copies_of(huge), 1.3);
}

TEST_F(FetchingTogether, ASmallDifferenceWaitsForNoPeer) {
  prepare({2000, 100, 0, 0, 3}, {2000, 100});
  fault_ = [](ServerIndex from, wire::StateAnswer& answer) {
    if (from < 4) answer.set_lacking(true);
    return Duration(0);
  };
  EXPECT_LT(run(), 0.8);
}

TEST_F(FetchingTogether, TheOthersTakeOverFromACrashedServer) {
  prepare(kLargeRecords);
  idle_ = {3};
  fault_ = [](ServerIndex from, auto&) {
    return from == 3 ? std::nullopt : std::optional(Duration(0));
  };
  EXPECT_LT(run({0, 1, 2}), 9);
  EXPECT_LT(copies_of(kLargeRecords), 1.2);
}

TEST_F(FetchingTogether, TheOthersTakeOverFromALiar) {
  prepare(kLargeRecords);
  fault_ = [](ServerIndex from, wire::StateAnswer& answer) {
    if (from == 3 && !answer.ranges().empty()) answer.mutable_ranges()->at(20) ^= 1;
    return Duration(0);
  };
  EXPECT_LT(run({0, 1, 2}), 10);
  EXPECT_EQ(lies_, 3U);
  EXPECT_LT(copies_of(kLargeRecords), 1.35);  // The liar has fetched a quarter for itself.
}

// It has the snapshot, and gives one page just before each request would be late.
TEST_F(FetchingTogether, TheOthersTakeOverFromAServerThatTrickles) {
  const Contents pages{0, 0, 2000, 4 << 10};
  prepare(pages);
  idle_ = {3};
  members_[3].donor->keep(kSharedSequence, target_);
  fault_ = [](ServerIndex from, wire::StateAnswer& answer) {
    while (from == 3 && answer.pages_size() > 1) answer.mutable_pages()->RemoveLast();
    return Duration(from == 3 ? 200ms : 0ms);
  };
  EXPECT_LT(run({0, 1, 2}), 11);
  EXPECT_LT(copies_of(pages), 1.2);
}

// Its peers wish for the snapshot, but say that they lack every piece.
TEST_F(FetchingTogether, AServerThatGetsNoHelpWaitsOnlyOnce) {
  prepare(kLargeRecords);
  idle_ = {1, 2, 3};
  for (ServerIndex far = 4; far < 12; ++far) {
    members_.at(far).donor.emplace(1, 12'000'000);
    members_.at(far).donor->keep(kSharedSequence, target_);
  }
  const double seconds = run({0});
  EXPECT_LT(seconds, seconds_on_both_links() * 4 / 3 + 3);
}

TEST_F(FetchingTogether, ASilentSiteDelaysNoPart) {
  prepare(kLargeRecords);
  fault_ = [](ServerIndex from, auto&) {
    return from >= 8 ? std::nullopt : std::optional(Duration(0));
  };
  const double seconds = run();
  EXPECT_LT(seconds, 2 * seconds_on_both_links() * 4 / 3 + 1);
  EXPECT_LT(copies_of(kLargeRecords), 1.15);
}

// The first site gives the list of groups. It keeps each part for a second, and then lacks it.
TEST_F(FetchingTogether, ASiteThatKeepsRefusingPartsLosesThemToAnother) {
  prepare(kSmallRecords);
  fault_ = [](ServerIndex from, wire::StateAnswer& answer) {
    if (from / 4 != 1 || !answer.list().empty()) return Duration(0);
    answer.set_lacking(true);
    return Duration(1s);
  };
  EXPECT_LT(run(), 15);
}

TEST_F(FetchingTogether, ASiteThatGivesOnlyTheListLosesItsPartsToAnother) {
  prepare(kSmallRecords);
  fault_ = [](ServerIndex from, wire::StateAnswer& answer) {
    return from / 4 == 1 && answer.list().empty() ? std::nullopt : std::optional(Duration(0));
  };
  EXPECT_LT(run(), 30);
}

// The second site is the fastest for as long as it gives anything.
TEST_F(FetchingTogether, ASiteThatWasFastGainsNothingByRefusingParts) {
  prepare(kSmallRecords);
  links_[0].load = 0.5;
  fault_ = [this](ServerIndex from, wire::StateAnswer& answer) {
    if (from < 8 || !answer.list().empty() || links_[1].bytes < 400'000) return Duration(0);
    answer.set_lacking(true);
    return Duration(1s);
  };
  EXPECT_LT(run(), 15);
}

TEST_F(FetchingTogether, AFullLinkIsAvoidedWhileAnotherIsIdle) {
  prepare({512, 32 << 10});
  links_[0].load = 0.95;
  run();
  EXPECT_LT(links_[0].bytes, links_[1].bytes / 6);
}

TEST_F(FetchingTogether, ASlowLinkCausesNoCopiesAlthoughItsRateIsUnknown) {
  rate_ = kTenMegabits / 10;
  is_rate_known_ = false;
  prepare(kLargeRecords);
  const double seconds = run();
  EXPECT_LT(copies_of(kLargeRecords), 1.2);
  EXPECT_LT(seconds, seconds_on_both_links() * 4 / 3);
}

// Each server passes its quarter on to three peers, at the transfer rate of 12 MB/s.
TEST_F(FetchingTogether, OnFastLinksTheTransferRateIsTheLimit) {
  rate_ = 100 * kTenMegabits;
  is_rate_known_ = false;
  const Contents much{2048, 32 << 10};
  prepare(much);
  EXPECT_LT(run(), 67.1 / 16 * 4 / 3 + 1);
  EXPECT_LT(copies_of(much), 1.3);
}

}  // namespace
}  // namespace steward::state
