#include "protocol/signing/deals.h"

#include "crypto/sha256.h"
#include "crypto/testing/lying_deal.h"
#include "protocol/signing/counters.h"
#include "protocol/signing/testing/dealt_epochs.h"

namespace steward::site::renewing {
namespace {

class DealsTest : public DealtEpochsTest {
 protected:
  static wire::RefreshDeal message_of(const crypto::Deal& deal) {
    wire::RefreshDeal message;
    message.set_share_epoch(1);
    message.set_deal(deal.deal);
    return message;
  }
  crypto::Deal add_deal(ServerIndex dealer) {
    crypto::Deal deal = filled(deals_.blank_deal(dealer));
    deals_.add_deal(dealer, message_of(deal));
    return deal;
  }
  wire::RefreshComplaint complaint_of(ServerIndex holder, const crypto::Deal& deal) const {
    wire::RefreshComplaint message;
    message.set_share_epoch(1);
    message.set_dealer(deal.dealer);
    message.set_deal_digest(crypto::sha256(deal.deal).str());
    message.set_complaint(
        dealt_.key->make_complaint(*dealt_.shares[holder], deal, entropy().view()));
    return message;
  }

  Deals deals_{site_, epochs_};
};

TEST_F(DealsTest, EncryptsToTheOfferedKeysAndElseToTheSpareOnes) {
  renew({0, 1, 2});
  wire::RefreshOffer offer;
  offer.set_key(offer_of(1).key);
  EXPECT_EQ(deals_.refuse_offer(1, offer), &counters::kBadOffer);
  offer.set_spare(offer_of(1).spare);
  ASSERT_EQ(deals_.refuse_offer(1, offer), nullptr);
  deals_.add_offer(1, offer.SerializeAsString());
  EXPECT_EQ(deals_.refuse_offer(1, offer), &counters::kSecondOffer);
  const std::vector<Bytes> recipients = {epochs_.spare_of(0).key, offer.key(), "", ""};
  EXPECT_FALSE(recipients[0].empty());
  EXPECT_EQ(deals_.blank_deal(2).recipients, recipients);
}

TEST_F(DealsTest, AWrongDealIsExcludedUntilTheNextAttempt) {
  const crypto::Deal wrong = crypto::testing::lying_deal(*dealt_.key, deals_.blank_deal(1), 2);
  deals_.add_deal(1, message_of(wrong));
  const wire::RefreshComplaint complaint = complaint_of(2, wrong);
  ASSERT_EQ(deals_.refuse_complaint(2, complaint, rules_), nullptr);
  EXPECT_TRUE(deals_.judge(2, complaint));
  EXPECT_EQ(deals_.deal_count(), 0U);
  EXPECT_EQ(deals_.dealer_count(), 1U);
  EXPECT_EQ(deals_.refuse_deal(1, message_of(wrong)), &counters::kSecondDeal);
  deals_.begin_dealing();
  EXPECT_EQ(deals_.refuse_deal(1, message_of(wrong)), nullptr);
}

TEST_F(DealsTest, AFalseComplaintIsJudgedOnceAndExcludesNothing) {
  const wire::RefreshComplaint complaint = complaint_of(2, add_deal(1));
  EXPECT_FALSE(deals_.judge(2, complaint));
  EXPECT_TRUE(deals_.has_dealt(1));
  EXPECT_TRUE(deals_.faulty_dealers().empty());
  EXPECT_EQ(deals_.refuse_complaint(2, complaint, rules_), &counters::kRepeatedComplaint);
}

TEST_F(DealsTest, AServerIsDoneOnlyWithTheKeyThatItNamed) {
  add_deal(0);
  add_deal(1);
  deals_.compute_next_key();
  wire::RefreshDone done;
  done.set_key_digest(deals_.next_digest());
  deals_.add_done(3, done);

  wire::RefreshPage page;
  deals_.collect(page);
  Deals loaded(site_, epochs_);
  ASSERT_TRUE(loaded.load(page));
  loaded.compute_next_key();
  EXPECT_EQ(loaded.outcome().steps.size(), 2U);
  EXPECT_EQ(loaded.outcome().done, std::set<ServerIndex>{3});

  add_deal(2);
  deals_.compute_next_key();
  EXPECT_TRUE(deals_.done().empty());
}

}  // namespace
}  // namespace steward::site::renewing
