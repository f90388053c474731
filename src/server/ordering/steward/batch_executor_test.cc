#include "server/ordering/steward/batch_executor.h"

#include "protocol/steward/decode.h"
#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class BatchExecutorTest : public PartTest {
 protected:
  BatchExecutorTest() : PartTest({0, 0}, three_sites(WideProtocol::kSteward)) {
    EXPECT_TRUE(executor_.open({}).ok());
    executor_.replay();
    executor_.resume();
    box_.output() = {};
  }

  static step::Fetched snapshot_of(SiteId site, Sequence sequence) {
    hierarchy::SiteWord checkpoint;
    checkpoint.body.mutable_site_checkpoint()->set_sequence(sequence);
    wire::SiteData data;
    data.set_site(site);
    data.add_leaves()->set_body(checkpoint.body.SerializeAsString());
    checkpoint.certificate = data.SerializeAsString();
    return {.certificate = certificate_of(checkpoint)};
  }

  PromiseGuard guard_{epoch_, state_, gate_, start_wait_, box_};
  SiteMessages messages_{epoch_, signing_, signer_, box_};
  UpdatePool pool_{epoch_, state_, window_, transit_, box_};
  GlobalRenewals renewals_{epoch_, state_.application, state_, box_};
  BatchExecutor executor_{
      epoch_, {transit_, flow_, guard_, messages_, pool_, renewals_}, state_.all(), box_};
};

TEST_F(BatchExecutorTest, APrePrepareIsAPromiseToTheWholeSite) {
  ASSERT_GT(executor_.core().room(), 0U);
  executor_.step(hierarchy::Propose{{wire::make_batch({update(1).encoded})}});
  executor_.check_invariants();
  const step::Outgoing proposal = take_sent(wire::KIND_HIERARCHY).at(0);
  EXPECT_TRUE(proposal.promise && proposal.sign && proposal.to_self && box_.output().sync);
  EXPECT_EQ(proposal.to, box_.others());
}

TEST_F(BatchExecutorTest, DiscardsAnOvertakenSnapshotAndADisputedOneOfAnotherSite) {
  executor_.on_fetched(snapshot_of(0, 0));
  state_.disputed = true;
  executor_.on_fetched(snapshot_of(1, 128));
  EXPECT_EQ(state_.discarded, 2);
}

}  // namespace
}  // namespace steward::ordering
