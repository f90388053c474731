#include "protocol/agreement/retransmission.h"

#include <gtest/gtest.h>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/counters.h"
#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(Retransmission, AnswersWithEightBatchesAndSaysThatItHasMore) {
  Parts ahead(part_options(0));
  Parts behind(part_options(1));
  for (Sequence n = 1; n <= 9; ++n)
    ahead.log.choose(n, {0, wire::make_batch({"a"}), {}}, ahead.actions);
  behind.status.broadcast(behind.actions);
  ahead.retransmission.on_status(message_from(1, behind.take().sends.at(0).body), ahead.actions);
  ASSERT_EQ(ahead.actions.sends.size(), 9U);
  EXPECT_EQ(ahead.actions.sends.back().body.status().committed(), 9U);
  ahead.actions.sends.pop_back();
  for (const Send& send : ahead.actions.sends) {
    behind.retransmission.on_committed(message_from(0, send.body, send.batch), behind.actions);
  }
  EXPECT_EQ(behind.log.committed(), 8U);
}

TEST(Retransmission, GivesABatchBehindItsOwnHoleOnlyOnce) {
  Parts peer(part_options(0));
  Parts asker(part_options(1));
  peer.retransmission.set_rules(Rules::newest());
  for (const Sequence n : {2U, 3U})
    peer.log.choose(n, {0, wire::make_batch({"a"}), {}}, peer.actions);
  for (const int expected : {2, 0}) {
    asker.status.broadcast(asker.actions);
    peer.retransmission.on_status(message_from(1, asker.take().sends.at(0).body), peer.actions);
    int given = 0;
    for (const Send& send : peer.take().sends) {
      if (!send.batch) continue;
      ++given;
      asker.retransmission.on_committed(message_from(0, send.body, send.batch), asker.actions);
    }
    EXPECT_EQ(given, expected);
  }
}

TEST(Retransmission, RefusesABatchThatContradictsItsPreparedCertificate) {
  Parts peer(part_options(1));
  const wire::BatchPtr prepared = wire::make_batch({"a"});
  const wire::BatchPtr other = wire::make_batch({"b"});
  peer.log.prepare(1, {0, prepared->digest, {}, prepared}, peer.actions);
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_committed(), {0, 1, other->digest});
  peer.retransmission.on_committed(message_from(0, body, other), peer.actions);
  EXPECT_EQ(peer.rejections.value(counters::kTwoCertificates), 1U);
  EXPECT_EQ(peer.log.committed(), 0U);
}

}  // namespace
}  // namespace steward::agreement
