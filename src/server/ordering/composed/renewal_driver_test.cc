#include "server/ordering/composed/renewal_driver.h"

#include "server/ordering/counters.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class KeyRenewalTest : public ComposedPartTest {
 protected:
  // No renewal is running, so a deal is of no use.
  static verify::RefreshReceived late_deal() {
    wire::RefreshMessage message;
    message.mutable_deal()->set_share_epoch(1);
    wire::SignedHeader header;
    header.set_body(message.SerializeAsString());
    wire::LmEvent event;
    event.set_refresh(header.SerializeAsString());
    return {event.SerializeAsString()};
  }

  RenewalDriver renewal_{share_of(1), machine_, state_, queue_, signer_, evidence_, box_};
};

TEST_F(KeyRenewalTest, GivesTheSignerItsKeys) {
  EXPECT_EQ(signing_.keys(), nullptr);
  renewal_.follow_machine();
  ASSERT_NE(signing_.keys(), nullptr);
  EXPECT_NE(signing_.keys()->share, nullptr);
  renewal_.check_invariants();
}

TEST_F(KeyRenewalTest, ChecksFewUselessDealsOfOnePeerInEachPeriod) {
  for (int i = 0; i < 10; ++i) renewal_.on_message({0, 2}, late_deal());
  EXPECT_EQ(box_.counters().value(counters::kUselessRenewal), ShareDriver::kMaxChecksInVain);
  renewal_.on_message({0, 3}, late_deal());
  EXPECT_EQ(box_.counters().value(counters::kUselessRenewal), ShareDriver::kMaxChecksInVain + 1);
  ASSERT_TRUE(timer(step::TimerClass::kRefresh).has_value());
  renewal_.on_timer();
  renewal_.on_message({0, 2}, late_deal());
  EXPECT_EQ(box_.counters().value(counters::kUselessRenewal), ShareDriver::kMaxChecksInVain + 2);
  EXPECT_TRUE(queue_.empty());
}

class RenewalOfOneServer : public ComposedPartTest {
 protected:
  RenewalOfOneServer()
      : ComposedPartTest(
            {0, 0}, site::testing::cluster(3, 1, LocalProtocol::kPbft, WideProtocol::kPaxos)) {}

  RenewalDriver renewal_{share_of(0), machine_, state_, queue_, signer_, evidence_, box_};
};

TEST_F(RenewalOfOneServer, SendsItsOfferToItself) {
  wire::RefreshOrder command;
  wire::LmEvent event;
  event.set_refresh_order(command.SerializeAsString());
  execute({event.SerializeAsString()});
  renewal_.follow_machine();
  for (const site::SigningJob& job : std::exchange(box_.output().jobs, {})) {
    renewal_.on_result(site::run_signing_job(job, Bytes(32, 'e')));
  }
  const step::Outgoing offer = take_sent(wire::KIND_REFRESH).at(0);
  EXPECT_TRUE(offer.to.empty() && offer.to_self && offer.sign && offer.needs_share_file);
}

}  // namespace
}  // namespace steward::ordering
