#include "protocol/epochs/chain.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

class ChainTest : public testing::Test {
 protected:
  // All who may vote for the change, without these servers of the current epoch.
  std::set<Bytes> all_but(std::initializer_list<ServerId> servers) const {
    std::set<Bytes> voters = cluster_.members_around(change_);
    for (const ServerId server : servers) voters.erase(cluster_.now().member(server).key);
    return voters;
  }
  bool accepts(const wire::EpochLink& link) const {
    return static_cast<bool>(Chain(first_).append(link));
  }

  ChangingCluster cluster_;
  const Chain first_ = cluster_.chain();
  const wire::SignedChange change_ = cluster_.sign(cluster_.with_replaced({0, 2}));
};

TEST_F(ChainTest, ALinkKeepsTheClusterIdAndChangesWhatServersSign) {
  const Bytes removed = cluster_.now().member({0, 2}).key;
  ASSERT_TRUE(cluster_.chain().append(cluster_.link(change_, all_but({}))));
  const Epoch& now = cluster_.now();
  EXPECT_EQ(now.number, 1U);
  EXPECT_EQ(now.keys->cluster_id().str(), first_.cluster_id());
  EXPECT_FALSE(now.has_member(removed));
  EXPECT_FALSE(cluster_.chain().seat_of(removed).value().is_current);

  const wire::Domain before = wire::domain_of(*first_.current().keys, 0);
  const wire::Domain after = wire::domain_of(*now.keys, 0);
  EXPECT_EQ(wire::client_statement(before, "update"), wire::client_statement(after, "update"));
  EXPECT_NE(wire::server_statement(before, wire::KIND_SITE_DATA, {0, 0}, "body"),
            wire::server_statement(after, wire::KIND_SITE_DATA, {0, 0}, "body"));
  EXPECT_EQ(wire::epoch_tag(before), 0U);
  EXPECT_NE(wire::epoch_tag(after), 0U);
}

TEST_F(ChainTest, ALinkNeedsAQuorumOfTheOldMembers) {
  EXPECT_TRUE(accepts(cluster_.link(change_, all_but({{0, 2}, {1, 0}, {1, 1}}))));
  // The new server completes a quorum of its site only in the next epoch.
  EXPECT_FALSE(accepts(cluster_.link(change_, all_but({{0, 2}, {0, 0}, {1, 0}, {1, 1}}))));
}

TEST_F(ChainTest, ALinkNeedsAQuorumOfTheNewMembers) {
  std::set<Bytes> voters = all_but({{0, 0}, {1, 0}, {1, 1}});
  EXPECT_TRUE(accepts(cluster_.link(change_, voters)));
  voters.erase(first_.read(change_).value().next->member({0, 2}).key);
  EXPECT_FALSE(accepts(cluster_.link(change_, voters)));
}

TEST_F(ChainTest, MembersCannotChangeTheClusterWithoutAnOperator) {
  const wire::SignedChange by_gateway = cluster_.sign(cluster_.with_replaced({0, 1}), {}, 2);
  EXPECT_FALSE(first_.read(by_gateway));
  wire::SignedChange unsigned_change = change_;
  unsigned_change.clear_signatures();
  EXPECT_FALSE(accepts(cluster_.link(unsigned_change, all_but({}))));
}

TEST_F(ChainTest, AVoteCountsOnceAndOnlyForWhatItSigned) {
  wire::EpochLink repeated = cluster_.link(change_, all_but({}));
  *repeated.add_votes() = repeated.votes(0);
  EXPECT_FALSE(accepts(repeated));

  wire::EpochLink other_state = cluster_.link(change_, all_but({}));
  other_state.mutable_end()->mutable_state()->set_digest(crypto::sha256("forged").str());
  EXPECT_FALSE(accepts(other_state));

  wire::EpochLink other_change = cluster_.link(change_, all_but({}));
  *other_change.mutable_change() = cluster_.sign(cluster_.with_replaced({2, 2}));
  EXPECT_FALSE(accepts(other_change));
}

TEST_F(ChainTest, TheVotesCoverEveryTicket) {
  const wire::EpochLink link = cluster_.link(change_, all_but({}));
  ASSERT_EQ(link.tickets_size(), 12);
  std::vector<wire::EpochLink> altered(6, link);
  altered[0].mutable_tickets(3)->set_token(1);
  altered[1].mutable_tickets(3)->set_run(1);
  altered[2].mutable_tickets(3)->set_key(cluster_.new_key());
  altered[3].mutable_tickets()->RemoveLast();
  altered[4].clear_tickets();
  *altered[5].add_tickets() = make_ticket(link.tickets(0).key(), 1, 1);
  for (wire::EpochLink& one : altered) {
    EXPECT_FALSE(accepts(one));
    one.mutable_end()->set_tickets_digest(wire::digest_of(one.tickets()));
    EXPECT_FALSE(accepts(one));
  }
}

TEST(ChainOfVersion9, AnEndKeepsItsSignedBytesAndNobodyCanAddATicket) {
  ChangingCluster cluster(1, Rules(9));
  const wire::SignedChange change = cluster.sign(cluster.with_replaced({0, 2}));
  const wire::EpochLink link = cluster.link(change, cluster.members_around(change));
  wire::EpochLink with_ticket = link;
  *with_ticket.add_tickets() = make_ticket(cluster.now().member({0, 0}).key, 1, 1);
  EXPECT_FALSE(cluster.chain().append(with_ticket));
  EXPECT_TRUE(cluster.chain().append(link));

  wire::EpochEnd end;
  end.set_epoch_id("epoch");
  end.set_change_digest("change");
  end.mutable_state()->set_position(5);
  end.mutable_state()->set_digest("state");
  end.set_rules(7);
  end.set_tickets_digest(wire::digest_of(link.tickets()));
  EXPECT_EQ(crypto::sha256(wire::end_statement("cluster", end)).hex(),
            "7c382f8c3f99f56adc2a27c9951ef074bf6ac5f62725fb7d7291b8763d3252af");
}

TEST_F(ChainTest, OneOperatorDoesNotCountAsTwo) {
  Draft draft(cluster_.now());
  draft.set_operators_needed(2);
  ASSERT_TRUE(cluster_.bring_into_force(draft.finish(ChangingCluster::site_key).value()));

  const wire::Configuration next = cluster_.with_replaced({1, 1});
  wire::SignedChange change = cluster_.sign(next);
  const std::set<Bytes> voters = cluster_.members_around(change);
  EXPECT_FALSE(cluster_.chain().append(cluster_.link(change, voters)));
  *change.add_signatures() = change.signatures(0);
  EXPECT_FALSE(cluster_.chain().append(cluster_.link(change, voters)));
  *change.mutable_signatures(1) = cluster_.sign(next, {}, 1).signatures(0);
  EXPECT_TRUE(cluster_.chain().append(cluster_.link(change, voters)));
}

TEST_F(ChainTest, ACompetingLinkDoesNotTakeAPartyBack) {
  const wire::EpochLink forged = cluster_.link(change_, all_but({}), "another state");
  ASSERT_TRUE(cluster_.chain().append(cluster_.link(change_, all_but({}))));
  const Bytes id = cluster_.now().id();
  Chain deceived = first_;
  ASSERT_TRUE(deceived.append(forged));
  EXPECT_NE(deceived.current().id(), id);

  EXPECT_FALSE(cluster_.chain().take(deceived.answer(first_.request())));
  EXPECT_FALSE(cluster_.chain().append(forged));
  EXPECT_EQ(cluster_.now().id(), id);
}

TEST_F(ChainTest, APartyCatchesUpFromAnAnswerOrAFile) {
  for (SiteId site = 0; site < 3; ++site) {
    ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({site, 0})));
  }
  Chain asker = first_;
  EXPECT_TRUE(asker.take(cluster_.chain().answer(asker.request())));
  EXPECT_EQ(asker.current().id(), cluster_.now().id());
  EXPECT_FALSE(asker.take(cluster_.chain().answer(first_.request())));

  Chain reader = first_;
  const Bytes file = cluster_.chain().to_file();
  EXPECT_TRUE(reader.take_file(file));
  EXPECT_EQ(reader.current().id(), cluster_.now().id());
  EXPECT_EQ(peek_at_config(file).value().sites[2].servers[0].port,
            cluster_.now().member({2, 0}).address.port);
}

TEST_F(ChainTest, ALargeLinkIsAloneInItsAnswer) {
  for (const std::size_t padding : {0U, 300U << 10, 0U}) {
    wire::Configuration next = cluster_.with_replaced({0, 0});
    next.set_cluster_file(next.cluster_file() + "#" + std::string(padding, 'x') + "\n");
    ASSERT_TRUE(cluster_.bring_into_force(next));
  }
  Chain asker = first_;
  for (std::uint32_t epoch = 1; epoch <= 3; ++epoch) {
    EXPECT_TRUE(asker.take(cluster_.chain().answer(asker.request())));
    EXPECT_EQ(asker.current().number, epoch);
  }
}

TEST_F(ChainTest, AFileWithAChangedByteGivesNoOtherEpoch) {
  ASSERT_TRUE(cluster_.chain().append(cluster_.link(change_, all_but({}))));
  const Bytes file = cluster_.chain().to_file();
  for (std::size_t i = 0; i < file.size(); i += 37) {
    Bytes damaged = file;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    Chain reader = first_;
    (void)reader.take_file(damaged);
    EXPECT_TRUE(reader.current().number == 0 || reader.current().id() == cluster_.now().id()) << i;
  }
  EXPECT_FALSE(Chain(first_).take_file("name = \"a cluster file\""));
}

}  // namespace
}  // namespace steward::epochs
