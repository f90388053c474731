#include "server/ordering/composed/site_sender.h"

#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class SiteSenderTest : public ComposedPartTest {
 protected:
  SiteSenderTest() : ComposedPartTest({0, 0}) { give_keys_to_signer(); }

  void propose(const Bytes& payload) {
    sender_.sign(
        execute({site::testing::event_of_update(update(1, payload).encoded)}).signing.value());
    sender_.flush_all();
    run_jobs();
  }
};

TEST_F(SiteSenderTest, SendsAnOutputOnceItIsSigned) {
  propose("small");
  EXPECT_TRUE(take_sent(wire::KIND_SITE_DATA).empty());
  add_peers_shares(body_of<wire::Share>(take_sent(wire::KIND_SHARE).at(0)));
  ASSERT_EQ(run_jobs().size(), 1U);
  sender_.flush_all();
  std::vector<SiteId> reached;
  for (const step::Outgoing& message : take_sent(wire::KIND_SITE_DATA)) {
    reached.push_back(message.to.at(0).site);
  }
  std::vector<SiteId> forwarded_here;
  wire::StatusReply status;
  sender_.add_status(status);
  for (const wire::LinkStatus& link : status.links()) {
    if (link.forwarder() == 0) forwarded_here.push_back(link.site());
  }
  EXPECT_FALSE(reached.empty());
  EXPECT_EQ(reached, forwarded_here);
}

TEST_F(SiteSenderTest, AProposalKeepsAllLinksBusy) {
  EXPECT_FALSE(sender_.are_all_links_busy());
  propose(Bytes(100'000, 'x'));
  EXPECT_GT(sender_.large_bytes_to(1), 100'000U);
  EXPECT_TRUE(sender_.are_all_links_busy());
}

}  // namespace
}  // namespace steward::ordering
