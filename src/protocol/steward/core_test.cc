#include "protocol/steward/core.h"

#include <gtest/gtest.h>

#include "protocol/steward/rounds.h"
#include "protocol/steward/testing/sites.h"

namespace steward::hierarchy {
namespace {

TEST(StewardCore, OrdersWhatIsAskedForEverywhere) {
  Sites sites({});
  sites.ask(40);
  EXPECT_TRUE(sites.run_until_done(60s)) << sites.standings();
  for (const ServerId server : sites.servers()) {
    EXPECT_EQ(sites.core(server).progress().view, ViewPair{}) << to_string(server);
  }
}

// One Proposal to each other site, and one Accept from each of them to each other.
TEST(StewardCore, CrossesTheWideAreaAsOftenAsItMust) {
  SitesOptions options;
  options.sites = 5;
  Sites sites(options);
  sites.ask(10);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  EXPECT_EQ(sites.wide_words("proposal"), 10u * 4);
  EXPECT_EQ(sites.wide_words("accept"), 10u * 4 * 4);
}

// The leader site and the followers hear of no Accept but through this representative.
TEST(StewardCore, ARepresentativeDistributesWhatAFollowerHasShownItAlone) {
  SitesOptions options;
  options.liars = {{1, 3}, {2, 0}};
  Sites sites(options);
  sites.set_word_mask([](ServerId, ServerId, const SiteWord&) { return false; });
  SiteWordPtr proposal;
  sites.on_word([&](const SiteWordPtr& word) {
    if (word->body.has_proposal()) {
      proposal = word;
      sites.send_word_as({1, 3}, {1, 0}, word);
    } else if (word->body.has_accept() && word->site == 1) {
      proto::ServerMessage message;
      message.mutable_ordered()->set_proposal(proposal->certificate);
      message.mutable_ordered()->add_accepts(word->certificate);
      sites.send_as({1, 3}, {1, 0}, message, proposal->batch);
    }
  });
  sites.ask(1);
  sites.run_for(4 * options.wide_delay);  // Reconciliation takes longer.
  EXPECT_EQ(sites.executed({1, 1}), 1U);
  EXPECT_EQ(sites.executed({0, 1}), 1U);
}

TEST(StewardCore, ADeadRepresentativeIsReplacedAnywhere) {
  for (SiteId site = 0; site < 3; ++site) {
    Sites sites({});
    sites.ask(5);
    ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
    sites.crash({site, 0});
    sites.ask(5);
    EXPECT_TRUE(sites.run_until_done(60s)) << "site " << site << sites.standings();
  }
}

TEST(StewardCore, ALeaderSiteThatIsCutOffIsReplacedAndComesBack) {
  Sites sites({});
  sites.ask(5);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  sites.cut_site(0, true);
  sites.ask(50);
  EXPECT_TRUE(sites.run_until_done(120s)) << sites.standings();
  sites.cut_site(0, false);
  sites.ask(5);
  EXPECT_TRUE(sites.run_until_done(60s)) << sites.standings();
}

TEST(StewardCore, AllAtOnceComeBackFromTheirDisks) {
  Sites sites({});
  sites.ask(100);
  sites.run_for(300ms);
  for (const ServerId server : sites.servers()) sites.crash(server);
  for (const ServerId server : sites.servers()) sites.restart(server);
  EXPECT_TRUE(sites.run_until_done(120s)) << sites.standings();
}

// A representative repeats its PrePrepare if a crash has taken its Proposal. Nobody lies here, and
// the masks only watch.
TEST(StewardCore, AFollowerReturnsTheProposalWhenThePrePrepareIsRepeated) {
  SitesOptions options;
  options.liars = {{0, 0}, {0, 1}};
  Sites sites(options);
  std::pair<proto::ServerMessage, wire::BatchPtr> pre_prepare;
  sites.set_mask([&](ServerId, ServerId, proto::ServerMessage& body, wire::BatchPtr& batch) {
    if (body.has_pre_prepare()) pre_prepare = {body, batch};
    return true;
  });
  sites.cut_site(0, true);
  sites.ask(1);
  sites.run_for(50ms);
  bool is_returned = false;
  sites.set_word_mask([&](ServerId from, ServerId to, const SiteWord& word) {
    is_returned |= from == ServerId{0, 1} && to == ServerId{0, 0} && word.body.has_proposal();
    return true;
  });
  sites.send_as({0, 0}, {0, 1}, pre_prepare.first, pre_prepare.second);
  sites.run_for(10ms);
  EXPECT_TRUE(is_returned);
}

// The journal paper's invariant 8.2 hangs on this: a lying representative shows a Proposal to one
// site alone, which orders it and is cut off. In the leader site there are prepare certificates for
// it and nothing else; the next leader site must hear of them.
TEST(StewardCore, APrepareCertificateCrossesGlobalViews) {
  SitesOptions options;
  options.liars = {{0, 0}};
  Sites sites(options);
  sites.set_word_mask([](ServerId, ServerId to, const SiteWord& word) {
    return !word.body.has_proposal() || to.site == 2;
  });
  sites.set_mask([](ServerId, ServerId, proto::ServerMessage& body, wire::BatchPtr&) {
    return body.has_pre_prepare();
  });
  sites.ask(1);
  while (sites.executed({2, 1}) == 0 && sites.now() < 10s) sites.run_for(1ms);
  ASSERT_EQ(sites.executed({2, 1}), 1u) << sites.standings();
  ASSERT_EQ(sites.executed({1, 1}), 0u) << sites.standings();
  sites.cut_site(2, true);
  for (const ServerId server : sites.servers()) sites.expire(server, TimeOuts::kGlobal);
  sites.ask(3);
  EXPECT_TRUE(sites.run_until_done(120s)) << sites.standings();
  EXPECT_GT(sites.core({1, 1}).progress().view.global, 0u);
  sites.cut_site(2, false);
  sites.ask(1);
  EXPECT_TRUE(sites.run_until_done(120s)) << sites.standings();
}

// The others of its site show it, though they have started again since and wait for the next one.
TEST(StewardCore, WhoMissedAGlobalViewIsTakenAlong) {
  Sites sites({});
  const ServerId late{1, 3};
  sites.cut_server(late, true);
  sites.ask(2);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  for (const ServerId server : sites.servers()) {
    if (server != late) sites.expire(server, TimeOuts::kGlobal);
  }
  sites.ask(2);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  sites.cut_site(1, true);
  sites.crash({1, 2});
  for (const ServerId server : {ServerId{1, 0}, ServerId{1, 1}}) {
    ASSERT_EQ(sites.core(server).progress().view.global, 1u);
    sites.crash(server);
    sites.restart(server);
    sites.expire(server, TimeOuts::kGlobal);
  }
  sites.cut_server(late, false);
  sites.run_for(5s);
  EXPECT_GE(sites.core(late).progress().view.global, 1u) << sites.standings();
}

// Less than a majority of sites does not decide who leads them.
TEST(StewardCore, ASiteAloneChangesNoGlobalView) {
  Sites sites({});
  sites.cut_site(1, true);
  sites.run_for(100ms);
  for (const ServerId server : sites.servers()) {
    if (server.site == 1) sites.expire(server, TimeOuts::kGlobal);
  }
  sites.run_for(5s);
  for (const ServerId server : sites.servers()) {
    EXPECT_EQ(sites.core(server).progress().view.global, 0u) << to_string(server);
    EXPECT_EQ(sites.core(server).progress().waits_for_global, server.site == 1);
  }
}

// Whatever made it believe that there is work: its vote may be needed.
TEST(StewardCore, WhoHasNoPatienceAloneGoesOnVoting) {
  for (const ServerId alone : {ServerId{0, 3}, ServerId{1, 3}}) {
    Sites sites({});
    sites.cut_site(2, true);
    sites.crash({alone.site, 2});
    sites.expire(alone, TimeOuts::kLocal);
    sites.expire(alone, TimeOuts::kGlobal);
    sites.run_for(100ms);
    EXPECT_TRUE(sites.core(alone).progress().waits_for_local);
    sites.ask(4);
    EXPECT_TRUE(sites.run_until_done(400ms)) << sites.standings();
    sites.run_for(100ms);
    EXPECT_FALSE(sites.core(alone).progress().waits_for_local);
    EXPECT_FALSE(sites.core(alone).progress().waits_for_global);
  }
}

// Each of two sites has waited for the next leader site, but not at the same time. A liar keeps
// what they said, and shows it when both are back.
TEST(StewardCore, SitesThatWereCutOffOneAfterTheOtherChangeNoGlobalView) {
  const ServerId liar{0, 3};
  SitesOptions options;
  options.liars = {liar};
  Sites sites(options);
  std::map<SiteId, SiteWordPtr> said;
  sites.on_word([&said](const SiteWordPtr& word) {
    if (word->body.has_global_view_change()) said[word->site] = word;
  });
  for (const SiteId away : {1U, 2U}) {
    sites.cut_site(away, true);
    for (int i = 0; i < 12; ++i) {
      sites.ask(1);
      ASSERT_TRUE(sites.run_until_done(1s)) << sites.standings();
      for (ServerIndex server = 0; server < 4; ++server) {
        sites.expire({away, server}, TimeOuts::kGlobal);
      }
      sites.run_for(500ms);
    }
    EXPECT_TRUE(sites.core({away, 1}).progress().waits_for_global);
    sites.cut_site(away, false);
    sites.ask(1);
    ASSERT_TRUE(sites.run_until_done(10s)) << sites.standings();
  }
  ASSERT_EQ(said.size(), 2U);
  for (const ServerId server : sites.servers()) {
    for (const auto& [site, word] : said) sites.send_word_as(liar, server, word);
  }
  sites.run_for(5s);
  for (const ServerId server : sites.servers()) {
    EXPECT_EQ(sites.core(server).progress().view.global, 0u) << sites.standings();
  }
}

// A liar completes the quorum for one server alone: that one takes the others along.
TEST(StewardCore, NobodyEntersALocalViewAlone) {
  SitesOptions options;
  options.liars = {{1, 0}};
  Sites sites(options);
  sites.set_mask([](ServerId, ServerId to, proto::ServerMessage& body, wire::BatchPtr&) {
    return !body.has_new_rep() || to == ServerId{1, 1};
  });
  for (ServerIndex server = 0; server < 3; ++server) sites.expire({1, server}, TimeOuts::kLocal);
  sites.run_for(50ms);
  for (ServerIndex server = 1; server < 4; ++server) {
    EXPECT_EQ(sites.core({1, server}).progress().view.local, 1u) << sites.standings();
  }
}

// What it has forgotten of how the view began nobody waits for.
TEST(StewardCore, WhoRestartsInALaterViewHasPatienceAtRest) {
  Sites sites({});
  sites.cut_site(0, true);
  sites.ask(3);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  sites.cut_site(0, false);
  sites.run_for(5s);
  for (SiteId site = 0; site < 3; ++site) {
    sites.crash({site, 3});
    sites.restart({site, 3});
  }
  sites.run_for(60s);
  for (const ServerId server : sites.servers()) {
    const Progress at = sites.core(server).progress();
    EXPECT_EQ(at.view.global, 1u) << sites.standings();
    EXPECT_FALSE(at.waits_for_local || at.waits_for_global) << sites.standings();
  }
}

// They have started again since they adopted it.
TEST(StewardCore, WhoMissedANewLocalViewGetsItFromDisks) {
  Sites sites({});
  const ServerId late{0, 3};
  sites.crash(late);
  for (ServerIndex server = 0; server < 3; ++server) sites.expire({0, server}, TimeOuts::kLocal);
  sites.run_for(1s);
  for (ServerIndex server = 0; server < 3; ++server) {
    ASSERT_TRUE(sites.core({0, server}).progress().constrained) << sites.standings();
    sites.crash({0, server});
    sites.restart({0, server});
  }
  sites.restart(late);
  sites.run_for(3s);
  EXPECT_EQ(sites.core(late).progress().view.local, 1u) << sites.standings();
  EXPECT_TRUE(sites.core(late).progress().constrained) << sites.standings();
}

// A site that was away for longer than the others keep what they ordered.
TEST(StewardCore, ASiteThatWasAwayForLongTakesASnapshot) {
  Sites sites({});
  sites.cut_site(2, true);
  sites.ask(200);
  ASSERT_TRUE(sites.run_until_done(120s)) << sites.standings();
  sites.cut_site(2, false);
  sites.ask(1);
  EXPECT_TRUE(sites.run_until_done(60s)) << sites.standings();
  EXPECT_GE(sites.core({2, 0}).progress().stable, 160u);
}

// Local reconciliation: nobody else is there to tell it.
TEST(StewardCore, AServerThatMissedSomethingGetsItFromItsSite) {
  Sites sites({});
  const ServerId late{1, 3};
  sites.cut_server(late, true);
  sites.ask(10);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  sites.cut_site(1, true);
  sites.cut_server(late, false);
  sites.run_for(3s);
  EXPECT_EQ(sites.executed(late), 10u) << sites.standings();
}

// Global reconciliation, of less than there is a snapshot for, while nobody asks for anything.
TEST(StewardCore, ASiteThatMissedSomethingGetsItFromOthers) {
  Sites sites({});
  sites.cut_site(2, true);
  sites.ask(10);
  ASSERT_TRUE(sites.run_until_done(60s)) << sites.standings();
  ASSERT_EQ(sites.executed({2, 0}), 0u);
  sites.cut_site(2, false);
  sites.run_for(5s);
  for (ServerIndex server = 0; server < 4; ++server) EXPECT_EQ(sites.executed({2, server}), 10u);
}

// Flow control: what nobody accepts is proposed up to the global window, by whoever represents it.
TEST(StewardCore, ALeaderSiteRunsNoFurtherAheadThanItsWindow) {
  SitesOptions options;
  Sites sites(options);
  for (const SiteId site : {1U, 2U}) sites.cut_site(site, true);
  sites.ask(3 * options.global_window);
  sites.run_for(5s);
  Sequence highest = 0;
  (void)sites.signed_by(0, [&highest](const proto::ServerMessage& body) {
    highest = std::max(highest, last_of(body.pre_prepare()));
    return false;
  });
  EXPECT_EQ(highest, options.global_window);
  for (const SiteId site : {1U, 2U}) sites.cut_site(site, false);
  EXPECT_TRUE(sites.run_until_done(120s)) << sites.standings();
}

// It would be another batch for sequences that it has given out already.
TEST(StewardCore, ARepresentativeThatRestartsRemembersWhatItProposed) {
  Sites sites({});
  sites.ask(3);
  sites.run_for(2ms);
  sites.crash({0, 0});
  sites.restart({0, 0});
  sites.ask(10);
  EXPECT_TRUE(sites.run_until_done(60s)) << sites.standings();
}

}  // namespace
}  // namespace steward::hierarchy
