#include "cli/founding/founding_round.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"
#include "protocol/epochs/tickets.h"

namespace steward::cli {
namespace {

class FoundingRounds : public testing::Test {
 protected:
  using Servers = std::set<ServerId>;

  FoundingRounds() {
    for (ServerIndex server = 0; server < 4; ++server) erase_store(server);
  }

  wire::FoundingReply& reply(ServerIndex server) { return replies_[{0, server}]; }
  void erase_store(ServerIndex server) {
    reply(server).Clear();
    reply(server).set_is_unused(true);
    *reply(server).mutable_ticket() =
        epochs::make_ticket(cluster_.now().member({0, server}).key, ++token_, 1);
  }
  void sign(ServerIndex server, const wire::Founding& list) {
    *reply(server).mutable_founding() = list;
    reply(server).set_signature(
        cluster_.signer(reply(server).ticket().key())
            .sign(wire::founding_statement(cluster_.chain().cluster_id(), list.tickets())));
  }
  wire::Founding signed_by_all() {
    const wire::Founding list = judge().list;
    for (ServerIndex server = 0; server < 4; ++server) sign(server, list);
    return judge().list;
  }
  FoundingRound judge(const wire::Founding& proposed = {}) {
    return judge_founding(cluster_.chain(), proposed, replies_);
  }

  epochs::ChangingCluster cluster_{1};
  FoundingReplies replies_;
  std::uint64_t token_ = 0;
};

TEST_F(FoundingRounds, AListIsCompleteWithTheSignaturesOfAllVoters) {
  EXPECT_EQ(judge().unsigned_by.size(), 4U);
  EXPECT_TRUE(epochs::is_complete(cluster_.chain(), signed_by_all()));
}

TEST_F(FoundingRounds, NothingIsProposedWhileAVoterIsMissing) {
  replies_.erase({0, 2});
  EXPECT_EQ(judge().missing, (Servers{{0, 2}}));
  EXPECT_TRUE(judge().list.tickets().empty());
}

TEST_F(FoundingRounds, AUsedStoreForbidsTheFoundingEvenIfOthersAreMissing) {
  replies_.erase({0, 2});
  reply(3).set_is_unused(false);
  EXPECT_EQ(judge().used, (Servers{{0, 3}}));
  EXPECT_TRUE(judge().list.tickets().empty());
}

TEST_F(FoundingRounds, ARestartChangesNeitherAProposedNorASignedList) {
  const wire::Founding list = judge().list;
  reply(0).mutable_ticket()->set_run(2);
  EXPECT_EQ(judge(list).list.SerializeAsString(), list.SerializeAsString());
  sign(1, list);
  EXPECT_EQ(judge().list.SerializeAsString(), list.SerializeAsString());
}

TEST_F(FoundingRounds, AReplacedStoreVoidsTheListThatOthersHaveSigned) {
  sign(1, judge().list);
  erase_store(0);
  EXPECT_EQ(judge().split, (Servers{{0, 1}}));
  erase_store(1);
  EXPECT_TRUE(epochs::is_complete(cluster_.chain(), signed_by_all()));
}

TEST_F(FoundingRounds, TwoListsAreASplitOnlyOnceAllStoresAreKnownToBeUnused) {
  wire::Founding list = judge().list;
  sign(0, list);
  list.mutable_tickets(2)->set_run(2);
  sign(1, list);
  EXPECT_EQ(judge().split, (Servers{{0, 0}, {0, 1}}));
  reply(3).set_is_unused(false);
  EXPECT_TRUE(judge().split.empty());
  replies_.erase({0, 3});
  EXPECT_TRUE(judge().split.empty());
}

TEST_F(FoundingRounds, AVoterCannotSpeakForAnother) {
  (void)signed_by_all();
  reply(2).mutable_ticket()->set_key(reply(1).ticket().key());
  reply(2).set_signature(reply(1).signature());
  EXPECT_EQ(judge().unsigned_by, (Servers{{0, 2}}));
  EXPECT_TRUE(judge().list.signatures().empty());
}

TEST_F(FoundingRounds, OnlyAnUnusedStoreThatHasSignedAListAwaitsIt) {
  const wire::Founding complete = signed_by_all();
  erase_store(0);
  reply(1).set_is_unused(false);
  reply(2).clear_founding();
  EXPECT_EQ(voters_awaiting(complete, replies_), (Servers{{0, 3}}));
}

}  // namespace
}  // namespace steward::cli
