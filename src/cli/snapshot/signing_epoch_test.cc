// What the verifier's own chain says about the servers that have signed a snapshot.
#include <gtest/gtest.h>

#include "cli/snapshot/certificate.h"
#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::cli {
namespace {

class SigningEpoch : public testing::Test {
 protected:
  static constexpr Sequence kEnd = epochs::ChangingCluster::kEpochLength;

  epochs::ChangingCluster cluster_;
  const epochs::Chain first_ = cluster_.chain();
};

TEST_F(SigningEpoch, ServersCertifyOnlyPositionsOfTheirOwnEpoch) {
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 0})));
  EXPECT_FALSE(why_outside_epoch(cluster_.chain(), first_, kEnd));
  EXPECT_TRUE(why_outside_epoch(cluster_.chain(), first_, kEnd + 1));
  EXPECT_FALSE(why_outside_epoch(first_, cluster_.chain(), kEnd));
  EXPECT_TRUE(why_outside_epoch(first_, cluster_.chain(), kEnd - 1));
}

TEST_F(SigningEpoch, AChainThatContradictsTheVerifiersIsRefused) {
  const wire::SignedChange change = cluster_.sign(cluster_.with_replaced({0, 1}));
  epochs::Chain forged = first_;
  ASSERT_TRUE(forged.append(cluster_.link(change, cluster_.members_around(change))));
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 0})));
  EXPECT_TRUE(why_outside_epoch(cluster_.chain(), forged, kEnd + 1));
}

TEST_F(SigningEpoch, RemovedSignersDoNotCountAsMembers) {
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 0})));
  SnapshotCertificate certificate;
  certificate.signatures[{0, 0}] = certificate.signatures[{0, 1}] = "signature";
  EXPECT_FALSE(rests_on_members(cluster_.now(), first_.current(), certificate));
  certificate.signatures[{0, 2}] = "signature";
  EXPECT_TRUE(rests_on_members(cluster_.now(), first_.current(), certificate));
}

TEST_F(SigningEpoch, SignersMustBeEnoughForTheFaultsThatAreToleratedNow) {
  epochs::Draft draft(cluster_.now());
  for (int i = 0; i < 3; ++i) draft.add_server(0, cluster_.new_key(), cluster_.new_address());
  draft.config().sites[0].faults = 2;
  ASSERT_TRUE(cluster_.bring_into_force(draft.finish(epochs::ChangingCluster::site_key).value()));
  SnapshotCertificate certificate;
  certificate.signatures[{0, 0}] = certificate.signatures[{0, 1}] = "signature";
  ASSERT_TRUE(has_enough_signers(first_.current().config, certificate));
  EXPECT_FALSE(rests_on_members(cluster_.now(), first_.current(), certificate));
  certificate.signatures[{0, 2}] = "signature";
  EXPECT_TRUE(rests_on_members(cluster_.now(), first_.current(), certificate));
}

}  // namespace
}  // namespace steward::cli
