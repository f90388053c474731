#include "server/ordering/steward/opening_batch.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>

namespace steward::ordering {
namespace {

TEST(OpeningBatch, BeginsOnlyEpochsOfTheVersions8And9WhoseFileAsksForIt) {
  const auto has_it = [](std::uint32_t version, bool is_asked_for, std::uint32_t sites) {
    EpochConfig epoch;
    auto keys = std::make_shared<crypto::KeyDirectory>();
    keys->rules = version;
    epoch.keys = keys;
    epoch.cluster.has_opening_batch = is_asked_for;
    epoch.cluster.sites.resize(sites);
    return has_opening_batch(epoch);
  };
  EXPECT_FALSE(has_it(7, true, 3));
  EXPECT_TRUE(has_it(8, true, 3));
  EXPECT_TRUE(has_it(9, true, 3));
  EXPECT_FALSE(has_it(10, true, 3));
  EXPECT_FALSE(has_it(9, false, 3));
  EXPECT_FALSE(has_it(9, true, 1));
}

}  // namespace
}  // namespace steward::ordering
