#include "protocol/steward/context.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

namespace steward::hierarchy {
namespace {

Quorums site_of(std::uint32_t faults) { return {3 * faults + 1, faults, true}; }

// Faulty are those of one site that have the most counterparts, and as many of the rest as may be.
TEST(Counterparts, OfTwoSitesSomeAreCorrectAtBothEndsHoweverTheirSizesDiffer) {
  for (std::uint32_t few = 1; few <= 4; ++few) {
    for (std::uint32_t many = few; many <= 10; ++many) {
      std::vector<std::size_t> in_larger;
      for (ServerIndex self = 0; self < site_of(few).peers; ++self) {
        Options options;
        options.self = {0, self};
        options.sites = {site_of(few), site_of(many)};
        const std::vector<ServerId> there = Context(options).counterparts(1);
        in_larger.push_back(there.size());
        for (const ServerId one : there) {
          options.self = one;
          EXPECT_EQ(Context(options).counterparts(0).size(), 1U);
          EXPECT_TRUE(Context(options).is_counterpart_of({0, self}));
        }
      }
      std::sort(in_larger.begin(), in_larger.end());
      EXPECT_GT(std::accumulate(in_larger.begin(), in_larger.end() - few, std::size_t{0}), many)
          << few << " and " << many;
    }
  }
}

TEST(Context, AReportOrAShareSyncsTheLazyRecordsButAVoteInTheSiteDoesNot) {
  Options options;
  options.sites = {site_of(1)};
  Context context(options);
  const auto syncs = [&context](const auto& say) {
    Actions actions;
    context.out = &actions;
    say();
    return actions.sync;
  };
  proto::ServerMessage prepare;
  prepare.mutable_prepare();
  EXPECT_FALSE(syncs([&] { context.vote_in_site(prepare); }));
  EXPECT_TRUE(syncs([&] { context.promise_site({}); }));
  EXPECT_TRUE(syncs([&] { context.sign(1, {}, nullptr, false); }));
}

}  // namespace
}  // namespace steward::hierarchy
