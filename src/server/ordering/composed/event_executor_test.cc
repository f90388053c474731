#include "server/ordering/composed/event_executor.h"

#include "protocol/agreement/testing/verifier.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class EventExecutorTest : public ComposedPartTest {
 protected:
  static ClusterConfig with_short_interval() {
    ClusterConfig config = three_sites();
    config.ordering.checkpoint_interval = 2;
    return config;
  }

  EventExecutorTest() : ComposedPartTest({0, 1}, with_short_interval()) {
    EXPECT_TRUE(agreement_.open({}, gate_).ok());
    executor_.replay();
    executor_.resume();
    executor_.step(agreement::StartVoting{});
  }

  void receive(const wire::AgreementMessage& body, const wire::BatchPtr& batch = nullptr) {
    executor_.step(TestVerifier::vouch({2, body, batch, {}}));
  }
  // A peer shows that the site has committed this batch.
  void commit(Sequence sequence, std::vector<Bytes> events) {
    const wire::BatchPtr batch = wire::make_batch(std::move(events));
    wire::AgreementMessage body;
    body.mutable_committed()->set_sequence(sequence);
    body.mutable_committed()->set_digest(batch->digest.str());
    receive(body, batch);
    executor_.check_invariants();
  }

  SiteAgreement agreement_{epoch_, box_};
  RenewalDriver renewal_{share_of(1), machine_, state_, queue_, signer_, evidence_, box_};
  SiteRecovery recovery_{epoch_, machine_, state_, queue_, start_wait_, sender_, box_};
  SiteCatchUp catch_up_{epoch_, machine_, state_, votes_, box_};
  EventExecutor executor_{
      epoch_,
      {agreement_, machine_, queue_, flow_, votes_, sender_, renewal_, recovery_, catch_up_},
      state_.all(),
      box_};
};

TEST_F(EventExecutorTest, AnExecutedUpdateLeavesTheQueueAndItsProposalIsSigned) {
  enqueue(update(1));
  commit(1, {site::testing::event_of_update(update(1).encoded)});
  EXPECT_TRUE(queue_.empty());
  EXPECT_TRUE(machine_.pending_updates().knows(key_of(update(1))));
  run_jobs();
  EXPECT_EQ(take_sent(wire::KIND_SHARE).size(), 1U);
}

TEST_F(EventExecutorTest, VotesForACheckpointInTheMiddleOfSeveralBatches) {
  commit(3, {});
  commit(2, {});
  EXPECT_EQ(machine_.executed(), 0U);
  commit(1, {});
  EXPECT_EQ(machine_.executed(), 3U);
  EXPECT_EQ(state_.checkpoints, std::vector<Sequence>{2});
  std::vector<Sequence> voted;
  for (const step::Outgoing& message : take_sent(wire::KIND_AGREEMENT)) {
    const auto body = body_of<wire::AgreementMessage>(message);
    if (body.has_checkpoint()) voted.push_back(body.checkpoint().sequence());
  }
  EXPECT_EQ(voted, std::vector<Sequence>{2});
}

TEST_F(EventExecutorTest, DiscardsAnOvertakenSnapshotAndFetchesTheNextOne) {
  commit(1, {});
  commit(2, {});
  step::Fetched fetched;
  fetched.certificate.emplace().set_sequence(2);
  fetched.next.emplace().set_sequence(8);
  executor_.on_fetched(fetched);
  EXPECT_EQ(state_.discarded, 1);
  EXPECT_EQ(state_.fetches, std::vector<Sequence>{8});
}

}  // namespace
}  // namespace steward::ordering
