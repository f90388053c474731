// Seeds: servers of a site crash, are away, lose their disks or run on old copies of them, at most
// as many at a time as may. None votes again before it knows that it has forgotten something, and
// nobody who has not is told so.
#include <gtest/gtest.h>

#include <random>

#include "server/ordering/testing/introduced_site.h"

namespace steward::ordering {
namespace {

using State = Readmission::State;

struct Size {
  std::uint32_t peers;
  std::uint32_t faults;
  bool byzantine;
  bool by_reach = false;
};

class Forgetting {
 public:
  Forgetting(const Size& size, std::uint64_t seed)
      : size_(size),
        random_(seed),
        site_(size.peers, size.faults, size.byzantine, size.by_reach),
        servers_(size.peers) {
    // Nobody is gone for good, so all can be waited for.
    site_.patience = Duration::max();
    if (size.by_reach) site_.least_reach = {0, stable_};
    for (ServerIndex server = 0; server < size.peers; ++server) start(server);
  }

  void trouble() {
    for (int step = 0; step < 60; ++step) {
      const auto server = static_cast<ServerIndex>(random_() % size_.peers);
      switch (random_() % 10) {
        case 0:
          stop(server);
          break;
        case 1:
        case 2:
          start(server);
          break;
        case 3:
          servers_[server].copy = {site_.disk(server), servers_[server].heard};
          break;
        case 4:
          lose_disk(server);
          break;
        case 5:
          cut(server, random_() % 2 == 0);
          break;
        default:
          vote(server);
      }
      for (std::uint64_t some = random_() % 20; some > 0; --some) site_.step();
      if (random_() % 2 == 0) tick();
      look();
    }
  }

  // Everybody is back, and the site goes on. An operator ends the wait for those without a disk.
  void heal() {
    site_.cut.clear();
    for (ServerIndex server = 0; server < size_.peers; ++server) stop(server);
    for (ServerIndex server = 0; server < size_.peers; ++server) start(server);
    for (int round = 0; round < 20; ++round) {
      tick();
      for (ServerIndex server = 0; server < size_.peers; ++server)
        site_.declare_awaited_gone(server);
      for (ServerIndex server = 0; server < size_.peers; ++server) vote(server);
      stable_ += kInterval;
      for (ServerIndex server = 0; server < size_.peers; ++server) stand(server);
      look();
    }
    for (ServerIndex server = 0; server < size_.peers; ++server) {
      EXPECT_EQ(site_.state(server), State::kVoting) << "server " << server;
    }
  }

 private:
  struct Server {
    bool up = false;
    std::uint64_t heard = 0;  // so many of its votes have others heard
    std::uint64_t known = 0;  // of which its disk holds so many
    std::uint64_t lost = 0;   // when its disk was exchanged, or it was last taken for intact
    bool exchanged = false;   // since it last voted
    bool ever = false;        // exchanged: one that was away may remember what came to nothing
    std::pair<Disk, std::uint64_t> copy;
  };

  void start(ServerIndex server) {
    if (std::exchange(servers_[server].up, true)) return;
    site_.start(server);
    stand(server);
  }
  void stop(ServerIndex server) {
    site_.stop(server);
    servers_[server].up = false;
  }
  void stand(ServerIndex server) { site_.stand(server, 0, stable_); }
  void tick() {
    for (ServerIndex server = 0; server < size_.peers; ++server) {
      if (servers_[server].up) site_.tick(server);
    }
  }
  void cut(ServerIndex server, bool off) {
    for (const ServerIndex other : site_.all_but(server)) {
      if (off && random_() % 2 == 0) site_.cut.insert({server, other});
      if (!off) site_.cut.erase({server, other}), site_.cut.erase({other, server});
    }
  }

  void lose_disk(ServerIndex server) {
    std::uint32_t others = 0;
    for (const ServerIndex other : site_.all_but(server)) others += servers_[other].exchanged;
    if (others >= size_.faults) return;
    stop(server);
    Server& one = servers_[server];
    const bool wiped = random_() % 2 == 0;
    if (wiped) {
      site_.wipe(server);
    } else {
      site_.put_disk(server, one.copy.first);
    }
    one.known = wiped ? 0 : one.copy.second;
    one.lost = site_.lost(server);
    one.exchanged = true;
    one.ever = true;
  }

  // Heard by a quorum, or it does not matter.
  void vote(ServerIndex server) {
    Server& one = servers_[server];
    if (!one.up || !site_.at(server).voting()) return;
    std::set<ServerIndex> hear;
    for (const ServerIndex other : site_.all_but(server)) {
      const bool apart = site_.cut.contains({server, other}) || site_.cut.contains({other, server});
      if (servers_[other].up && !apart) hear.insert(other);
    }
    const Quorums quorums{size_.peers, size_.faults, size_.byzantine};
    if (hear.size() + 1 < quorums.quorum()) return;
    const bool counts = site_.heard_by(server, hear).size() + 1 >= quorums.quorum();
    if (counts) one.known = ++one.heard;
  }

  void look() {
    for (ServerIndex server = 0; server < size_.peers; ++server) {
      Server& one = servers_[server];
      if (!one.up) continue;
      const bool told = site_.lost(server) > one.lost;
      EXPECT_TRUE(one.ever || !told) << "server " << server << " forgot nothing";
      EXPECT_FALSE(site_.at(server).is_outvoted()) << "server " << server;
      if (!site_.at(server).voting()) continue;
      EXPECT_TRUE(told || one.known >= one.heard) << "server " << server << " forgot";
      one.known = one.heard;
      one.lost = site_.lost(server);
      one.exchanged = false;
    }
  }

  const Size size_;
  std::mt19937_64 random_;
  Site site_;
  std::vector<Server> servers_;
  Sequence stable_ = kInterval;
};

constexpr std::uint64_t kSeeds = 300;

class Swarms : public ::testing::TestWithParam<Size> {};

TEST_P(Swarms, WhoForgotKnowsIt) {
  for (std::uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Forgetting site(GetParam(), seed);
    site.trouble();
    site.heal();
  }
}

INSTANTIATE_TEST_SUITE_P(Sites, Swarms,
                         ::testing::Values(Size{4, 1, true}, Size{7, 2, true},
                                           Size{4, 1, true, true}, Size{3, 1, false},
                                           Size{5, 2, false}, Size{4, 1, false}),
                         [](const auto& one) {
                           return (one.param.by_reach    ? "Steward"
                                   : one.param.byzantine ? "Pbft"
                                                         : "Paxos") +
                                  std::to_string(one.param.peers);
                         });

}  // namespace
}  // namespace steward::ordering
