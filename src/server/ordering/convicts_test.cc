#include "server/ordering/convicts.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class ConvictsTest : public PartTest {
 protected:
  using Servers = std::set<ServerIndex>;

  ConvictsTest()
      : PartTest({0, 1}, site::testing::cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)) {
    convicts_.follow();
  }

  void convict(std::uint32_t leader, bool is_site = false) {
    evidence_.keep({is_site, leader, leader, 1, "a", "proof of a"},
                   {is_site, leader, leader, 1, "b", "proof of b"});
    convicts_.follow();
  }
  void hear(ServerId from, const Servers& servers) {
    wire::Convicted message;
    for (const ServerIndex server : servers) message.add_servers(server);
    convicts_.on_message(from, message);
  }
  Servers told() {
    const std::vector<step::Outgoing> sent = take_sent(wire::KIND_PACE);
    EXPECT_EQ(sent.size(), 1U);
    const auto message = body_of<wire::PaceMessage>(sent.at(0));
    return {message.convicted().servers().begin(), message.convicted().servers().end()};
  }

  Convicts convicts_{epoch_, evidence_, box_};
};

TEST_F(ConvictsTest, OnlyEvidenceThatAnyServerCanCheckConvicts) {
  evidence_.keep(0, wire::OFFENCE_TWO_SHARES, {});
  evidence_.keep(2, wire::OFFENCE_FALSE_ACCUSATION, {});
  evidence_.keep(3, wire::OFFENCE_WRONG_SHARE, "not a signed share");
  EXPECT_EQ(box_.ignored(), Servers{});
  evidence_.keep(2, wire::OFFENCE_WRONG_DEAL, {});
  EXPECT_EQ(box_.ignored(), Servers{2});
  wire::StatusReply status;
  evidence_.add_status(status);
  for (const wire::Evidence& one : status.evidence()) EXPECT_EQ(one.ignored(), one.server() == 2);
}

TEST_F(ConvictsTest, AStoredShareOfRelease01MayBeOfAnotherDealing) {
  wire::Share share;
  share.set_share_epoch(1);
  const auto load = [&] {
    wire::SignedHeader header;
    header.set_body(share.SerializeAsString());
    wire::Evidence evidence;
    evidence.set_server(2);
    evidence.set_offence(wire::OFFENCE_WRONG_SHARE);
    evidence.set_header(header.SerializeAsString());
    evidence_.load({evidence});
  };
  load();
  EXPECT_EQ(box_.ignored(), Servers{});
  share.set_dealing("dealing");
  load();
  EXPECT_EQ(box_.ignored(), Servers{2});
}

TEST_F(ConvictsTest, IgnoresNobodyOnceMoreThanFServersAreConvicted) {
  convict(2);
  EXPECT_EQ(told(), Servers{2});
  convict(3);
  EXPECT_EQ(box_.ignored(), Servers{});
  EXPECT_EQ(told(), Servers{});
}

TEST_F(ConvictsTest, NeverIgnoresItself) {
  convict(1);
  EXPECT_EQ(box_.ignored(), Servers{});
}

TEST_F(ConvictsTest, SuspectsNoSiteOnceMoreThanFAreConvicted) {
  convict(2, true);
  EXPECT_TRUE(convicts_.is_site_convicted(2));
  EXPECT_EQ(box_.ignored(), Servers{});
  convict(3, true);
  EXPECT_FALSE(convicts_.is_site_convicted(2) || convicts_.is_site_convicted(3));
}

TEST_F(ConvictsTest, BelievesOnlyWhatACorrectServerOfAnotherSiteSays) {
  hear({1, 0}, {2});
  hear({1, 0}, {2});
  hear({2, 1}, {2});
  hear({1, 1}, {2, 3});  // A correct server names at most f.
  EXPECT_TRUE(convicts_.of_other_sites().empty());
  hear({1, 3}, {2});
  EXPECT_EQ(convicts_.of_other_sites(), (std::set<ServerId>{{1, 2}}));
  hear({1, 3}, {});
  EXPECT_TRUE(convicts_.of_other_sites().empty());
}

TEST_F(ConvictsTest, AByzantineSiteCannotNameEachOfItsServersInTurn) {
  std::set<ServerId> convicted;
  for (ServerIndex named = 0; named < 4; ++named) {
    for (ServerIndex sender = 0; sender < 4; ++sender) {
      hear({1, sender}, {});
      hear({1, sender}, {named});
    }
    convicted.merge(convicts_.of_other_sites());
  }
  EXPECT_EQ(convicted, (std::set<ServerId>{{1, 0}}));
}

TEST_F(ConvictsTest, SkipsAViewOnlyTogetherWithAQuorum) {
  hear({0, 0}, {2});
  convict(2);
  (void)told();
  EXPECT_FALSE(convicts_.skips(2, 2));
  EXPECT_EQ(told(), Servers{2});
  hear({0, 3}, {2});
  EXPECT_TRUE(convicts_.skips(2, 2));
  EXPECT_FALSE(convicts_.skips(3, 3));
  EXPECT_TRUE(take_sent(wire::KIND_PACE).empty());
}

}  // namespace
}  // namespace steward::ordering
