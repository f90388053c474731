#include "server/ordering/steward/proposal_brake.h"

#include <cstddef>
#include <cstdint>

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

constexpr std::uint64_t kBrakedLinkBytesPerS = 1'000'000;

ClusterConfig with_stated_links() {
  ClusterConfig config = three_sites(WideProtocol::kSteward);
  config.topology.wide.rate_bits_per_s = 8 * kBrakedLinkBytesPerS;
  return config;
}

// The server represents the leader site, and site 1 accepts each batch at once.
class ProposalBrakeTest : public PartTest {
 protected:
  enum class Other { kAccepts, kLags, kIsSilent };

  ProposalBrakeTest() : PartTest({0, 0}, with_stated_links()) {}

  // Offers as much as a link carries for ten seconds, and returns the percentage that is proposed.
  Sequence offer(ProposalBrake& brake, Other site_2) {
    const Sequence before = executed_;
    for (int i = 0; i < 1000; ++i) {
      box_.set_time(box_.now() + 10ms);
      if (site_2 != Other::kIsSilent) brake.on_heard(2);
      if (!brake.allows_proposal(executed_)) continue;
      brake.on_proposed(kBrakedLinkBytesPerS / 100 - 384);  // without the Proposal's own bytes
      brake.on_heard(1);
      brake.on_accept(1, ++executed_);
      if (site_2 == Other::kAccepts) brake.on_accept(2, executed_);
    }
    return (executed_ - before) / 10;
  }

  Sequence executed_ = 0;
  ClusterConfig config_ = with_stated_links();
};

TEST_F(ProposalBrakeTest, TakesAnEighthOnlyWhileASiteLags) {
  ProposalBrake brake(config_, 0, box_);
  EXPECT_EQ(offer(brake, Other::kAccepts), 100U);
  offer(brake, Other::kLags);
  EXPECT_EQ(offer(brake, Other::kLags), 87U);
  offer(brake, Other::kAccepts);
  EXPECT_EQ(offer(brake, Other::kAccepts), 100U);
}

TEST_F(ProposalBrakeTest, DoesNotWaitForASiteThatIsLost) {
  ProposalBrake brake(config_, 0, box_);
  EXPECT_EQ(offer(brake, Other::kIsSilent), 100U);
}

TEST_F(ProposalBrakeTest, DoesNotFollowALinkThatIsTooSlowAnyway) {
  config_.topology.overrides.push_back({0, 2, {.rate_bits_per_s = kBrakedLinkBytesPerS}});
  ProposalBrake brake(config_, 0, box_);
  EXPECT_EQ(offer(brake, Other::kLags), 100U);
}

TEST_F(ProposalBrakeTest, NeedsTheRateOfTheLinks) {
  config_.topology.wide.rate_bits_per_s = 0;
  ProposalBrake brake(config_, 0, box_);
  EXPECT_EQ(offer(brake, Other::kLags), 100U);
}

}  // namespace
}  // namespace steward::ordering
