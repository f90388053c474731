#include "server/replica/epoch/epoch_exchange.h"

#include <gtest/gtest.h>

#include "server/replica/testing/admission_part_test.h"

namespace steward::replica {
namespace {

class EpochExchangeTest : public testing::AdmissionPartTest {
 protected:
  EpochExchangeTest() {
    prepare();
    page_.set_serial(1);
    *page_.mutable_pending() = cluster_.sign(cluster_.with_replaced({2, 3}));
    exchange().follow(page_);
  }
  EpochExchange& exchange() { return exchange_.value(); }

  wire::ChangePage page_;
};

TEST_F(EpochExchangeTest, ShowsItsTicketToAnOperatorAndSignsItWhenItIsReady) {
  wire::EpochRequest question;
  question.set_ready_at(1);
  EXPECT_FALSE(exchange().answer(cluster_.new_key(), question).has_ticket());
  const wire::Ticket shown = exchange().answer(cluster_.client(0), question).ticket();
  EXPECT_EQ(shown.SerializeAsString(), ticket().SerializeAsString());
  const Bytes statement = wire::ready_statement(cluster_.chain().cluster_id(),
                                                page_.pending().change(), {}, nullptr, &shown);
  EXPECT_EQ(exchange().readiness(question, {}).signature(), cluster_.signer(key_).sign(statement));
}

// The votes have only the digest of the tickets, which the final batch brings.
TEST_F(EpochExchangeTest, FormsTheLinkFromEarlierVotesOnceItKnowsTheTickets) {
  const wire::EpochLink link =
      cluster_.link(page_.pending(), cluster_.members_around(page_.pending()));
  for (const wire::KeySignature& by : link.votes()) {
    wire::EpochReply reply;
    *reply.mutable_vote()->mutable_end() = link.end();
    *reply.mutable_vote()->mutable_by() = by;
    exchange().on_reply(by.key(), reply);
  }
  EXPECT_EQ(exchange().answer(cluster_.client(0), {}).links_size(), 0);
  page_.set_ended_at(5);
  *page_.mutable_tickets() = link.tickets();
  exchange().follow(page_);
  const wire::EpochReply reply = exchange().answer(cluster_.client(0), {});
  ASSERT_EQ(reply.links_size(), 1);
  EXPECT_EQ(reply.links(0).SerializeAsString(), link.SerializeAsString());
}

}  // namespace
}  // namespace steward::replica
