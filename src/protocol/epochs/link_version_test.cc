#include "protocol/epochs/link_version.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

class LinkVersion : public testing::Test {
 protected:
  wire::Configuration drafted() { return cluster_.with_replaced({0, 0}); }
  wire::Configuration drafted_at(std::uint32_t version) {
    return with_version(cluster_.now(), drafted(), Rules(version)).value();
  }
  wire::Configuration drafted_after(const std::string& lines) {
    wire::Configuration next = drafted();
    next.set_cluster_file(lines + next.cluster_file());
    return next;
  }
  std::uint32_t version_with(const wire::Configuration& next) {
    EXPECT_TRUE(cluster_.bring_into_force(next));
    return cluster_.now().keys->rules;
  }

  ChangingCluster cluster_{1, Rules(6)};
};

TEST_F(LinkVersion, OnlyTheFirstChangeAfterARaiseAbove7NamesIt) {
  EXPECT_EQ(version_with(drafted_at(7)), 7U);
  EXPECT_TRUE(cluster_.now().listed.cluster_file().starts_with("name = "));
  EXPECT_EQ(version_with(drafted_at(8)), 8U);
  EXPECT_TRUE(cluster_.now().listed.cluster_file().starts_with("# cluster version 8\nname = "));
  EXPECT_EQ(version_with(drafted_at(8)), 8U);
  EXPECT_TRUE(cluster_.now().listed.cluster_file().starts_with("name = "));
}

TEST_F(LinkVersion, NeverDecreasesAndIgnoresAMalformedComment) {
  EXPECT_EQ(version_with(drafted_after("# cluster version 3\n")), 7U);
  EXPECT_EQ(version_with(drafted_after("# cluster version next\n")), 7U);
  EXPECT_EQ(version_with(drafted_after("# cluster version 99999999999\n")), 7U);
  EXPECT_EQ(version_with(drafted_at(8)), 8U);
  EXPECT_EQ(version_with(drafted_after("# cluster version 7\n")), 8U);
}

TEST_F(LinkVersion, ALinkThatRelease03WouldRefuseIsRefused) {
  const wire::SignedChange change = cluster_.sign(drafted_at(8));
  wire::EpochLink link = cluster_.link(change, cluster_.members_around(change));
  link.mutable_end()->set_rules(8);
  const Bytes statement = wire::end_statement(cluster_.chain().cluster_id(), link.end());
  for (wire::KeySignature& vote : *link.mutable_votes()) {
    vote.set_signature(cluster_.signer(vote.key()).sign(statement));
  }
  EXPECT_FALSE(cluster_.chain().append(link));
}

TEST_F(LinkVersion, AMemberIsReadyOnlyForTheVersionOfItsState) {
  const auto obstacle = [this](std::uint32_t stated, std::uint32_t in_force) {
    const Proposal proposal = cluster_.chain().read(cluster_.sign(drafted_at(stated))).value();
    return version_obstacle(proposal, Rules(in_force));
  };
  EXPECT_EQ(obstacle(7, 7), "");
  EXPECT_EQ(obstacle(8, 8), "");
  EXPECT_TRUE(obstacle(7, 8).starts_with("refuses a change for cluster version 7"));
  EXPECT_TRUE(obstacle(8, 7).starts_with("refuses a change for cluster version 8"));
}

TEST_F(LinkVersion, OnlyAClientFollowsIntoAVersionOfALaterRelease) {
  const Chain first = cluster_.chain();
  const std::string lines =
      "# cluster version " + std::to_string(kNewestRules + 1) + "\n# later_key = true\n";
  EXPECT_EQ(version_with(drafted_after(lines)), kNewestRules + 1);
  Chain client = first;
  EXPECT_TRUE(client.take(cluster_.chain().answer(client.request())));
  EXPECT_EQ(client.to_file(), cluster_.chain().to_file());

  EXPECT_TRUE(check_version_is_known(first.current()));
  EXPECT_FALSE(check_version_is_known(client.current()));
  EXPECT_FALSE(with_version(cluster_.now(), drafted(), Rules::oldest()));
}

TEST_F(LinkVersion, AServerThatOverlooksItSharesSignaturesButNoEnvelopes) {
  ASSERT_EQ(version_with(drafted_at(8)), 8U);
  crypto::KeyDirectory overlooked = *cluster_.now().keys;
  overlooked.rules = 7;
  const wire::Domain ours = wire::domain_of(*cluster_.now().keys, 0);
  const wire::Domain theirs = wire::domain_of(overlooked, 0);
  EXPECT_EQ(wire::epoch_tag(theirs), read_u64(cluster_.now().id(), 0) | 1);
  EXPECT_NE(wire::epoch_tag(ours), wire::epoch_tag(theirs));
  EXPECT_EQ(wire::server_statement(ours, wire::KIND_SITE_DATA, {0, 0}, "receipt"),
            wire::server_statement(theirs, wire::KIND_SITE_DATA, {0, 0}, "receipt"));
}

}  // namespace
}  // namespace steward::epochs
