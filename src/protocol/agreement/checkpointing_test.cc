#include "protocol/agreement/checkpointing.h"

#include <gtest/gtest.h>

#include "protocol/agreement/counters.h"
#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

wire::StableCheckpoint certificate_at(Sequence n) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(n);
  certificate.set_digest(crypto::sha256("state").str());
  return certificate;
}

TEST(Checkpointing, IsStableWithAQuorumOfVotes) {
  Parts peer(part_options(0));
  peer.checkpoints.on_taken({8, crypto::sha256("state")}, peer.actions);
  const wire::AgreementMessage vote = peer.take().sends.at(0).body;
  for (const PeerId from : {0U, 1U, 2U}) {
    EXPECT_EQ(peer.log.stable(), 0U);
    peer.checkpoints.on_vote(message_from(from, vote), peer.actions);
  }
  EXPECT_EQ(peer.log.stable(), 8U);
  EXPECT_EQ(peer.log.stable_certificate().proofs_size(), 3);
}

TEST(Checkpointing, RequestsASnapshotAtOnceOnlyBeyondTheWindow) {
  Parts peer(part_options(0));
  peer.checkpoints.learn(certificate_at(16), 1, peer.actions);
  EXPECT_FALSE(peer.take().fetch);
  EXPECT_TRUE(peer.checkpoints.has_snapshot_to_request());
  peer.checkpoints.learn(certificate_at(24), 2, peer.actions);
  ASSERT_TRUE(peer.actions.fetch);
  EXPECT_EQ(peer.actions.fetch->from, 2U);
  peer.checkpoints.on_snapshot_installed(certificate_at(24), peer.actions);
  EXPECT_EQ(peer.log.committed(), 24U);
}

TEST(Checkpointing, ADifferentOwnStateDoesNotBecomeStable) {
  Parts peer(part_options(0));
  peer.checkpoints.learn(certificate_at(8), 1, peer.actions);
  peer.checkpoints.on_taken({8, crypto::sha256("another state")}, peer.actions);
  EXPECT_EQ(peer.rejections.value(counters::kStateDiffers), 1U);
  EXPECT_EQ(peer.log.stable(), 0U);
}

}  // namespace
}  // namespace steward::agreement
