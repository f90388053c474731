// Each rule is broken once, after the same has passed as it should be.
#include "sim/checks/site_checker.h"

#include <gtest/gtest.h>

#include "protocol/site/blink/link.h"

namespace steward::sim {
namespace {

constexpr std::uint32_t kLeaves = 8;  // of each signed batch

class SiteCheckerTest : public testing::Test {
 protected:
  using Taken = std::vector<std::pair<SiteId, std::uint64_t>>;

  static wire::Leaf message(SiteId to, std::uint64_t number, const Bytes& body = "a") {
    wire::Leaf leaf;
    leaf.set_destination(to);
    leaf.set_link_sequence(number);
    leaf.set_body(body);
    return leaf;
  }
  static wire::Leaf skip(SiteId to, std::uint64_t number) {
    wire::Leaf leaf = message(to, number, "");
    leaf.set_type(wire::LEAF_SKIP);
    return leaf;
  }
  static wire::Leaf acknowledgement(SiteId of, std::uint64_t number) {
    wire::AckVector vector;
    vector.add_links()->set_site(of);
    vector.mutable_links(0)->set_cumulative(number);
    wire::Leaf leaf = message(site::blink::kEverySite, 0, vector.SerializeAsString());
    leaf.set_type(wire::LEAF_ACK);
    return leaf;
  }
  static wire::SiteData data(SiteId from, Sequence batch, std::vector<wire::Leaf> leaves,
                             const Bytes& root = "root") {
    wire::SiteData out;
    out.set_site(from);
    out.set_batch(batch);
    out.set_leaf_count(kLeaves);
    out.set_root(root);
    for (wire::Leaf& leaf : leaves) *out.add_leaves() = std::move(leaf);
    return out;
  }

  void execute(ServerId server, Sequence batch, const std::vector<wire::SiteData>& came = {},
               Taken taken = {}) {
    std::vector<Bytes> items;
    for (const wire::SiteData& each : came) {
      wire::LmEvent event;
      *event.mutable_site_data() = each;
      items.push_back(event.SerializeAsString());
    }
    checker_.server_executed(server, {batch, wire::make_batch(std::move(items)), std::move(taken)});
  }
  void send(ServerId server, const wire::SiteData& said, ServerId to = {1, 0}) {
    step::Outgoing outgoing;
    outgoing.to = {to};
    outgoing.kind = wire::KIND_SITE_DATA;
    outgoing.body = said.SerializeAsString();
    checker_.server_sent(server, outgoing);
  }

  // How the first violation begins; empty when there is none.
  std::string found() const {
    return violations_.empty() ? "" : violations_.front().substr(0, violations_.front().find(':'));
  }

  std::vector<std::string> violations_;
  SiteChecker checker_{[this](const std::string& what) { violations_.push_back(what); }};
};

TEST_F(SiteCheckerTest, AcceptsSitesThatTalk) {
  const wire::SiteData said = data(0, 1, {message(1, 1), message(1, 2)});
  execute({0, 0}, 1);
  send({0, 0}, said);
  send({0, 0}, said, {1, 1});  // again, to another one
  for (ServerIndex server = 0; server < 2; ++server) {
    execute({1, server}, 1, {said}, {{0, 1}, {0, 2}});
    send({1, server}, data(1, 1, {acknowledgement(0, 2)}), {0, 0});
  }
  execute({1, 0}, 2, {said}, {});  // known already
  EXPECT_EQ(violations_, std::vector<std::string>{});
  const auto& traffic = checker_.traffic().at({0, 1});
  EXPECT_EQ(traffic.messages, 2U);
  EXPECT_EQ(traffic.copies, 4U);
}

TEST_F(SiteCheckerTest, NoticesServersThatExecuteDifferentBatches) {
  execute({0, 0}, 1);
  execute({0, 1}, 1, {data(1, 1, {message(0, 1)})});
  EXPECT_EQ(found(), "one site");
}

TEST_F(SiteCheckerTest, NoticesABatchThatComesAgainWithoutARestart) {
  execute({0, 0}, 1);
  checker_.server_started({0, 0});
  execute({0, 0}, 1);
  EXPECT_EQ(found(), "");
  execute({0, 0}, 1);
  EXPECT_EQ(found(), "one site");
}

TEST_F(SiteCheckerTest, NoticesServersThatTakeDifferentMessages) {
  const std::vector<wire::SiteData> came = {data(0, 1, {message(1, 1), message(1, 2)})};
  execute({1, 0}, 1, came, {{0, 1}, {0, 2}});
  execute({1, 1}, 1, came, {{0, 1}});
  EXPECT_EQ(found(), "one site");
}

TEST_F(SiteCheckerTest, NoticesDifferentRootsAlsoInShares) {
  execute({0, 0}, 1);
  wire::Share share;
  share.set_batch(1);
  share.set_root("root");
  share.set_leaf_count(kLeaves);
  step::Outgoing outgoing;
  outgoing.kind = wire::KIND_SHARE;
  outgoing.body = share.SerializeAsString();
  checker_.server_sent({0, 0}, outgoing);
  send({0, 1}, data(0, 1, {message(1, 1)}));
  EXPECT_EQ(found(), "");
  share.set_root("another root");
  outgoing.body = share.SerializeAsString();
  checker_.server_sent({0, 2}, outgoing);
  EXPECT_EQ(found(), "one voice");
}

TEST_F(SiteCheckerTest, NoticesTwoMessagesInOnePlace) {
  execute({0, 0}, 1);
  send({0, 0}, data(0, 1, {message(1, 1, "a"), message(2, 1, "b")}));
  EXPECT_EQ(found(), "");
  send({0, 1}, data(0, 1, {message(1, 1, "b")}));
  EXPECT_EQ(found(), "one voice");
}

TEST_F(SiteCheckerTest, NoticesWordsOfABatchThatNobodyExecuted) {
  execute({0, 0}, 1);
  send({0, 0}, data(0, 2, {message(1, 1)}));
  EXPECT_EQ(found(), "one voice");
}

TEST_F(SiteCheckerTest, NoticesAMessageThatIsTakenTwice) {
  const std::vector<wire::SiteData> came = {data(0, 1, {message(1, 1)})};
  execute({1, 0}, 1, came, {{0, 1}});
  EXPECT_EQ(found(), "");
  execute({1, 0}, 2, came, {{0, 1}});
  EXPECT_EQ(found(), "links");
}

TEST_F(SiteCheckerTest, NoticesAGapThatNoSkipStandsFor) {
  execute({1, 0}, 1, {data(0, 1, {skip(1, 3), message(1, 4)})}, {{0, 3}, {0, 4}});
  EXPECT_EQ(found(), "");
  execute({1, 0}, 2, {data(0, 1, {message(1, 6)})}, {{0, 6}});
  EXPECT_EQ(found(), "links");
}

TEST_F(SiteCheckerTest, NoticesMessagesThatSwapPlaces) {
  const std::vector<wire::SiteData> came = {data(0, 1, {message(1, 1), message(1, 2)})};
  execute({1, 0}, 1, came, {{0, 2}, {0, 1}});
  EXPECT_EQ(found(), "links");
}

TEST_F(SiteCheckerTest, NoticesAMessageThatWasSaidOtherwise) {
  execute({0, 0}, 1);
  send({0, 0}, data(0, 1, {message(1, 1, "a")}));
  execute({1, 0}, 1, {data(0, 1, {message(1, 1, "b")})}, {{0, 1}});
  EXPECT_EQ(found(), "one voice");
}

TEST_F(SiteCheckerTest, ASiteOfLiarsMaySayAnything) {
  checker_.distrust(0);
  execute({1, 0}, 1, {data(0, 1, {message(1, 1, "a")})}, {{0, 1}});
  execute({1, 0}, 2, {data(0, 1, {message(1, 1, "b"), message(1, 2)})}, {{0, 2}});
  EXPECT_EQ(found(), "");
  execute({1, 0}, 3, {data(0, 1, {message(1, 2)})}, {{0, 2}});
  EXPECT_EQ(found(), "links") << "its messages are numbered like any others";
}

TEST_F(SiteCheckerTest, NoticesAnAcknowledgementOfWhatWasNotTaken) {
  const wire::SiteData came = data(0, 1, {message(1, 1)});
  execute({1, 0}, 1);
  execute({1, 0}, 2, {came}, {{0, 1}});
  send({1, 0}, data(1, 2, {acknowledgement(0, 1)}), {0, 0});
  EXPECT_EQ(found(), "");
  send({1, 0}, data(1, 1, {acknowledgement(0, 1)}), {0, 0});
  EXPECT_EQ(found(), "acknowledged") << "it was taken later";
}

TEST_F(SiteCheckerTest, LetsASiteAcknowledgeWhatAByzantineSiteMadeItSkip) {
  checker_.distrust(0);
  execute({1, 0}, 1);
  send({1, 0}, data(1, 1, {acknowledgement(0, 5)}), {0, 0});
  EXPECT_EQ(found(), "");
  execute({1, 0}, 2, {data(0, 1, {message(1, 6)})}, {{0, 6}});
  EXPECT_EQ(found(), "");
  send({1, 0}, data(1, 2, {acknowledgement(2, 5)}), {2, 0});
  EXPECT_EQ(found(), "acknowledged");
}

TEST_F(SiteCheckerTest, NoticesAnAcknowledgementOfWhatIsNotDurable) {
  Sequence durable = 1;
  checker_.look_at_disks(
      [&](SiteId site, Sequence batch) { return site == 1 && batch <= durable; });
  execute({1, 0}, 1);
  execute({1, 0}, 2);
  send({1, 0}, data(1, 1, {acknowledgement(0, 0)}), {0, 0});
  EXPECT_EQ(found(), "");
  send({1, 0}, data(1, 2, {acknowledgement(0, 0)}), {0, 0});
  EXPECT_EQ(found(), "acknowledged");
}

TEST_F(SiteCheckerTest, NoticesWhoHoldsMoreToBeAcknowledgedThanWasTaken) {
  execute({1, 0}, 1, {data(0, 1, {message(1, 1)})}, {{0, 1}});
  wire::StatusReply status;
  wire::LinkStatus* link = status.add_links();
  link->set_site(1);
  link->set_acked(1);
  checker_.server_status({0, 0}, status);
  EXPECT_EQ(found(), "");
  link->set_acked(2);
  checker_.server_status({0, 0}, status);
  EXPECT_EQ(found(), "acknowledged");
}

TEST_F(SiteCheckerTest, FollowsTheLinksOfARebuiltSiteAgainOnceItVotes) {
  execute({1, 0}, 1, {data(0, 1, {message(1, 1)})}, {{0, 1}});
  checker_.site_lost_memory(1);
  checker_.server_started({1, 0});
  execute({1, 0}, 1, {data(0, 2, {message(1, 5)})}, {{0, 5}});
  send({1, 0}, data(1, 1, {acknowledgement(0, 7)}), {0, 0});
  wire::AgreementMessage vote;
  vote.mutable_accept()->set_sequence(9);
  wire::Leaf leaf = message(0, 100, vote.SerializeAsString());
  leaf.set_type(wire::LEAF_MESSAGE);
  send({1, 0}, data(1, 1, {leaf}), {0, 0});
  execute({1, 0}, 2, {data(0, 3, {message(1, 8)})}, {{0, 8}});
  EXPECT_EQ(found(), "");
  send({1, 0}, data(1, 2, {acknowledgement(0, 9)}), {0, 0});
  EXPECT_EQ(found(), "acknowledged");
  violations_.clear();
  execute({1, 0}, 3, {data(0, 4, {message(1, 10)})}, {{0, 10}});
  EXPECT_EQ(found(), "links");
}

}  // namespace
}  // namespace steward::sim
