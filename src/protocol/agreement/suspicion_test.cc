#include "protocol/agreement/suspicion.h"

#include <gtest/gtest.h>

#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(Suspicion, LeavesAtOnceUnlessThePeerIsBehind) {
  Parts peer(part_options(1));
  EXPECT_EQ(peer.suspicion.on_progress_timer(), Suspicion::Verdict::kNothing);
  peer.suspicion.expect_work(true);
  peer.suspicion.rearm(peer.actions);
  peer.exchange.heard(2, 5);
  peer.exchange.heard(3, 5);
  EXPECT_EQ(peer.suspicion.on_progress_timer(), Suspicion::Verdict::kSendStatus);
  peer.suspicion.rearm(peer.actions);
  EXPECT_EQ(peer.suspicion.on_progress_timer(), Suspicion::Verdict::kLeaveView);
}

TEST(Suspicion, APeerThatAsksFirstWaitsForACorrectOneToAgree) {
  Options options = part_options(1);
  options.asks_first = true;
  Parts peer(options);
  EXPECT_EQ(peer.suspicion.on_host_suspects(1), Suspicion::Verdict::kNothing);
  EXPECT_EQ(peer.suspicion.on_host_suspects(0), Suspicion::Verdict::kSendStatus);
  EXPECT_EQ(peer.suspicion.review(), Suspicion::Verdict::kNothing);
  wire::Status agrees;
  agrees.set_impatient(true);
  peer.suspicion.on_status(2, agrees);
  EXPECT_EQ(peer.suspicion.review(), Suspicion::Verdict::kLeaveView);
}

}  // namespace
}  // namespace steward::agreement
