// For tests: servers of a site as far as readmission goes, that hear one another and restart.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "server/ordering/recovery/readmission.h"

namespace steward::ordering {

inline constexpr Sequence kInterval = 8;   // between its checkpoints
inline constexpr int kPatienceTicks = 10;  // These make up kPatience.
inline constexpr Duration kPatience{1'000'000};

struct Disk : Readmission::Stored {
  bool is_admitted = false;
};

// What each has on disk, and who hears whom. A founding has admitted the disks, and has listed the
// first runs. A server whose disk is not admitted behaves as if it had just left its quarantine.
class Site {
 public:
  Site(std::uint32_t peers, std::uint32_t faults, bool byzantine, bool by_reach = false)
      : quorums_{peers, faults, byzantine}, by_reach_(by_reach), servers_(peers) {
    for (Server& one : servers_) one.disk.is_admitted = true;
  }

  void start(ServerIndex server) {
    Server& one = servers_[server];
    Readmission::Options options{server, quorums_, ++nonce_, kInterval, by_reach_, patience};
    if (std::exchange(one.is_listed, false)) options.confirmation = Confirmation::kGiven;
    if (!one.disk.is_admitted) options.confirmation = Confirmation::kByRecovery;
    one.run = std::make_unique<Readmission>(options, one.disk);
    Readmission::Actions actions;
    one.run->start(actions);
    perform(server, actions);
  }
  void start_all() {
    for (ServerIndex server = 0; server < quorums_.peers; ++server) start(server);
    run();
  }
  void stop(ServerIndex server) { servers_[server].run = nullptr; }
  void wipe(ServerIndex server) { put_disk(server, {}); }
  // The server gets a copy from the time of the founding, which nobody declares.
  void roll_back(ServerIndex server) { put_disk(server, {{}, /*is_admitted=*/true}); }
  void declare_copy(ServerIndex server) { servers_[server].disk.is_admitted = false; }
  Disk disk(ServerIndex server) const { return servers_[server].disk; }
  void put_disk(ServerIndex server, Disk disk) {
    stop(server);
    servers_[server].disk = std::move(disk);
    servers_[server].is_listed = false;
  }

  // Delivers until nothing is under way.
  void run() {
    while (step()) {
    }
  }
  // Delivers one message; false when there is none.
  bool step() {
    if (under_way_.empty()) return false;
    auto [from, to, message] = std::move(under_way_.front());
    under_way_.pop_front();
    Server& one = servers_[to];
    if (lie && message.has_hello() && liars.contains(to)) {
      wire::Introduction out;
      *out.mutable_answer() = lie(message.hello());
      under_way_.push_back({to, from, std::move(out)});
      return true;
    }
    if (!one.run || cut.contains({from, to}) || cut.contains({to, from})) return true;
    Readmission::Actions actions;
    const Bytes header = message.has_hello() && quorums_.byzantine ? "signed" : "";
    one.run->receive(from, {message, header}, one.standing, actions);
    perform(to, actions);
    return true;
  }
  void tick(ServerIndex server) {
    Readmission::Actions actions;
    servers_[server].run->on_timer(actions);
    perform(server, actions);
    run();
  }
  void lose_patience(ServerIndex server) {
    for (int ticks = 0; ticks < kPatienceTicks; ++ticks) tick(server);
  }
  void declare_gone(ServerIndex server, ServerIndex peer) {
    Readmission::Actions actions;
    servers_[server].run->declare_gone(peer, actions);
    perform(server, actions);
  }
  // The server asks once more, and an operator declares all for whom it then waits gone.
  void declare_awaited_gone(ServerIndex server) {
    tick(server);
    for (const ServerIndex peer : at(server).awaited_peers()) declare_gone(server, peer);
  }
  // `server` votes, and those that hear it take notice; some of it reaches their disks.
  void vote(ServerIndex server, const std::set<ServerIndex>& to) {
    EXPECT_EQ(heard_by(server, to), to);
  }
  // Likewise; returns for whom the vote counts.
  std::set<ServerIndex> heard_by(ServerIndex server, const std::set<ServerIndex>& to) {
    EXPECT_TRUE(servers_[server].run->voting());
    save(server);
    std::set<ServerIndex> heard;
    for (const ServerIndex peer : to) {
      Readmission::Actions actions;
      if (servers_[peer].run->heard(server, servers_[server].run->life(), actions)) {
        heard.insert(peer);
      }
      perform(peer, actions);
      save(peer);
    }
    return heard;
  }
  void stand(ServerIndex server, View view, Sequence stable) {
    servers_[server].standing = {view, view, false, stable};
    if (!servers_[server].run) return;
    Readmission::Actions actions;
    servers_[server].run->observe(servers_[server].standing, actions);
    perform(server, actions);
    run();
  }

  // `from` says that it knows `life` of `to`, which its disk has forgotten.
  void refuse(ServerIndex from, ServerIndex to, const wire::Life& life) {
    wire::Introduction out;
    out.mutable_answer()->set_nonce(own(to).life().nonce());
    out.mutable_answer()->set_refused(true);
    *out.mutable_answer()->mutable_known() = life;
    under_way_.push_back({from, to, std::move(out)});
    run();
  }

  void extend(ServerIndex server, View view, Sequence sequence) {
    Readmission::Actions actions;
    servers_[server].run->extend({view, sequence}, actions);
    perform(server, actions);
  }

  Readmission::State state(ServerIndex server) const { return servers_[server].run->state(); }
  const wire::OwnLife& own(ServerIndex server) const { return servers_[server].run->own_record(); }
  Readmission& at(ServerIndex server) { return *servers_[server].run; }
  std::uint64_t lost(ServerIndex server) const { return servers_[server].lost; }
  const std::map<ServerIndex, std::uint64_t>& reborn(ServerIndex server) const {
    return servers_[server].reborn;
  }
  std::uint32_t peers() const { return quorums_.peers; }
  std::set<ServerIndex> all_but(ServerIndex server) const {
    std::set<ServerIndex> others;
    for (ServerIndex one = 0; one < quorums_.peers; ++one) {
      if (one != server) others.insert(one);
    }
    return others;
  }
  std::uint32_t faults() const { return quorums_.faults; }
  const Quorums& quorums() const { return quorums_; }

  Duration patience = kPatience;
  Readmission::Reach least_reach;  // Each server asks for it after a step, unless it recovers.
  std::set<std::pair<ServerIndex, ServerIndex>> cut;
  std::set<ServerIndex> liars;
  std::function<wire::HelloAnswer(const wire::Hello&)> lie;

 private:
  struct Server {
    Disk disk;
    bool is_listed = true;
    std::unique_ptr<Readmission> run;
    Readmission::Standing standing;
    std::uint64_t lost = 0;
    std::map<ServerIndex, std::uint64_t> reborn;
  };
  struct Message {
    ServerIndex from = 0;
    ServerIndex to = 0;
    wire::Introduction message;
  };

  void save(ServerIndex server) {
    Server& one = servers_[server];
    one.run->count_step();
    one.disk.own = one.run->own_record();
    if (one.run->state() == Readmission::State::kLearning) one.disk.is_admitted = true;
    for (const auto& [peer, life] : one.run->peers().take_dirty()) one.disk.peers[peer] = life;
    one.disk.said = one.run->peers().said();
  }
  void perform(ServerIndex server, const Readmission::Actions& actions) {
    if (actions.durable) save(server);
    servers_[server].lost += actions.memory_lost ? 1 : 0;
    for (const auto& [peer, birth] : actions.reborn) servers_[server].reborn[peer] = birth.since;
    for (const auto& [to, message] : actions.sends) under_way_.push_back({server, to, message});
    if (state(server) != Readmission::State::kLearning && !at(server).asked().covers(least_reach)) {
      extend(server, least_reach.view, least_reach.sequence);
    }
  }

  const Quorums quorums_;
  const bool by_reach_;
  std::vector<Server> servers_;
  std::deque<Message> under_way_;
  std::uint64_t nonce_ = 0;
};

}  // namespace steward::ordering
