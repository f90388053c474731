#include "sim/faults/disaster.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "sim/checks/failover_bound.h"
#include "sim/cluster/stores.h"
#include "sim/exemptions.h"
#include "sim/faults/lost_site.h"
#include "sim/faults/restored_cluster.h"

namespace steward::sim {
namespace {

constexpr Duration kDisasterStep = 100ms;
constexpr Duration kTimeToFlush = 300ms;      // Each server's log is on its disk by then.
constexpr Duration kTimeToReplaceDisks = 1s;  // Messages to the lost machines are gone by then.
constexpr Duration kLongestTurmoil = 3s;
constexpr Duration kWatchedStop = 4s;  // It exceeds the timeouts that could wrongly end a stop.
constexpr Duration kLongestPreparation = 30s;

class Disaster {
 public:
  Disaster(World& world, Random random) : world_(world), random_(random) {}

  void run(Duration bound) {
    draw_fates();
    world_.start_clients();
    if (!make_copies()) return world_.miss_premise();
    lose_disks();
    stir_up_turmoil();
    world_.stop_clients();
    if (!has_able_quorum()) {
      world_.run_for(kWatchedStop);
      check_intact_disks();
      return_disks();
    }
    has_able_quorum() ? demand_return(bound) : probe<"cluster stays stopped after a loss">();
  }

 private:
  using Fate = DiskFaults::Fate;
  struct Position {
    std::uint32_t epoch = 0;
    Sequence executed = 0;
  };

  const ClusterConfig& config() const { return world_.chain().current().config; }
  SiteId sites() const { return static_cast<SiteId>(world_.config().sites.size()); }
  bool one_in(std::uint64_t odds) { return random_.below(odds) == 0; }
  bool is_correct(ServerId id) const { return !world_.checker().distrusts(id); }
  bool is_voter(ServerId id) const { return !config().sites[id.site].is_executor(id.server); }

  // It counts the site's present voters, or its executors.
  std::size_t count(SiteId site, const std::function<bool(ServerId)>& holds,
                    bool of_voters = true) const {
    std::size_t members = 0;
    for (ServerId id{site, 0}; id.server < config().sites[site].members(); ++id.server) {
      if (is_voter(id) == of_voters && holds(id)) ++members;
    }
    return members;
  }

  void draw_fates() {
    const bool is_everywhere = one_in(3);
    for (SiteId site = 0; site < sites(); ++site) {
      if (world_.corruption().is_byzantine(site) || (!is_everywhere && sites() > 1 && one_in(2))) {
        continue;
      }
      const std::uint64_t lost_in_four = 1 + random_.below(4);
      const std::uint64_t wiped_in_two = std::max<std::uint64_t>(random_.below(4), 1) - 1;
      const bool is_one_moment = !one_in(3);
      const bool is_early = one_in(2);
      for (const ServerId id : world_.cluster().servers_of(site)) {
        if (!is_correct(id) || random_.below(4) >= lost_in_four) continue;
        fates_[id] = random_.below(2) < wiped_in_two ? Fate::kWiped : Fate::kRolledBack;
        if (is_one_moment ? is_early : one_in(2)) early_copies_.insert(id);
      }
    }
  }

  // --- before the loss

  bool make_copies() {
    world_.run_for(random_.between(0s, kTimeToFlush));
    for (const ServerId id : early_copies_) world_.inject(Backup{id, true});
    draw_laggards();
    if (!works()) return false;
    for (const auto& [id, fate] : fates_) {
      if (!early_copies_.contains(id)) world_.inject(Backup{id, true});
    }
    if (one_in(3) && (!change_epoch() || !works())) return false;
    for (const auto& [id, host] : world_.machines()) {
      if (fates_.contains(id) || !is_correct(id) || lags(id) || host->is_trusted_node()) continue;
      if (host->running()) intact_[id] = {host->epoch(), host->server().executed()};
    }
    if (!works()) return false;
    if (one_in(6)) {
      begin_change();
      world_.run_for(random_.between(0s, 2s));
    }
    return true;
  }

  // A server or a site that is away from now on cannot know better than any copy.
  void draw_laggards() {
    const auto site = static_cast<SiteId>(random_.below(sites()));
    if (config().site_faults > 0 && !world_.corruption().has_byzantine_site() && one_in(4)) {
      lagging_site_ = site;
      return world_.inject(CutSite{site, true});
    }
    const std::vector<ServerId> servers = world_.cluster().servers_of(site);
    const ServerId server = servers[random_.below(servers.size())];
    if (one_in(2) || fates_.contains(server) || config().sites[site].faults == 0 ||
        !world_.disk_faults().has_no_faulty_server(site)) {
      return;
    }
    laggard_ = server;
    if (one_in(2)) return world_.inject(Crash{server});
    world_.inject(Block{{server}, servers});
    world_.inject(Block{servers, {server}});
  }

  bool lags(ServerId id) const { return id == laggard_ || id.site == lagging_site_; }

  bool comes_true(const std::function<bool()>& condition) {
    const Duration end = world_.now() + kLongestPreparation;
    while (!condition() && world_.now() < end) world_.run_for(kDisasterStep);
    return condition();
  }

  // Whether all correct servers but the laggards vote, and execute some further batches.
  bool works() {
    const Sequence goal = world_.checker().agreed() + exemptions::kNoticeableBatches;
    const auto has_worked = [&](const epochs::Member& member) {
      Machine& host = world_.cluster().host(member.key);
      if (!is_correct(member.id) || host.is_corrupt() || lags(member.id)) return true;
      return host.running() && host.epoch() == world_.chain().current().number &&
             host.server().voting() && host.server().executed() >= goal;
    };
    const bool has_worked_everywhere = comes_true(
        [&] { return std::ranges::all_of(world_.chain().current().members(), has_worked); });
    world_.run_for(kTimeToFlush);
    return has_worked_everywhere;
  }

  void begin_change() {
    world_.reconfigurer().draw_changes(false);
    world_.reconfigurer().resume();
    world_.reconfigurer().change([](epochs::Draft&, const Reconfigurer::NewKey&) {});
  }

  bool change_epoch() {
    begin_change();
    return comes_true([this] { return world_.reconfigurer().is_idle(); });
  }

  // --- the loss

  void lose_disks() {
    world_.disk_faults().unmark_recovered();
    for (const auto& [id, host] : world_.machines()) {
      if (!fates_.contains(id) && !one_in(4)) continue;
      world_.inject(Crash{id});
      stopped_.push_back(id);
    }
    world_.run_for(kTimeToReplaceDisks);
    for (SiteId site = 0; site < sites(); ++site) declare_unnoticeable_copies(site);
    for (const auto& [id, fate] : fates_) {
      originals_[id] = world_.machine(id).disk().image();
      world_.disk_faults().replace_disk(id, fate);
    }
    if (!fates_.empty()) probe<"any disks are lost at once">();
    for (SiteId site = 0; site < sites(); ++site) {
      if (has_lost_quorum(site)) world_.disk_faults().note_lost(site);
    }
    for (const SiteId site : gone_back_) {
      world_.checker().site_went_back(site);
      // Its leader may be convicted of two proposals, and this operator replaces no server.
      for (const ServerId id : world_.cluster().servers_of(site)) {
        world_.machine(id).hear_convicted(true);
      }
    }
  }

  void declare_unnoticeable_copies(SiteId site) {
    std::vector<ServerId> copies = world_.disk_faults().unexposed_copies(site, fates_);
    if (!copies.empty() && is_exposed_by_other_sites(site)) {
      probe<"quorum of a site goes back without a declaration">();
      gone_back_.insert(site);
      return;
    }
    for (; !copies.empty(); copies = world_.disk_faults().unexposed_copies(site, fates_)) {
      fates_[copies[random_.below(copies.size())]] = Fate::kRestored;
    }
  }

  bool is_exposed_by_other_sites(SiteId site) const {
    std::size_t confirming = 0;
    for (SiteId other = 0; other < config().sites.size(); ++other) {
      if (other != site && may_confirm_old_site(other)) ++confirming;
    }
    const auto runs = [this](ServerId id) {
      return world_.cluster().host(world_.chain().current().member(id).key).running();
    };
    const std::size_t byzantine = count(site, [this](ServerId id) { return !is_correct(id); });
    return site != lagging_site_ && exemptions::site_is_exposed(config(), confirming) &&
           exemptions::site_asks_others(config().sites[site], byzantine, count(site, runs));
  }

  bool may_confirm_old_site(SiteId site) const {
    if (site == lagging_site_ || world_.corruption().is_byzantine(site)) return true;
    const auto is_copy = [this](ServerId id) {
      return fates_.contains(id) && fates_.at(id) == Fate::kRolledBack;
    };
    const auto is_ignorant = [&](ServerId id) {
      return is_copy(id) || !is_correct(id) || lags(id);
    };
    return count(site, is_ignorant) >= config().sites[site].quorums().quorum();
  }

  // Servers start late, and those who know better may be out of reach.
  void stir_up_turmoil() {
    const auto moment = [this] { return random_.between(0s, kLongestTurmoil); };
    world_.network().heal();
    if (laggard_) stopped_.push_back(*laggard_);
    FaultPlan plan;
    for (const ServerId id : stopped_) {
      const Duration start = one_in(2) ? 0s : moment();
      plan.episodes.push_back({start, start, false, Restart{id}});
    }
    if (sites() > 1 && one_in(2)) {
      const auto site = static_cast<SiteId>(random_.below(sites()));
      plan.episodes.push_back({0s, moment(), false, CutSite{site, true}});
    }
    if (one_in(2)) {
      Block split;
      for (const auto& [id, host] : world_.machines()) {
        (fates_.contains(id) || one_in(3) ? split.from : split.to).push_back(id);
      }
      const Duration end = moment();
      plan.episodes.push_back({0s, end, false, split});
      plan.episodes.push_back({0s, end, false, Block{split.to, split.from}});
    }
    world_.faults().schedule(plan);
    world_.run_for(kLongestTurmoil);
    world_.heal();
  }

  // --- after the loss

  bool tolerates_losses(SiteId site, bool of_voters) const {
    const auto is_lost = [this](ServerId id) { return fates_.contains(id); };
    const auto is_faulty = [&](ServerId id) { return is_lost(id) || !is_correct(id); };
    return count(site, is_lost, of_voters) == 0 ||
           exemptions::site_tolerates(config().sites[site], !of_voters,
                                      count(site, is_faulty, of_voters));
  }

  bool has_lost_quorum(SiteId site) const {
    return gone_back_.contains(site) || !tolerates_losses(site, true);
  }

  bool is_able(SiteId site) const {
    return !world_.corruption().is_byzantine(site) && !has_lost_quorum(site) &&
           tolerates_losses(site, false);
  }

  std::uint32_t able_sites() const {
    std::uint32_t able = 0;
    for (SiteId site = 0; site < config().sites.size(); ++site) able += is_able(site) ? 1U : 0U;
    return able;
  }

  bool has_able_quorum() const { return able_sites() >= config().quorums().quorum(); }

  // A server in quarantine replays its log only for a snapshot.
  void check_intact_disks() {
    for (const auto& [id, host] : world_.machines()) ask_for_snapshot(world_, *host);
    world_.run_for(kDisasterStep);
    for (const auto& [id, before] : intact_) {
      Machine& host = world_.machine(id);
      if (!host.running() || host.epoch() != before.epoch) continue;
      if (host.server().executed() >= before.executed) continue;
      world_.checker().violation("no going back: the intact disk of server " + to_string(id) +
                                 " has lost batches up to " + std::to_string(before.executed));
    }
  }

  // A server that has left quarantine has told its peers of its loss, so its original disk would be
  // an old copy.
  void return_disks() {
    std::vector<ServerId> returned;
    for (const auto& [id, fate] : fates_) {
      if (is_able(id.site) || gone_back_.contains(id.site)) continue;
      const wire::QuarantineReason reason = quarantine_in(world_.machine(id).disk().image());
      const bool is_held = reason == wire::QUARANTINE_EMPTY || reason == wire::QUARANTINE_RESTORED;
      if (is_held || !is_voter(id)) returned.push_back(id);
    }
    for (const ServerId id : returned) world_.inject(Crash{id});
    world_.run_for(kTimeToReplaceDisks);
    for (const ServerId id : returned) {
      world_.disk_faults().return_disk(id, std::move(originals_[id]));
      fates_.erase(id);
      world_.inject(Restart{id});
    }
    for (SiteId site = 0; site < sites(); ++site) {
      if (!has_lost_quorum(site)) world_.disk_faults().note_all_vote_in(site);
    }
    if (has_able_quorum()) probe<"lost disks come back to a stopped cluster">();
  }

  // An intact server draws a new token when it is outvoted, which may be too late for the link.
  void demand_return(Duration bound) {
    const std::size_t last_epoch = world_.chain().current().number + config().sites.size() -
                                   able_sites() + gone_back_.size() +
                                   (world_.reconfigurer().is_idle() ? 0 : 1);
    for (SiteId site = 0; site < sites(); ++site) {
      if (!demand_votes_in(world_, site, 2 * bound)) return;
    }
    if (world_.settle(bound) && world_.chain().current().number > last_epoch) {
      world_.checker().violation("operator: a lost site needs more than one readmission");
    }
  }

  World& world_;
  Random random_;
  DiskFaults::Fates fates_;
  std::set<ServerId> early_copies_;
  std::optional<ServerId> laggard_;
  std::optional<SiteId> lagging_site_;
  std::map<ServerId, Position> intact_;  // Each of these disks holds so much.
  std::vector<ServerId> stopped_;
  std::map<ServerId, Disk::Image> originals_;
  std::set<SiteId> gone_back_;
};

}  // namespace

void demand_true_state(World& world, Random random, Duration bound) {
  if (demand_all_votes(world)) Disaster(world, random).run(bound);
}

}  // namespace steward::sim
