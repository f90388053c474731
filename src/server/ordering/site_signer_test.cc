#include "server/ordering/site_signer.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class SiteSignerTest : public PartTest {
 protected:
  explicit SiteSignerTest(WideProtocol wide = WideProtocol::kPaxos)
      : PartTest({0, 1}, three_sites(wide)) {}

  step::Outgoing sign(const site::StatementId& id) {
    give_keys_to_signer();
    signer_.sign(id, root_, 1);
    EXPECT_TRUE(run_jobs().empty());
    return take_sent(wire::KIND_SHARE).at(0);
  }

  const crypto::Digest root_ = crypto::sha256("root");
};

TEST_F(SiteSignerTest, AsksForSharesUntilAQuorumCompletesTheSignature) {
  const step::Outgoing share = sign(7);
  EXPECT_FALSE(share.promise);
  signer_.want({7});
  signer_.finish_step();
  EXPECT_EQ(timer(step::TimerClass::kSigning), epoch_.cluster.timeouts.retransmit);
  signer_.on_timer();
  EXPECT_EQ(take_sent(wire::KIND_SHARE_REQUEST).size(), 1U);
  add_peers_shares(body_of<wire::Share>(share));
  EXPECT_EQ(run_jobs(), std::vector<site::StatementId>{7U});
  box_.output() = {};
  signer_.finish_step();
  EXPECT_TRUE(box_.output().timers.empty());
}

class IntegratedSignerTest : public SiteSignerTest {
 protected:
  IntegratedSignerTest() : SiteSignerTest(WideProtocol::kSteward) {}
};

TEST_F(IntegratedSignerTest, AShareIsAPromise) { EXPECT_TRUE(sign({7, root_}).promise); }

}  // namespace
}  // namespace steward::ordering
