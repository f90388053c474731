// The pair of a link and the leader site keep their roles only at about the speed of correct ones
// (docs/protocols/pace.md#links).
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <numeric>
#include <ostream>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "pace_case.h"

namespace steward::sim {
namespace {

// Each forwarder delays what it sends to other sites, and each peer what it receives from them.
struct SlowEnds {
  std::string name;
  std::vector<ServerId> forwarders;
  std::vector<ServerId> peers;

  bool slow_down(ServerId from, ServerId to) const {
    return from.site != to.site &&
           std::ranges::count(forwarders, from) + std::ranges::count(peers, to) > 0;
  }
};

// Site 0 leads, and each link begins between the servers 0 of its two sites.
std::vector<SlowEnds> placements_of_slow_ends() {
  return {{"ForwarderOfLeaderSite", {{0, 0}}, {}},
          {"ForwarderOfOtherSite", {{1, 0}}, {}},
          {"PeerOfLeaderSite", {}, {{0, 0}}},
          {"PeerOfOtherSite", {}, {{1, 0}}},
          {"BothEndsOfEachLink", {{0, 0}, {1, 0}, {2, 0}}, {{0, 0}, {1, 0}, {2, 0}}},
          {"OneEndOfEachNextPair", {{0, 0}, {1, 1}, {2, 2}}, {{0, 0}, {1, 1}, {2, 2}}}};
}

void PrintTo(const SlowEnds& ends, std::ostream* out) { *out << ends.name; }

class PaceOfLinks : public PaceCase {
 protected:
  void attack(ClusterConfig config, const SlowEnds& ends, Duration delay) {
    begin(std::move(config));
    measure_baseline(400ms);
    std::set<ServerId> faulty(ends.forwarders.begin(), ends.forwarders.end());
    faulty.insert(ends.peers.begin(), ends.peers.end());
    if (config_.sites[0].quorums().byzantine) cover_up({faulty.begin(), faulty.end()});
    delay_messages([ends, delay](ServerId from, ServerId to, const wire::Envelope& message) {
      const bool is_meant = message.kind() == wire::KIND_SITE_DATA && ends.slow_down(from, to);
      return is_meant ? delay : Duration(0);
    });
  }

  bool uses(const SlowEnds& ends) {
    return std::ranges::any_of(correct_servers(), [&](ServerId id) {
      const wire::StatusReply reply = status(id);
      return std::ranges::any_of(reply.links(), [&](const wire::LinkStatus& link) {
        return ends.slow_down({id.site, link.forwarder()}, {link.site(), link.peer()});
      });
    });
  }

  void expect_only_pairs_with(const SlowEnds& ends) {
    Holders guilty;
    for (const auto& [from, sender] : world_->machines()) {
      for (const auto& [to, receiver] : world_->machines()) {
        if (ends.slow_down(from, to)) guilty.insert(link_name(from, to));
      }
    }
    for (const std::string& holder : replaced()) EXPECT_TRUE(guilty.contains(holder)) << holder;
  }

  void expect_replaced(ClusterConfig config, const SlowEnds& ends, const Holders& first_pairs) {
    attack(std::move(config), ends, 300ms);
    EXPECT_TRUE(run_until([&] { return !uses(ends); }, 10s));
    run(600ms);
    EXPECT_GE(ratio_in(600ms), 0.9);
    EXPECT_TRUE(std::ranges::includes(replaced(), first_pairs))
        << testing::PrintToString(replaced());
    expect_only_pairs_with(ends);
  }

  void expect_forwarder_replaced(ClusterConfig config) {
    expect_replaced(std::move(config), {"", {{0, 0}}, {}}, {"link 0.0 to 1.0", "link 0.0 to 2.0"});
  }

  void expect_peer_replaced(ClusterConfig config) {
    expect_replaced(std::move(config), {"", {}, {{0, 0}}}, {"link 1.0 to 0.0", "link 2.0 to 0.0"});
  }
};

TEST_F(PaceOfLinks, ReplacesASlowForwarder) { expect_forwarder_replaced(test_cluster(3, 4)); }

TEST_F(PaceOfLinks, ReplacesASlowPeer) { expect_peer_replaced(test_cluster(3, 4)); }

TEST_F(PaceOfLinks, ReplacesASlowForwarderBetweenPaxosSites) {
  expect_forwarder_replaced(test_cluster(3, 3, LocalProtocol::kPaxos));
}

TEST_F(PaceOfLinks, ReplacesASlowPeerBetweenPaxosSites) {
  expect_peer_replaced(test_cluster(3, 3, LocalProtocol::kPaxos));
}

// The forwarder was kept the last time, but now no quorum can vote without it.
TEST_F(PaceOfLinks, ReplacesASecondSlowPeerWhileASenderIsDown) {
  expect_peer_replaced(test_cluster(3, 3, LocalProtocol::kPaxos));
  Random random(1);
  world_->machine({1, 2}).crash(random);
  const SlowEnds second{"", {}, {{0, 1}}};
  delay_messages([second](ServerId from, ServerId to, const wire::Envelope& message) {
    return message.kind() == wire::KIND_SITE_DATA && second.slow_down(from, to) ? 300ms : 0ms;
  });
  ASSERT_TRUE(uses(second));
  EXPECT_TRUE(run_until([&] { return !uses(second); }, 30s));
}

TEST_F(PaceOfLinks, ReplacesASlowForwarderBetweenTrustedSites) {
  expect_forwarder_replaced(test_cluster(3, 3, LocalProtocol::kTrusted));
}

TEST_F(PaceOfLinks, ReplacesASlowPeerBetweenTrustedSites) {
  expect_peer_replaced(test_cluster(3, 3, LocalProtocol::kTrusted));
}

// A round trip lasts longer than the pause between two questions to the only receiver.
TEST_F(PaceOfLinks, ReplacesASlowForwarderToASingleServerThatIsFarAway) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.sites[0] = test_cluster(3, 4).sites[0];
  config.topology.wide.latency = 170ms;
  begin(config);
  delay_messages([](ServerId from, ServerId to, const wire::Envelope& message) {
    const bool is_meant = from == ServerId{0, 0} && to.site != 0;
    return is_meant && message.kind() == wire::KIND_SITE_DATA ? 600ms : 0ms;
  });
  const Holders guilty{"link 0.0 to 1.0", "link 0.0 to 2.0"};
  run_until_replaced(guilty, 10s);
  EXPECT_EQ(replaced(), guilty);
}

// Late acknowledgements make the reverse links look slow, but those must keep their pairs.
TEST_F(PaceOfLinks, ReplacesAForwarderThatDelaysOnlyAcknowledgements) {
  begin(test_cluster(3, 4));
  measure_baseline(400ms);
  corrupt({{1, 0}}, [](const Scene& scene, Parcel parcel, std::vector<Parcel>& out) {
    wire::SiteData data;
    if (parcel.message.kind != wire::KIND_SITE_DATA || parcel.to.site == scene.self.site ||
        !data.ParseFromString(parcel.message.body)) {
      return out.push_back(std::move(parcel));
    }
    for (const bool is_ack : {false, true}) {
      wire::SiteData part = data;
      part.clear_leaves();
      for (const wire::Leaf& leaf : data.leaves()) {
        if ((leaf.type() == wire::LEAF_ACK) == is_ack) *part.add_leaves() = leaf;
      }
      parcel.message.body = part.SerializeAsString();
      parcel.delay = is_ack ? 1500ms : 0ms;
      if (part.leaves_size() > 0) out.push_back(parcel);
    }
  });
  const Holders guilty{"link 1.0 to 0.0", "link 1.0 to 2.0"};
  run_until_replaced(guilty, 10s);
  EXPECT_GE(ratio_in(600ms), 0.9);
  EXPECT_EQ(replaced(), guilty);
}

class PaceOfDelayedLinks : public PaceOfLinks,
                           public testing::WithParamInterface<std::tuple<SlowEnds, int>> {
 public:
  static std::string name(const testing::TestParamInfo<ParamType>& run) {
    return std::get<0>(run.param).name + std::to_string(std::get<1>(run.param));
  }
};

// The pairs may stay or go. The worst delay is the one just within the allowance.
TEST_P(PaceOfDelayedLinks, LeavesHalfOfTheThroughput) {
  const SlowEnds& ends = std::get<0>(GetParam());
  const Duration delay = std::get<1>(GetParam()) * 1ms;
  attack(test_cluster(3, 4), ends, delay);
  run(2s);
  // If a short delay has caused no debt, the rest of the 30 seconds would change nothing.
  const bool is_tolerated = delay < 100ms && highest_debt() == Duration(0);
  if (!is_tolerated) run_until([&] { return !uses(ends); }, 28s);
  run(delay + 400ms);
  EXPECT_GE(ratio_in(1s), 0.5);
  expect_only_pairs_with(ends);
}

INSTANTIATE_TEST_SUITE_P(PaceSweep, PaceOfDelayedLinks,
                         testing::Combine(testing::ValuesIn(placements_of_slow_ends()),
                                          testing::Values(10, 25, 45, 200, 2500)),
                         PaceOfDelayedLinks::name);

class PaceOfLeaderSite : public PaceCase {
 protected:
  static void pass_on(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) {
    out.push_back(std::move(parcel));
  }

  void begin_in_four_sites(LocalProtocol protocol) {
    const bool is_single = protocol == LocalProtocol::kSingle;
    begin(test_cluster(4, is_single ? 1 : 4, protocol, WideProtocol::kPbft),
          with_users(is_single ? 12 : 16));
  }

  // Site 0 is Byzantine from now on, and delays all that it sends to its victims. A single victim
  // could learn the order from the other sites, so site 0 also delays the updates of that one.
  void slow_down_site(Duration delay, const std::set<SiteId>& victims) {
    world_->corruption().corrupt_site(0, std::make_unique<Rewriting>(pass_on));
    measure_baseline(600ms);
    delay_messages([delay, victims](ServerId from, ServerId to, const wire::Envelope& message) {
      const bool is_forward = message.kind() == wire::KIND_FORWARD;
      const bool is_meant = is_forward
                                ? to.site == 0 && victims.size() == 1 && victims.contains(from.site)
                                : from.site == 0 && victims.contains(to.site);
      return is_meant ? delay : Duration(0);
    });
  }

  void expect_replaced(LocalProtocol protocol) {
    begin_in_four_sites(protocol);
    slow_down_site(1s, {1, 2, 3});
    run_until_replaced({"site 0"}, 8500ms);
    run(1500ms);
    EXPECT_GE(ratio_in(1s), 0.9);
    EXPECT_EQ(replaced(), Holders{"site 0"});
  }

  void withhold_proposals_from_site_2(const ClusterConfig& config) {
    begin(config);
    world_->corruption().corrupt_site(0, std::make_unique<Rewriting>(pass_on));
    delay_messages([](ServerId from, ServerId to, const wire::Envelope& /*message*/) {
      return from.site == 0 && to.site == 2 ? 2s : 0s;
    });
    run(8s);
  }

  // The budget of the leader site is shortened, so that the run can last longer than one.
  void expect_no_site_deposed(const std::vector<ServerId>& faulty, Delay delay) {
    ClusterConfig config = test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
    config.timeouts.wide_view_change = 2s;
    begin(config, with_users(16));
    cover_up(faulty);
    delay_messages(std::move(delay));
    EXPECT_GT(std::ranges::max(latencies_in(4s)) / 1ms, 400) << "the attack has no effect";
    expect_nobody_replaced();
  }
};

TEST_F(PaceOfLeaderSite, ReplacesASingleServerThatDelaysEveryone) {
  expect_replaced(LocalProtocol::kSingle);
}

// A round trip lasts longer than the pause between two echoes to the same server.
TEST_F(PaceOfLeaderSite, ReplacesASingleServerThatIsFarAway) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.topology.wide.latency = 140ms;
  begin(config);
  run(1s);
  slow_down_site(1800ms, {1, 2, 3});
  run_until_replaced({"site 0"}, 15s);
  EXPECT_EQ(replaced(), Holders{"site 0"});
}

TEST_F(PaceOfLeaderSite, ReplacesAPbftSiteThatDelaysEveryone) {
  expect_replaced(LocalProtocol::kPbft);
}

// The leader site orders the victim's updates at once, so no other site can find it slow.
TEST_F(PaceOfLeaderSite, CannotDelayASiteByKeepingItsProposalsFromIt) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.ordering.wide_window = 64;  // The victim then lags beyond the leader site's allowance.
  withhold_proposals_from_site_2(config);
  const auto answered = [this](SiteId site) {
    return world_->clients(site).update_latencies().size();
  };
  const std::size_t victim = answered(2);
  const std::size_t other = answered(1);
  run(4s);
  EXPECT_GE(4 * (answered(2) - victim), 3 * (answered(1) - other));
  EXPECT_EQ(status({1, 0}).wide_view(), 0U);
}

// The victim asks for batches once it lags by a window, and so may never suspect the leader site.
TEST_F(PaceOfLeaderSite, GainsAtMostItsAllowanceByThatWithTheDefaultWindow) {
  withhold_proposals_from_site_2(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft));
  run(4s);
  const auto recent_mean = [this](SiteId site) {
    constexpr int kRecent = 30;
    const auto& all = world_->clients(site).update_latencies();
    if (std::ssize(all) < kRecent) throw std::length_error("the site has had too few answers");
    return std::accumulate(all.end() - kRecent, all.end(), Duration(0)) / kRecent;
  };
  const Duration allowance = 2 * longest_latency(config_) + 100ms;
  EXPECT_LE((recent_mean(2) - recent_mean(1)) / 1ms, allowance / 1ms);
}

TEST_F(PaceOfLeaderSite, IsNotBlamedForSlowEntryServers) {
  expect_no_site_deposed({{1, 3}, {2, 3}, {3, 3}},
                         [](ServerId from, ServerId, const wire::Envelope& message) {
                           const bool is_meant = from.site != 0 && from.server == 3;
                           return is_meant && message.kind() == wire::KIND_FORWARD ? 1800ms : 0ms;
                         });
}

TEST_F(PaceOfLeaderSite, IsNotBlamedForOneSlowReceiver) {
  expect_no_site_deposed({{0, 3}}, [](ServerId from, ServerId to, const wire::Envelope& message) {
    const bool is_meant = from.site != 0 && to == ServerId{0, 3};
    return is_meant && message.kind() == wire::KIND_FORWARD ? 1800ms : 0ms;
  });
}

// The bad client sends updates out of turn, which the leader site orders in vain.
TEST_F(PaceOfLeaderSite, IsNotBlamedForUpdatesThatCameOutOfTurn) {
  WorldOptions options = with_users(8);
  options.bad_clients = 1;
  begin(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft), options);
  run(8s);
  expect_calm();
}

class PaceOfDelayedSites : public PaceOfLeaderSite, public testing::WithParamInterface<int> {
 protected:
  void expect_half_of_the_throughput(const std::set<SiteId>& victims) {
    const Duration delay = GetParam() * 1ms;
    begin_in_four_sites(LocalProtocol::kSingle);
    slow_down_site(delay, victims);
    run_until_replaced({"site 0"}, 30s);
    run(2 * delay);
    EXPECT_GE(ratio_in(3s), 0.5);
    EXPECT_TRUE(std::ranges::includes(Holders{"site 0"}, replaced()));
  }
};

TEST_P(PaceOfDelayedSites, LeavesHalfOfTheThroughputIfAllAreDelayed) {
  expect_half_of_the_throughput({1, 2, 3});
}

TEST_P(PaceOfDelayedSites, LeavesHalfOfTheThroughputIfOneIsDelayed) {
  expect_half_of_the_throughput({1});
}

INSTANTIATE_TEST_SUITE_P(PaceSweep, PaceOfDelayedSites,
                         testing::Values(50, 150, 200, 230, 300, 1500),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
