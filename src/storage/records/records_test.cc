#include "steward/records.h"

#include <gtest/gtest.h>

#include <deque>

#include "common/split_mix.h"
#include "storage/records/testing/holder.h"

namespace steward::records {
namespace {

using Model = std::map<std::pair<std::uint64_t, Bytes>, Bytes>;

RecordKey key_of(const Model::key_type& key) { return {key.first, key.second}; }

void expect_equal(Tree tree, const Model& model) {
  Tree fresh(std::make_shared<Forest>());
  for (const auto& [key, value] : model) fresh.put(key_of(key), value);
  EXPECT_EQ(to_hex(tree.write().summary()), to_hex(fresh.write().summary()));
  auto next = model.begin();
  tree.scan(0, [&](RecordKey key) {
    const bool same =
        next != model.end() && key == key_of(next->first) && tree.get(key) == next->second;
    EXPECT_TRUE(same);
    if (same) ++next;
    return same;
  });
  EXPECT_TRUE(next == model.end());
}

class AnyHistory : public testing::TestWithParam<std::uint64_t> {
 protected:
  struct Side : Holder {
    Model now;
    Model durable;
    std::deque<std::pair<Tree, Model>> copies;
  };

  std::uint64_t below(std::uint64_t end) { return split_mix(random_) % end; }

  // Some share a position, or nearly all of it; sizes lie around each boundary.
  void change(Side& side, std::uint64_t erased_of_ten) {
    const std::uint64_t n = below(GetParam() % 2 == 0 ? 20 : 400);
    const std::uint64_t position = n < 4 ? ~0ULL : n < 10 ? n / 2 : mix(n);
    const Model::key_type key{position, std::to_string(n)};
    const std::size_t sizes[] = {0, 0, 30, 200, 200, 497, kMaxInlineBytes - 2, kChunkBytes - 2};
    const Bytes value(sizes[below(std::size(sizes))] + below(5), static_cast<char>(below(256)));
    if (below(10) < erased_of_ten) {
      EXPECT_EQ(side.tree.erase(key_of(key)), side.now.erase(key) == 1);
    } else if (below(3) == 0) {
      side.tree.append(key_of(key), value);
      EXPECT_EQ(side.tree.length(key_of(key)), (side.now[key] += value).size());
    } else {
      side.tree.put(key_of(key), side.now[key] = value);
    }
    side.forest->compact();
  }

  void step(Side& side, Side& other) {
    const std::uint64_t erased = below(11);
    for (std::uint64_t i = below(300); i > 0; --i) change(side, erased);
    const std::uint64_t choice = below(8);
    if (choice == 0) {
      side.copies.clear();
      ASSERT_TRUE(side.restart().ok());
      side.now = side.durable;
    } else if (choice == 1) {
      side.copies.emplace_back(side.tree, side.now);
    } else if (choice <= 3 && !other.durable.empty()) {
      side.fetch(other.stored, choice == 2 ? 1 + below(5) : ~0ULL);
      if (side.forest->drafts().empty()) side.now = side.durable = other.durable;
    } else {
      side.checkpoint();
      side.durable = side.now;
    }
    if (side.copies.empty() || below(4) > 0) return;
    expect_equal(side.copies.front().first, side.copies.front().second);
    side.copies.pop_front();
  }

  std::uint64_t random_ = GetParam();
};

TEST_P(AnyHistory, OfChangesCrashesAndTransfersGivesTheDigestOfAFreshState) {
  Side sides[2];
  for (int round = 0; round < 150 && !HasFailure(); ++round) {
    const std::uint64_t one = below(2);
    step(sides[one], sides[1 - one]);
    if (below(2) == 0) expect_equal(sides[one].tree, sides[one].now);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, AnyHistory, testing::Range<std::uint64_t>(1, 13));

TEST(Records, ACopyGoesItsOwnWay) {
  Records one = Records::in_memory();
  one.put(RecordKey::of("a"), "1");
  Records other = one;
  other.append(RecordKey::of("a"), "2");
  EXPECT_EQ(one.get(RecordKey::of("a")), "1");
  EXPECT_NE(one.digest(), other.digest());
  one.clear();
  EXPECT_EQ(other.get(RecordKey::of("a")), "12");
  EXPECT_EQ(other.bytes(), 3U);
}

// Another digest takes other rules (common/features.h).
TEST(Records, HaveTheDigestOfRules4) {
  Records records = Records::in_memory();
  for (std::size_t i = 0; i < 1500; ++i)
    records.put(RecordKey::of(std::to_string(i)), Bytes(i < 1490 ? i : 10 * i, 'x'));
  EXPECT_EQ(to_hex(records.digest()),
            "37040909935a3dbbcaaaed3c69bf8ccb06707c91ddd3ad99b765577fdec1a6bc");
}

TEST(Records, AChangeWritesWhatItNeeds) {
  Holder holder;
  holder.tree.put(spread(~0ULL), Bytes(500'000, 'x'));
  holder.fill(20'000);
  const auto written = [&holder, before = holder.forest->figures().written] {
    holder.checkpoint();
    return holder.forest->figures().written - before;
  };
  holder.tree.put(spread(7), Bytes(200, 'w'));
  EXPECT_LT(written(), 2500U);
  holder.tree.append(spread(~0ULL), "more");
  EXPECT_LT(written(), 16'000U);
  const Bytes changed = Bytes(250'000, 'x') + "y" + Bytes(249'999, 'x');
  holder.tree.put(spread(~0ULL), changed);
  EXPECT_LT(written(), 32'000U);
  EXPECT_EQ(holder.tree.get(spread(~0ULL)), changed);
}

TEST(Records, APartOfAValueIsCutShortWhereTheValueEnds) {
  Records records = Records::in_memory();
  EXPECT_EQ(records.get(spread(1), 0, 1), std::nullopt);
  for (const std::size_t length : {0UZ, 5UZ, kMaxInlineBytes + 1, 3 * kChunkBytes, 30'000UZ}) {
    Bytes value;
    for (std::size_t i = 0; i < length; ++i) value += static_cast<char>(i % 251);
    records.put(spread(1), value);
    for (const std::size_t offset : {0UZ, 3UZ, kChunkBytes - 1, kChunkBytes, length, Bytes::npos}) {
      for (const std::size_t count : {0UZ, 1UZ, 2UZ, 2 * kChunkBytes, Bytes::npos}) {
        EXPECT_EQ(records.get(spread(1), offset, count),
                  value.substr(std::min(offset, length), count));
      }
    }
  }
}

// Each write of a large collection changes its head, and one of many leaves.
TEST(Records, ThoseThatChangeOftenWaitForTheCheckpointWithinABudget) {
  Holder holder;
  holder.fill(50'000);
  std::uint64_t next = 0;
  const auto writes_before_a_spill = [&holder, &next](bool changes_head) {
    holder.checkpoint();
    const std::uint64_t written = holder.forest->figures().written;
    const std::uint64_t first = next;
    while (holder.forest->figures().written == written && next - first < 30'000) {
      if (changes_head) holder.tree.put(spread(~0ULL), std::to_string(next));
      holder.tree.put(spread(next), Bytes(200, 'w'));
      holder.tree.set_tag(spread(next++), 1);
    }
    return next - first;
  };
  EXPECT_LT(writes_before_a_spill(false), 100U);
  const std::uint64_t writes = writes_before_a_spill(true);
  EXPECT_GT(writes, 2000U);
  EXPECT_LT(writes, 20'000U);
}

TEST(Records, DiskAndMemoryStayBoundedAcrossRestartsAndBesideATreeThatRests) {
  Holder holder;
  holder.fill(2000);
  std::optional<Tree> resting;
  Pin of_resting;
  for (std::uint64_t round = 0; round < 600; ++round) {
    for (std::uint64_t i = 0; i < 20; ++i)
      holder.tree.put(spread(i), Bytes(200, 'w') + std::to_string(round));
    holder.forest->compact();
    if (round == 300) resting = holder.tree;
    if (resting) of_resting = holder.forest->pin(resting->write());
    holder.checkpoint();
    ASSERT_TRUE(resting || round % 10 > 0 || holder.restart().ok());
    ASSERT_LT(holder.forest->figures().on_tape, (resting ? 8 : 4) * holder.tree.stored_bytes())
        << round;
    ASSERT_LE(holder.forest->figures().cached, holder.cache_bytes + 4096);
  }
}

TEST(Records, ASnapshotOutlastsCompaction) {
  Holder donor;
  donor.fill(2000);
  const Pin old = donor.stored;
  donor.tree.become({});
  donor.fill(1000);
  Holder().fetch(old);
}

TEST(Records, OnlyRangesThatDifferAreFetchedAlsoAfterARestart) {
  Holder donor;
  Holder taker;
  donor.fill(10'000);
  const std::size_t first = taker.fetch(donor.stored, 200);
  ASSERT_TRUE(taker.restart().ok());
  const std::size_t all = Holder().fetch(donor.stored);
  EXPECT_LT(first + taker.fetch(donor.stored), all * 11 / 10);
  donor.tree.put(spread(5), "other");
  donor.tree.erase(spread(6));
  EXPECT_LT(taker.fetch(donor.checkpoint()), all / 50);
}

TEST(Records, NoChangedBitOfAnAnswerGetsIn) {
  Holder donor;
  donor.tree.put(spread(99), Bytes(1100, 'x'));
  donor.fill(6);
  const auto give = [&](BytesView request) {
    return give_ranges(
        request, [&](auto) { return donor.stored; }, 1 << 20);
  };
  for (std::size_t at = 0;; ++at) {
    RangeFetch ranges(std::make_shared<Forest>());
    ranges.want(0, donor.stored->root.summary(), nullptr);
    const auto asked = ranges.draw(1);
    Bytes request = ranges.request(asked);
    const Bytes truth = give(request);
    if (at == truth.size()) break;
    Bytes lie = truth;
    lie[at] ^= static_cast<char>(1 << at % 8);
    (void)ranges.take(lie, asked);
    ASSERT_FALSE(ranges.complete()) << at;
    ASSERT_TRUE(ranges.take(truth, asked) && ranges.complete()) << at;
    ASSERT_EQ(ranges.pin(0)->root.summary(), donor.stored->root.summary()) << at;
    request[at % request.size()] = static_cast<char>(at);
    ASSERT_LE(give(request).size(), truth.size());
  }
}

TEST(Records, ATagStaysWithItsRecordAndTheDigestFollowsFromContentsAlone) {
  Records tagged = Records::in_memory();
  Records plain = Records::in_memory();
  const auto fill = [](Records& records) {
    for (std::uint64_t i = 0; i < 300; ++i) records.put(spread(i), Bytes(i * 7, 'v'));
  };
  fill(tagged);
  fill(plain);
  for (std::uint64_t i = 0; i < 300; ++i) ASSERT_TRUE(tagged.set_tag(spread(i), mix(i) >> i % 64));
  EXPECT_FALSE(tagged.set_tag(spread(300), 1));
  EXPECT_NE(tagged.digest(), plain.digest());
  EXPECT_EQ(tagged.bytes(), plain.bytes());
  fill(tagged);
  for (std::uint64_t i = 0; i < 300; ++i) {
    for (Records* records : {&tagged, &plain}) records->append(spread(i), "more");
    ASSERT_EQ(tagged.tag(spread(i)), mix(i) >> i % 64);
    ASSERT_EQ(tagged.get(spread(i)), plain.get(spread(i)));
    tagged.set_tag(spread(i), 0);
  }
  EXPECT_EQ(tagged.digest(), plain.digest());
}

}  // namespace
}  // namespace steward::records
