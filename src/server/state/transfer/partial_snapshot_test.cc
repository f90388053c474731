#include "server/state/transfer/partial_snapshot.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/split_mix.h"
#include "server/state/transfer/state_donor.h"
#include "storage/records/tree.h"

namespace steward::state {
namespace {

// A server that has one version of a state, and fetches another.
struct Fetcher {
  explicit Fetcher(char version) {
    PageSet set(forest);
    records::Tree tree(forest);
    for (PageKey key = 0; key < 600; ++key) {
      const char value = key % 2 == 0 ? version : '-';
      set.apply({{key, std::to_string(key) + value}}, 0);
      tree.put({mix(key), "key"}, Bytes(600, value));
    }
    const records::Pin pin = forest->pin(tree.write());
    set.apply({{kRecordsPages, pin->root.summary()}}, 0);
    own = set.pages();
  }

  PartialSnapshot::Part next(std::size_t most) const {
    return state.step() == PartialSnapshot::Step::kList ? PartialSnapshot::Part()
                                                        : state.first_free(1, most);
  }
  void take(const PartialSnapshot::Part& part, const wire::StateAnswer& answer) {
    PageMap fetched;
    ASSERT_TRUE(state.take(part, answer, own, fetched));
  }
  // Takes all that the peer has so far.
  void drain(Fetcher& peer) {
    while (!state.is_complete() && !::testing::Test::HasFailure()) {
      const PartialSnapshot::Part part = next(10'000);
      wire::StateAnswer answer;
      peer.state.give(state.request(part), 64 << 10, answer);
      if (answer.lacking()) return;
      take(part, answer);
    }
  }

  std::shared_ptr<records::Forest> forest = std::make_shared<records::Forest>();
  Pages own;
  PartialSnapshot state{forest};
};

// The peer's draft holds older records where it has not come yet, and must not give those.
TEST(PartialSnapshot, GivesAPeerExactlyWhatItHasTakenSoFar) {
  const Fetcher source('n');
  Fetcher first('o');
  Fetcher second('o');
  for (Fetcher* one : {&first, &second}) one->state.reset(pages_root(source.own).str());
  while (!first.state.is_complete() && !HasFailure()) {
    second.drain(first);
    ASSERT_EQ(second.state.bytes(), first.state.bytes());
    ASSERT_EQ(second.state.progress().missing, first.state.progress().missing);
    const PartialSnapshot::Part part = first.next(7);
    first.take(part, answer_request(first.state.request(part), source.own, 4 << 10));
  }
  second.drain(first);
  ASSERT_TRUE(second.state.is_complete());
  EXPECT_EQ(pages_root(second.state.finish()), pages_root(source.own));
}

// The second server is further ahead, so it asks below ranges that the first one still wants.
TEST(PartialSnapshot, LacksWhatLiesBelowARangeThatItWants) {
  const Fetcher source('n');
  Fetcher first('o');
  Fetcher second('o');
  for (Fetcher* one : {&first, &second}) {
    one->state.reset(pages_root(source.own).str());
    for (int beyond = one == &first ? 0 : 1; beyond >= 0;) {
      const PartialSnapshot::Part part = one->next(10'000);
      one->take(part, answer_request(one->state.request(part), source.own));
      if (one->state.step() == PartialSnapshot::Step::kRanges) --beyond;
    }
  }
  wire::StateAnswer answer;
  first.state.give(second.state.request(second.next(10'000)), 64 << 10, answer);
  EXPECT_TRUE(answer.lacking());
}

// Each such range costs a walk down the tree, for which an empty answer would not be charged.
TEST(PartialSnapshot, EndsAnAnswerAtARangeThatDoesNotExist) {
  const Fetcher source('n');
  Fetcher peer('o');
  peer.state.reset(pages_root(source.own).str());
  while (!peer.state.is_complete() && !HasFailure()) {
    const PartialSnapshot::Part part = peer.next(10'000);
    peer.take(part, answer_request(peer.state.request(part), source.own));
  }
  const auto lacks = [&peer](const std::vector<unsigned>& depths) {
    wire::StateRequest request;
    for (const unsigned depth : depths) {
      records::append_place(*request.mutable_ranges(), {0, {0, depth}});
      append_u8(*request.mutable_ranges(), 0);
    }
    wire::StateAnswer answer;
    peer.state.give(request, 64 << 10, answer);
    return answer.lacking();
  };
  EXPECT_FALSE(lacks({0, 20}));
  EXPECT_TRUE(lacks({20, 0}));
}

}  // namespace
}  // namespace steward::state
