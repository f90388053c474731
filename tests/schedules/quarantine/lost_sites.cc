#include "lost_sites.h"

#include <utility>

#include "common/quorum.h"
#include "machines.h"
#include "packing.h"

namespace steward::schedules::quarantine {
namespace {

using Kind = Input::Kind;

struct Site {
  Id machine = 0;
  // Its ordering knows these two of its present epoch.
  Set heard = 0;
  bool has_ended = false;
  // Only the checks know these epochs. The site counts as faulty while it has forgotten any.
  Set promised = 0;
  Set forgotten = 0;
};

struct Cluster {
  std::array<Site, 5> sites{};
  Id copy = 0;        // The operator keeps one copy of a disk.
  Set copied = 0;     // This is the site that it belongs to.
  Set end_votes = 0;  // A vote for the end of the newest epoch outlasts its sender's disk.
  std::uint16_t newest = 0;
};

enum class SiteAction {
  kAsk,
  kHearStale,
  kOrder,
  kVoteForEnd,
  kEnter,
  // The others count as faults.
  kWipe,
  kRestore,
  kContradict,
  kRestart,
  kCopy,
  kWitness,
  kDeclareGone,
};

// The second property may need one change that is under way, and the readmission.
std::vector<unsigned> with_spare_epochs(std::vector<unsigned> sites) {
  sites.insert(sites.end(), 2, sites.back());
  return sites;
}

class SiteSystem final : public System {
 public:
  SiteSystem(const LostSites& bounds, std::set<std::string>& reached)
      : bounds_(bounds),
        sites_(with_spare_epochs(bounds.sites)),
        machines_(sites_),
        reached_(reached) {}

  State initial() override {
    Cluster cluster;
    for (unsigned id = 0; id < sites_.back(); ++id) {
      cluster.sites[id].machine = machines_.first(id, 0);
    }
    if (bounds_.is_coarse) settle(cluster);
    return pack(cluster);
  }

  std::vector<Move> free_moves(const State& state) override {
    const auto cluster = unpack<Cluster>(state);
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      const Machine& machine = of(cluster.sites[id]);
      for (unsigned epoch = machine.epoch + 1; epoch <= cluster.newest; ++epoch) {
        offer(kEnter, id, epoch);
      }
      if (machine.runs) continue;
      offer(kHearStale, id);
      const unsigned others = all_below(sites_[machine.epoch]) ^ only(id);
      offer_subsets(kAsk, id, others, bounds_.is_coarse ? size_of(others) : 1);
    }
    for (unsigned epoch = 0; epoch <= cluster.newest; ++epoch) {
      if (bounds_.is_coarse && promised_in(cluster, epoch) != 0) continue;
      offer_subsets(kOrder, 0, running_in(cluster, epoch), quorums(epoch).quorum());
    }
    if (may_change(cluster)) {
      Set voters = running_in(cluster, cluster.newest);
      if (!bounds_.is_coarse) voters &= promised_in(cluster, cluster.newest);
      offer_subsets(kVoteForEnd, 0, voters,
                    bounds_.is_coarse ? quorums(cluster.newest).quorum() : 1);
    }
    return std::exchange(offered_, {});
  }

  std::vector<Move> faults(const State& state) override {
    const auto cluster = unpack<Cluster>(state);
    for (unsigned id = 0; id < sites_[cluster.newest] && has(fallible(), id); ++id) {
      const Machine& machine = of(cluster.sites[id]);
      offer_losses(cluster, id);
      offer(kRestart, id);
      offer(kCopy, id);
      if (machine.epoch == cluster.newest && may_change(cluster)) offer(kWitness, id);
      if (machine.runs) continue;
      // An operator who gives up a silent site that holds promises accepts their loss.
      for (unsigned other = 0; other < sites_[machine.epoch]; ++other) {
        const bool is_harmless = has(machine.answered_sites, other) ||
                                 !has(cluster.sites[other].promised, machine.epoch);
        if (other != id && is_harmless) offer(kDeclareGone, id, other);
      }
    }
    return std::exchange(offered_, {});
  }

  std::optional<State> apply(const State& state, Move move) override {
    auto cluster = unpack<Cluster>(state);
    const auto step = Step<SiteAction>::of(move);
    const Site before = cluster.sites[step.who];
    take(cluster, step);
    if (!of(before).runs && of(cluster.sites[step.who]).runs) {
      const std::string who = before.forgotten != 0 ? "lost site" : "new site";
      if (step.action == kAsk) reached_.insert(who + " starts on answers");
      if (step.action == kEnter) reached_.insert(who + " starts with an epoch");
      if (step.action == kDeclareGone) reached_.insert(who + " starts on a statement");
    }
    return pack(cluster);
  }

  void check(const State& state) override {
    const auto cluster = unpack<Cluster>(state);
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      const Machine& machine = of(cluster.sites[id]);
      if (!machine.runs || !has(cluster.sites[id].forgotten, machine.epoch)) continue;
      // A grown cluster may lose more sites than an old epoch tolerates. Without their chain files,
      // they can run that epoch again (docs/fault-model.md#safety).
      if (quorums(machine.epoch).faults == quorums(cluster.newest).faults) {
        throw Violation("Site " + std::to_string(id) +
                        " runs in an epoch of which it has forgotten a promise.");
      }
      reached_.insert("lost site runs an outgrown epoch");
    }
    check_readmission(cluster);
  }

  std::string describe_move(const State& /*before*/, Move move) const override {
    const auto [action, who, number] = Step<SiteAction>::of(move);
    const std::string site = "Site " + std::to_string(who);
    const std::string epoch = "epoch " + std::to_string(number) + ".";
    switch (action) {
      case kAsk:
        return site + " asks, and those of {" + list(number) + "} in its epoch answer.";
      case kHearStale:
        return site + " receives answers to an earlier run.";
      case kOrder:
        return "Sites {" + list(number) + "} order a batch.";
      case kVoteForEnd:
        return "Sites {" + list(number) + "} vote for the end of the epoch.";
      case kEnter:
        return site + " enters " + epoch;
      case kWipe:
        return site + " starts on empty disks, with the chain file of " + epoch;
      case kRestore:
        return site + " starts with --restored, and the chain file of " + epoch;
      case kContradict:
        return site + " is contradicted.";
      case kRestart:
        return site + " restarts.";
      case kCopy:
        return site + " has its disks copied.";
      case kWitness:
        return site + " is asked whether it is ready for the change.";
      case kDeclareGone:
        return site + " is told that site " + std::to_string(number) + " is gone.";
    }
    return {};
  }

  std::string describe_state(const State& state) const override {
    const auto cluster = unpack<Cluster>(state);
    std::string text = "The newest epoch is " + std::to_string(cluster.newest);
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      text += "; " + std::to_string(id) + " " + of(cluster.sites[id]).description;
    }
    return text + ".";
  }

 private:
  using enum SiteAction;

  const Machine& of(const Site& site) const { return machines_[site.machine]; }
  Quorums quorums(unsigned epoch) const { return {sites_[epoch], (sites_[epoch] - 1) / 2}; }
  Set fallible() const { return all_below(bounds_.is_coarse ? 2 : sites_.back()); }
  bool may_change(const Cluster& cluster) const {
    return cluster.newest + 1U < bounds_.sites.size();
  }

  template <class Predicate>
  Set select(const Cluster& cluster, const Predicate& predicate) const {
    Set selected = 0;
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      if (predicate(cluster.sites[id])) selected |= only(id);
    }
    return selected;
  }
  Set running_in(const Cluster& cluster, unsigned epoch) const {
    return select(cluster,
                  [&](const Site& site) { return of(site).runs && of(site).epoch == epoch; });
  }
  Set promised_in(const Cluster& cluster, unsigned epoch) const {
    return select(cluster, [&](const Site& site) { return has(site.promised, epoch); });
  }

  // --- the possible moves

  void offer(SiteAction action, unsigned who, unsigned number = 0) {
    offered_.push_back(Step<SiteAction>{action, who, number}.move());
  }

  void offer_subsets(SiteAction action, unsigned who, unsigned set, unsigned size) {
    for (unsigned subset = set; subset != 0; subset = (subset - 1) & set) {
      if (size_of(subset) == size) offer(action, who, subset);
    }
  }

  void offer_losses(const Cluster& cluster, unsigned id) {
    const Set lost = select(cluster, [](const Site& site) { return site.forgotten != 0; });
    if (size_of(lost | only(id)) > quorums(cluster.newest).faults) return;
    for (unsigned epoch = 0; epoch <= cluster.newest; ++epoch) {
      if (id >= sites_[epoch] || (epoch < cluster.newest && !bounds_.loses_chain_files)) continue;
      offer(kWipe, id, epoch);
      offer(kRestore, id, epoch);
    }
    const Site& site = cluster.sites[id];
    if (of(site).runs && has(site.promised, of(site).epoch)) offer(kContradict, id);
  }

  // --- their effects

  void take(Cluster& cluster, Step<SiteAction> step) {
    Site& site = cluster.sites[step.who];
    switch (step.action) {
      case kAsk:
        return ask(cluster, step.who, step.number);
      case kHearStale:
        return give(site, {Kind::kStaleAnswers});
      case kOrder:
        return order(cluster, static_cast<Set>(step.number));
      case kVoteForEnd:
        if (bounds_.is_coarse) order(cluster, static_cast<Set>(step.number));
        return vote_for_end(cluster, static_cast<Set>(step.number));
      case kEnter:
        return enter(site, step.number);
      case kWipe:
        return lose(site, {Kind::kWipe, step.number});
      case kRestore:
        // Without an older copy, the site gets one that lacks only its last promises.
        if (has(cluster.copied, step.who)) site.machine = cluster.copy;
        return lose(site, {Kind::kRestore, step.number});
      case kContradict:
        return lose(site, {Kind::kContradict});
      case kRestart:
        return give(site, {Kind::kRestart});
      case kCopy:
        cluster.copy = machines_.after(site.machine, {Kind::kRestart});
        cluster.copied = only(step.who);
        return;
      case kWitness:
        return give(site, {Kind::kWitness});
      case kDeclareGone:
        return give(site, {Kind::kGone, step.number});
    }
  }

  void give(Site& site, Input input) {
    site.machine = machines_.after(site.machine, input);
    if (of(site).runs && site.forgotten >> of(site).epoch == 0) site.forgotten = 0;
  }

  void lose(Site& site, Input input) {
    site = {.machine = site.machine, .promised = site.promised, .forgotten = site.promised};
    give(site, input);
  }

  void enter(Site& site, unsigned epoch) {
    if (of(site).epoch >= epoch) return;
    site.heard = 0;
    site.has_ended = false;
    give(site, {Kind::kEnter, epoch});
  }

  // A server drops the messages of other epochs (server/replica/server.cc).
  void ask(Cluster& cluster, unsigned asker, unsigned asked) {
    Site& site = cluster.sites[asker];
    for (unsigned id = 0; id < sites_[cluster.newest] && !of(site).runs; ++id) {
      const Site& other = cluster.sites[id];
      if (id == asker || !has(asked, id) || of(other).epoch != of(site).epoch) continue;
      give(site, {Kind::kSiteAnswers, id,
                  machines_.answer(other.machine, has(other.heard, asker), other.has_ended)});
    }
  }

  void order(Cluster& cluster, Set quorum) {
    Set heard = bounds_.hearing == Hearing::kSteward ? fallible() : quorum;
    if (bounds_.hearing == Hearing::kStewardVotesOnly) heard ^= std::bit_floor(quorum);
    heard &= fallible();  // No other site will ask.
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      if (!has(quorum, id)) continue;
      Site& site = cluster.sites[id];
      site.heard |= heard;
      site.promised |= only(of(site).epoch);
      give(site, {Kind::kVote});
    }
  }

  // This follows EpochExchange::vote and form_link. Joining sites always give their votes.
  void vote_for_end(Cluster& cluster, Set voters) {
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id) {
      if (!has(voters, id)) continue;
      cluster.sites[id].has_ended = true;
      give(cluster.sites[id], {Kind::kWitness});
    }
    cluster.end_votes |= voters;
    if (size_of(cluster.end_votes) < quorums(cluster.newest).quorum()) return;
    cluster.end_votes = 0;
    ++cluster.newest;
  }

  // --- the way out

  void enter_newest(Cluster& cluster) {
    for (unsigned id = 0; id < sites_[cluster.newest]; ++id)
      enter(cluster.sites[id], cluster.newest);
  }

  void settle(Cluster& cluster) {
    enter_newest(cluster);
    const unsigned sites = sites_[cluster.newest];
    for (unsigned id = 0; id < sites; ++id) ask(cluster, id, all_below(sites));
  }

  // The new epoch is busy before anybody asks, which is the worst case under the Steward protocol.
  bool change(Cluster& cluster) {
    const Set voters = running_in(cluster, cluster.newest);
    if (size_of(voters) < quorums(cluster.newest).quorum()) return false;
    order(cluster, voters);
    vote_for_end(cluster, voters);
    enter_newest(cluster);
    order(cluster, running_in(cluster, cluster.newest));
    settle(cluster);
    return true;
  }

  void check_readmission(Cluster cluster) {
    settle(cluster);
    if (cluster.end_votes != 0 && !change(cluster)) return;
    if (running_in(cluster, cluster.newest) == all_below(sites_[cluster.newest])) return;
    if (!change(cluster)) return;
    if (running_in(cluster, cluster.newest) != all_below(sites_[cluster.newest])) {
      throw Violation("A readmission after this schedule leaves a site in quarantine. " +
                      describe_state(pack(cluster)));
    }
    reached_.insert("readmission is needed");
  }

  const LostSites bounds_;
  const std::vector<unsigned> sites_;
  Machines machines_;
  std::set<std::string>& reached_;
  std::vector<Move> offered_;
};

}  // namespace

Outcome explore(const LostSites& bounds, std::set<std::string>& reached) {
  SiteSystem system(bounds, reached);
  return search(system, {.faults = bounds.faults});
}

}  // namespace steward::schedules::quarantine
