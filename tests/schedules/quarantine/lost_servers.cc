#include "lost_servers.h"

#include <utility>
#include <vector>

#include "common/quorum.h"
#include "machines.h"
#include "packing.h"

namespace steward::schedules::quarantine {
namespace {

using Kind = Input::Kind;

constexpr unsigned kPeers = 4;
constexpr unsigned kPeerQuorum = Quorums{kPeers, 1, true}.quorum();

struct Peer {
  Id machine = 0;
  Set met = 0;  // Its ordering has voted with these servers in its present epoch.
  // Only the checks know these epochs.
  Set promised = 0;
  Set forgotten = 0;
  Set barred = 0;
};

struct Peers {
  std::array<Peer, kPeers> all{};
  unsigned newest = 0;
};

enum class PeerAction {
  kAskPeer,
  kAskSites,
  kVote,
  kChange,
  kEnter,
  // The others count as faults.
  kWipe,
  kRestore,
  kContradict,
  kRestart,
};

class PeerSystem final : public System {
 public:
  PeerSystem(const LostServers& bounds, std::set<std::string>& reached)
      : epochs_(bounds.epochs), machines_(std::vector(epochs_, 3U)), reached_(reached) {}

  // A quorum has started, and the last server is late.
  State initial() override {
    Peers peers;
    for (unsigned id = 0; id < kPeers; ++id) peers.all[id].machine = machines_.first(0, id);
    for (unsigned id = 0; id < kPeerQuorum; ++id) ask_sites(peers, id);
    return pack(peers);
  }

  std::vector<Move> free_moves(const State& state) override {
    const auto peers = unpack<Peers>(state);
    for (unsigned id = 0; id < kPeers; ++id) {
      const Machine& machine = of(peers.all[id]);
      if (machine.epoch < peers.newest) offer(kEnter, id, peers.newest);
      if (machine.runs) continue;
      if (machine.epoch == peers.newest) offer(kAskSites, id);
      for (unsigned other = 0; other < kPeers; ++other) {
        if (other != id && of(peers.all[other]).epoch == machine.epoch) offer(kAskPeer, id, other);
      }
    }
    // A server that has lost state votes only after an intact quorum has ordered without it
    // (server/ordering/recovery/readmission.cc).
    const unsigned running = select(
        peers, [&](const Peer& peer) { return of(peer).runs && of(peer).epoch == peers.newest; });
    for (unsigned voters = running; voters != 0; voters = (voters - 1) & running) {
      if (size_of(voters & intact_in(peers, peers.newest)) >= kPeerQuorum) offer(kVote, 0, voters);
    }
    if (peers.newest + 1 < epochs_) {
      offer(kChange, 0, 0);
      offer(kChange, 0,
            select(peers, [&](const Peer& peer) { return of(peer).epoch == peers.newest; }));
    }
    return std::exchange(offered_, {});
  }

  std::vector<Move> faults(const State& state) override {
    const auto peers = unpack<Peers>(state);
    for (unsigned id = 0; id < kPeers; ++id) {
      for (unsigned epoch = 0; epoch <= peers.newest; ++epoch) {
        offer(kWipe, id, epoch);
        offer(kRestore, id, epoch);
      }
      if (peers.all[id].met != 0) offer(kContradict, id);
      offer(kRestart, id);
    }
    return std::exchange(offered_, {});
  }

  std::optional<State> apply(const State& state, Move move) override {
    auto peers = unpack<Peers>(state);
    const auto step = Step<PeerAction>::of(move);
    const Peer before = peers.all[step.who];
    take(peers, step);
    if (!of(before).runs && of(peers.all[step.who]).runs) {
      std::string who = before.forgotten != 0 ? "lost server" : "new server";
      if (before.barred != 0) who = "barred server";
      if (step.action == kAskPeer) reached_.insert(who + " starts through its peers");
      if (step.action == kAskSites) reached_.insert(who + " starts through other sites");
      if (step.action == kEnter) reached_.insert(who + " starts with an epoch");
    }
    return pack(peers);
  }

  void check(const State& state) override {
    const auto peers = unpack<Peers>(state);
    for (unsigned id = 0; id < kPeers; ++id) {
      const Peer& peer = peers.all[id];
      const bool is_barred = has(peer.barred, of(peer).epoch);
      if (of(peer).runs && is_barred) {
        throw Violation("Server " + std::to_string(id) +
                        " runs in an epoch in which its site has lost state.");
      }
      if (!of(peer).runs && !is_barred) check_way_out(peers, id);
    }
  }

  std::string describe_move(const State& /*before*/, Move move) const override {
    const auto [action, who, number] = Step<PeerAction>::of(move);
    const std::string server = "Server " + std::to_string(who);
    const std::string epoch = "epoch " + std::to_string(number) + ".";
    switch (action) {
      case kAskPeer:
        return server + " gets the answer of server " + std::to_string(number) + ".";
      case kAskSites:
        return server + " gets the answers of the other sites.";
      case kVote:
        return "Servers {" + list(number) + "} vote.";
      case kChange:
        return "The epoch changes, and servers {" + list(number) + "} witness that.";
      case kEnter:
        return server + " enters " + epoch;
      case kWipe:
        return server + " starts on an empty disk, with the chain file of " + epoch;
      case kRestore:
        return server + " starts with --restored, and the chain file of " + epoch;
      case kContradict:
        return server + " learns that its site is contradicted.";
      case kRestart:
        return server + " restarts.";
    }
    return {};
  }

  std::string describe_state(const State& state) const override {
    const auto peers = unpack<Peers>(state);
    std::string text = "The newest epoch is " + std::to_string(peers.newest);
    for (unsigned id = 0; id < kPeers; ++id) {
      text += "; " + std::to_string(id) + " " + of(peers.all[id]).description;
    }
    return text + ".";
  }

 private:
  using enum PeerAction;

  const Machine& of(const Peer& peer) const { return machines_[peer.machine]; }
  void give(Peer& peer, Input input) { peer.machine = machines_.after(peer.machine, input); }
  void offer(PeerAction action, unsigned who, unsigned number = 0) {
    offered_.push_back(Step<PeerAction>{action, who, number}.move());
  }

  template <class Predicate>
  static Set select(const Peers& peers, const Predicate& predicate) {
    Set selected = 0;
    for (unsigned id = 0; id < kPeers; ++id) {
      if (predicate(peers.all[id])) selected |= only(id);
    }
    return selected;
  }
  static Set intact_in(const Peers& peers, unsigned epoch) {
    return select(peers, [&](const Peer& peer) { return !has(peer.forgotten, epoch); });
  }

  void take(Peers& peers, Step<PeerAction> step) {
    Peer& peer = peers.all[step.who];
    switch (step.action) {
      case kAskPeer:
        return ask_peer(peers, step.who, step.number);
      case kAskSites:
        return ask_sites(peers, step.who);
      case kVote:
        return vote(peers, static_cast<Set>(step.number));
      case kChange:
        for (unsigned id = 0; id < kPeers; ++id) {
          if (has(step.number, id)) give(peers.all[id], {Kind::kWitness});
        }
        ++peers.newest;
        return;
      case kEnter:
        peer.met = 0;
        return give(peer, {Kind::kEnter, step.number});
      case kWipe:
        return lose(peers, peer, {Kind::kWipe, step.number});
      case kRestore:
        return lose(peers, peer, {Kind::kRestore, step.number});
      case kContradict:
        lose(peers, peer, {Kind::kContradict});
        peer.barred |= only(of(peer).epoch);
        return;
      case kRestart:
        return give(peer, {Kind::kRestart});
    }
  }

  void ask_peer(Peers& peers, unsigned asker, unsigned asked) {
    const Peer& other = peers.all[asked];
    give(peers.all[asker], {Kind::kPeerAnswers, asked,
                            machines_.answer(other.machine, has(other.met, asker), false)});
  }

  void ask_sites(Peers& peers, unsigned asker) {
    const Set voted =
        select(peers, [&](const Peer& peer) { return has(peer.promised, peers.newest); });
    for (const unsigned site : {1U, 2U}) {
      give(peers.all[asker], {Kind::kSiteAnswers, site, {.has_heard = voted != 0}});
    }
  }

  void vote(Peers& peers, Set voters) {
    for (unsigned id = 0; id < kPeers; ++id) {
      if (!has(voters, id)) continue;
      Peer& peer = peers.all[id];
      peer.met |= voters;
      peer.promised |= only(peers.newest);
      peer.forgotten &= all_below(peers.newest);
      give(peer, {Kind::kVote});
    }
  }

  void lose(const Peers& peers, Peer& peer, Input input) {
    peer = {.machine = peer.machine, .promised = peer.promised, .forgotten = peer.promised};
    for (unsigned epoch = 0; epoch <= peers.newest; ++epoch) {
      const bool has_quorum = size_of(intact_in(peers, epoch)) >= kPeerQuorum;
      if (has(peer.forgotten, epoch) && !has_quorum) peer.barred |= only(epoch);
    }
    give(peer, input);
  }

  void check_way_out(Peers peers, unsigned id) {
    const unsigned epoch = of(peers.all[id]).epoch;
    const Set voting =
        select(peers, [&](const Peer& peer) { return peer.met != 0 && of(peer).epoch == epoch; });
    if (size_of(voting) < kPeerQuorum) return;
    for (unsigned other = 0; other < kPeers; ++other) {
      if (has(voting, other)) ask_peer(peers, id, other);
    }
    if (of(peers.all[id]).runs) return;
    throw Violation("Server " + std::to_string(id) +
                    " stays in quarantine although a quorum of its peers votes and answers.");
  }

  const unsigned epochs_;
  Machines machines_;
  std::set<std::string>& reached_;
  std::vector<Move> offered_;
};

}  // namespace

Outcome explore(const LostServers& bounds, std::set<std::string>& reached) {
  PeerSystem system(bounds, reached);
  return search(system, {.faults = bounds.faults});
}

}  // namespace steward::schedules::quarantine
