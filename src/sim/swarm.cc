#include "sim/swarm.h"

#include <algorithm>
#include <utility>

#include "client/site_choice.h"
#include "common/features.h"
#include "server/verify/chain_offer.h"
#include "sim/drawn_limits.h"
#include "sim/exemptions.h"
#include "sim/faults/bad_days.h"
#include "sim/faults/fault_family.h"
#include "sim/workloads/bulk_writers.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMostChangeBytes = 16 << 10;     // of a simulated operator's step
constexpr std::size_t kRoomForRestoreStep = 12 << 10;  // Admission wants twice its size.
constexpr std::int64_t kLargeStateOdds = 10;
constexpr Duration kShortestLongOutage = 8s;  // The longest lasts eight times as long.

// Draws from the seed and the name of what is drawn.
class MechanismDraw {
 public:
  MechanismDraw(DrawnRun& run, const RunOptions& options) : run_(run), options_(options) {}

  void draw() {
    draw_wide_limits();
    run_.world.skips_spare_votes = chosen("redundant votes are skipped", 2);
    run_.world.throttles = true;
    run_.world.closes_connections = chosen("a crash closes connections", 2);
    if (options_.profile == Profile::kDense) return draw_family();
    run_.config.cross_site_answers |=
        run_.config.wide == WideProtocol::kPbft && chosen("cross-site answers", 3);
    if (options_.reconfigure && run_.config.sites.size() == 1 &&
        chosen("the cluster grows and loses its first site", 2)) {
      run_.first_site_loss = FirstSiteLoss{random_.below(3) == 0, random_.between(0s, 6s)};
    }
    if (options_.faults.storms) draw_storms();
    // With the default, another fault nearly always replaces a censoring leader first.
    if (options_.byzantine && chosen("little patience with a censor", 2)) {
      Duration& fair = run_.config.timeouts.fair;
      fair = std::min(fair, random_.between(2s, 4s));
    }
    const bool misses_changes = options_.reconfigure && chosen("a server misses two changes", 4);
    if (misses_changes) run_.misses_changes = some_server();
    if (chosen("an operator founds the cluster", 4)) run_.founding = random_;
    run_.world.is_founded = !run_.founding;
    // The rest is about the key-value service, or about old versions.
    if (options_.world.service) return draw_state_loss();
    Workload& load = run_.world.workload;
    load.as_gateway = chosen("packs, and reads from few servers", 2);
    load.reads_linearizably = chosen("linearizable reads", run_.config.sites.size() > 1 ? 12 : 2);
    load.reads_counters = chosen("reads of data that changes", 2) || load.reads_linearizably;
    draw_bad_clients();
    draw_raise();
    load.has_windows = begins_with(Feature::kWriteWindows) && chosen("writes have windows", 2);
    draw_sessions();
    draw_values();
    draw_leases();
    if (begins_with(Feature::kRestore) && chosen("the cluster starts from a snapshot", 8)) {
      run_.restorer = static_cast<SiteId>(random_.below(run_.config.sites.size()));
      if (begins_with(Feature::kRestoreIntoEmptyStore) &&
          chosen("the cluster is used before the restore", 2)) {
        run_.earlier_use = random_.fork();
      }
    }
    draw_state_loss();
    draw_checkpoint_ambush();
    draw_large_state();
    draw_missed_installation();
    draw_fast_links();
    draw_messages();
    draw_collections();
    run_.world.has_redis_writers = begins_with(Feature::kPacks) &&
                                   chosen("users send pipelines and transactions to gateways", 8);
    draw_large_results();
    draw_moving_gateways();
    draw_deployment(run_, options_);
    draw_admission();
    draw_renewal();
    draw_outages();
    draw_damage();
    draw_pace();
    draw_bad_days(run_, options_);
  }

 private:
  bool chosen(const std::string& mechanism, std::uint64_t one_in) {
    return is_chosen(run_, options_, mechanism, one_in, random_);
  }

  // Small runs never draw large amounts of data, and bulk runs do so three times as often.
  bool chosen_large(const std::string& mechanism, std::uint64_t one_in) {
    if (is_small()) return false;
    const bool is_bulk = options_.profile == Profile::kBulk;
    return chosen(mechanism, is_bulk ? std::max<std::uint64_t>(2, (one_in + 1) / 3) : one_in);
  }

  bool is_small() const { return options_.profile == Profile::kSmall; }
  std::uint32_t power_of_two(std::uint64_t exponents) { return 1U << random_.below(exponents); }
  bool has_executors() const {
    return std::ranges::any_of(run_.config.sites, &SiteConfig::has_executors);
  }
  Duration some_moment() { return random_.between(Duration(0), options_.duration); }
  SiteId some_site() { return static_cast<SiteId>(random_.below(run_.config.sites.size())); }
  ServerId some_server() {
    const SiteId site = some_site();
    return {site, static_cast<ServerIndex>(random_.below(run_.config.sites[site].members()))};
  }
  // Few runs change the configuration, so they draw more often what has to meet a change.
  std::uint64_t odds(std::uint64_t with_changes, std::uint64_t without) const {
    return options_.reconfigure ? with_changes : without;
  }
  bool begins_with(Feature feature) const {
    return exemptions::is_drawn_under(Rules(run_.world.rules), feature);
  }
  bool has_room_for_fault() const {
    return exemptions::has_room_for_lasting_fault(options_.byzantine);
  }

  void draw_family() {
    FaultFamily family = draw_fault_family(run_.config, options_.faults, options_.forced_draws,
                                           Random(options_.world.seed ^ 0xde75eULL));
    run_.mechanisms.push_back(std::move(family.name));
    run_.family = family.kinds;
  }

  void draw_wide_limits() {
    OrderingConfig& ordering = run_.config.ordering;
    if (run_.config.sites.size() == 1 && !has_executors()) return;
    const bool composed = run_.config.wide != WideProtocol::kSteward;
    if (composed && chosen("short wide checkpoint intervals", 2)) {
      ordering.wide_checkpoint_interval = power_of_two(5);
    }
    if (chosen("another wide window", 4)) ordering.wide_window = power_of_two(7);
    if (chosen("few updates in a proposal", 12)) ordering.max_proposal_items = power_of_two(2);
    if (chosen("the unoptimised form", 16)) ordering.optimised = false;
    if (!composed && ordering.optimised && chosen("many proposals in a round", 4)) {
      ordering.max_proposal_items = power_of_two(2);
    }
    if (composed && chosen("small links", 4)) {
      ordering.link_window = exemptions::least_link_window(ordering);
      ordering.link_queue_bytes = 1 << 20;
    }
  }

  void add_storm(const std::function<bool(ServerId)>& hits,
                 const std::function<Fault(ServerId)>& fault) {
    const Duration from = some_moment();
    const Duration until = std::min(from + random_.between(200ms, 3s), options_.duration);
    for (SiteId site = 0; site < run_.config.sites.size(); ++site) {
      for (ServerIndex i = 0; i < run_.config.sites[site].members(); ++i) {
        if (hits({site, i})) run_.episodes.push_back({from, until, false, fault({site, i})});
      }
    }
  }

  void draw_storms() {
    if (chosen("all processors are slow for a while", 6)) {
      const std::uint32_t times = 4 * power_of_two(5);
      add_storm([](ServerId) { return true; }, [times](ServerId id) { return SlowCpu{id, times}; });
    }
    if (run_.config.sites.size() > 1 && chosen("a whole site restarts", 4)) {
      const auto site = static_cast<SiteId>(random_.below(run_.config.sites.size()));
      add_storm([site](ServerId id) { return id.site == site; },
                [](ServerId id) { return Crash{id}; });
    }
    const bool transfers_often =
        run_.config.site_faults > 0 && run_.config.ordering.wide_checkpoint_interval <= 4;
    if (transfers_often && options_.faults.ambushes &&
        chosen("a site restarts just before it installs a state", 3)) {
      draw_interrupted_installations();
    }
  }

  // In long runs, the site may stay down until the others have discarded that state.
  void draw_interrupted_installations() {
    Ambush ambush{.traps = {{Deed::kProposesState}}, .how = Ambush::How::kRestartSite};
    ambush.late = random_.between(Duration(0), 3 * run_.config.topology.local.latency);
    ambush.dark = 200ms + some_moment() / 2;
    for (; ambush.site < run_.config.sites.size(); ++ambush.site) {
      run_.episodes.push_back({Duration(0), options_.duration, false, ambush});
    }
  }

  void draw_checkpoint_ambush() {
    Random random(options_.world.seed ^ 0x1057ULL);
    const auto roles = draw_lost_voter(run_.config, random);
    const bool is_possible = roles && roles->lag <= exemptions::kLongestLagOfVoter &&
                             options_.faults.ambushes && has_room_for_fault() &&
                             exemptions::knows_roles(options_.reconfigure);
    if (is_possible && chosen("a peer is lost just before its checkpoint vote", 3)) {
      run_.loses_voter = roles;
    }
  }

  // With longer intervals, the site could fetch the batches that it has missed.
  void draw_missed_installation() {
    const ClusterConfig& config = run_.config;
    random_ = Random(options_.world.seed ^ 0x1257a11ULL);
    const ServerId server = some_server();
    const SiteConfig& site = config.sites[server.site];
    const bool is_possible = config.wide != WideProtocol::kSteward && config.site_faults > 0 &&
                             config.ordering.wide_checkpoint_interval <= 4 &&
                             site.protocol == LocalProtocol::kPbft && site.faults > 0 &&
                             options_.faults.ambushes && has_room_for_fault() &&
                             exemptions::knows_roles(options_.reconfigure);
    if (is_possible && chosen("a server misses its site's installation of a state", 4)) {
      run_.misses_installation = server;
    }
  }

  void draw_state_loss() {
    if (chosen("all machines are restored", 12)) run_.complete_copies = random_;
    if (!options_.faults.storms || !options_.faults.lost_disks) return;
    if (!run_.first_site_loss && chosen("any disks are lost", 5)) run_.disaster = random_;
    if (run_.config.site_faults == 0 || !begins_with(Feature::kReconfiguration)) return;
    if (chosen("a site is missing at the first start", 10)) {
      const SiteId site = some_site();
      const Duration until = random_.between(options_.duration / 2, options_.duration);
      for (ServerIndex i = 0; i < run_.config.sites[site].members(); ++i) {
        run_.episodes.push_back({Duration(0), until, false, Crash{{site, i}}});
      }
    } else if (chosen("a whole site is lost", odds(3, 5))) {
      draw_site_loss(site_to_lose());
    } else if (chosen("a site loses any of its disks", 5)) {
      draw_lost_disks(site_to_lose());
    }
  }

  // One site is cut off before the loss and another one after it, so that the site that returns
  // hears only one that knows too little.
  void draw_site_loss(SiteId site) {
    const auto sites = static_cast<SiteId>(run_.config.sites.size());
    const Duration part = options_.duration / 10;
    const Duration stop = random_.between(3 * part, 5 * part);
    const Duration start = stop + std::min<Duration>(2s, part);
    const bool restores = random_.below(3) != 0;
    const bool is_declared = random_.below(4) == 0;
    if (restores) run_.episodes.push_back({part, part, false, BackUpSite{site}});
    run_.episodes.push_back({stop, start, false, LoseSite{site, restores, true, is_declared}});
    if (!options_.faults.cuts || random_.below(3) == 0) return;
    const Duration end = random_.between(8 * part, options_.duration);
    // A site that has heard anything since the backup contradicts the restored site.
    const bool is_early = restores && chosen("a site is cut off before the backup", 2);
    const Duration cut = is_early ? part / 2 : stop - part;
    run_.episodes.push_back({cut, stop, false, CutSite{(site + 1) % sites, true}});
    run_.episodes.push_back({stop, end, false, CutSite{(site + 2) % sites, true}});
  }

  SiteId site_to_lose() {
    const SiteId site = some_site();
    if (exemptions::may_lose_disks(site == run_.restorer)) return site;
    return (site + 1) % static_cast<SiteId>(run_.config.sites.size());
  }

  // Survivors and victims alike may start late. The cuts are those of draw_site_loss.
  void draw_lost_disks(SiteId site) {
    const Duration part = options_.duration / 10;
    const Duration stop = random_.between(part, 7 * part);
    const Duration start = stop + random_.between(part, 2 * part);
    const std::uint64_t kept_in_four = random_.below(run_.config.sites[site].faults > 0 ? 3 : 1);
    const std::uint64_t restored_in_two = random_.below(3);
    const bool is_one_moment = random_.below(3) == 0;
    const Duration moment = random_.between(Duration(0), stop);
    LoseDisks loss{site, {}};
    for (ServerIndex i = 0; i < run_.config.sites[site].members(); ++i) {
      using Fate = LoseDisks::Fate;
      const Fate copy = random_.below(4) == 0 ? Fate::kRestored : Fate::kRolledBack;
      const Fate lost = random_.below(2) < restored_in_two ? copy : Fate::kWiped;
      loss.fates.push_back(random_.below(4) < kept_in_four ? Fate::kKept : lost);
      const Duration copied = is_one_moment ? moment : random_.between(Duration(0), stop);
      run_.episodes.push_back({copied, copied, false, Backup{{site, i}, true}});
      if (random_.below(2) == 0) continue;
      const Duration from = random_.between(stop, start);
      const Duration until = random_.between(start, options_.duration);
      run_.episodes.push_back({from, until, false, Crash{{site, i}}});
    }
    run_.episodes.push_back({stop, start, false, loss});
    if (!options_.faults.cuts || random_.below(2) == 0) return;
    const auto sites = static_cast<SiteId>(run_.config.sites.size());
    const Duration end = random_.between(start, options_.duration);
    run_.episodes.push_back({stop - part / 2, stop, false, CutSite{(site + 1) % sites, true}});
    run_.episodes.push_back({stop, end, false, CutSite{(site + 2) % sites, true}});
  }

  void draw_bad_clients() {
    if (run_.world.bad_clients == 0 && chosen("a bad client", 6)) {
      run_.world.bad_clients = 1;
      run_.world.bad_client_pause = random_.between(100ms, 400ms);
    }
    if (chosen_large("a bad client writes large values", 8)) draw_heavy_client();
  }

  void draw_heavy_client() {
    run_.world.bad_clients = std::max(run_.world.bad_clients, 1U);
    run_.world.bad_client_pause = random_.between(100ms, 400ms);
    run_.world.bad_client_bytes = 10 << 10;
  }

  std::optional<Rules> draw_older_rules() {
    if (chosen("the rules are raised from 0", 8)) return Rules::oldest();
    if (chosen("the rules are raised by one", odds(3, 16))) {
      // Operators also skip releases, so two seeds in three begin one or two versions earlier.
      return Rules(kNewestRules - 1 - static_cast<std::uint32_t>(options_.world.seed % 3));
    }
    if (!chosen("the rules are raised from any version", odds(8, 32))) return std::nullopt;
    return Rules(static_cast<std::uint32_t>(random_.below(kNewestRules)));
  }

  void draw_raise() {
    const std::optional<Rules> older = draw_older_rules();
    if (!older) return;
    const bool is_too_old = has_executors() && !older->has(Feature::kSessionOwners);
    run_.world.rules = (is_too_old ? Rules::first_with(Feature::kSessionOwners) : *older).number();
    run_.mechanisms.push_back("the first version is " + std::to_string(run_.world.rules));
    const Duration at = some_moment();
    run_.episodes.push_back({at, at, false, Upgrade{}});
    if (options_.faults.storms) draw_troubled_upgrade(run_, options_, at);
    run_.config.has_opening_batch = run_.config.wide == WideProtocol::kSteward &&
                                    begins_with(Feature::kOpeningBatch) &&
                                    chosen("an opening batch", 2);
  }

  void draw_outages() {
    const ClusterConfig& config = run_.config;
    if (options_.faults.storms &&
        exemptions::has_room_for_long_outage(run_.bulk_pause.has_value()) &&
        chosen("a long outage", odds(5, 16))) {
      draw_long_outage();
    }
    if (!options_.reconfigure || config.site_faults == 0) return;
    if (options_.faults.cuts && chosen("the first site is cut off", 4)) {
      const Duration end = options_.duration + run_.extra_time;
      run_.outages.push_back({some_moment() / 2, end, false, CutSite{0, true}});
    }
    run_.first_site_lies = options_.byzantine && config.wide == WideProtocol::kPbft &&
                           chosen("the first site is Byzantine", 2);
  }

  // The run gets longer by as much, and its other faults go on meanwhile.
  void draw_long_outage() {
    run_.extra_time = random_.between(kShortestLongOutage, 2 * kShortestLongOutage);
    run_.extra_time *= power_of_two(3);
    const Duration from = some_moment();
    const auto add = [&](const Fault& fault) {
      run_.outages.push_back({from, from + run_.extra_time, false, fault});
    };
    const ServerId victim = some_server();
    const std::uint64_t kind = random_.below(run_.config.sites.size() > 1 ? 5 : 3);
    if (kind == 0) return add(Crash{victim});
    if (kind == 1) return add(Pause{victim});
    if (kind > 2) return add(CutSite{victim.site, true});
    for (ServerIndex i = 0; i < run_.config.sites[victim.site].members(); ++i) {
      add(Crash{{victim.site, i}});
    }
  }

  // The site misses several megabytes, and more batches than the others keep. The other faults go
  // on while it fetches, and it may be interrupted. These runs are long, so large clusters have
  // few.
  void draw_large_state() {
    ClusterConfig& config = run_.config;
    const auto one_in =
        static_cast<std::uint64_t>(kLargeStateOdds * (1 + weight_of_update(config)));
    if (config.site_faults == 0 || !options_.faults.storms ||
        !chosen_large("a site returns to a large state", one_in)) {
      return;
    }
    run_.bulk_pause = random_.between(Duration(0), 500ms);
    config.ordering.wide_checkpoint_interval = 2 * power_of_two(4);
    config.ordering.link_queue_bytes = 1 << 20;
    const SiteId first = exemptions::kFirstSiteToReturn;
    const auto site = static_cast<SiteId>(first + random_.below(config.sites.size() - first));
    const auto add_outage = [&](Duration from, Duration until) {
      if (random_.below(2) == 0)
        return run_.outages.push_back({from, until, false, CutSite{site, true}});
      for (ServerIndex i = 0; i < config.sites[site].members(); ++i) {
        run_.outages.push_back({from, until, false, Crash{{site, i}}});
      }
    };
    const Duration back = random_.between(options_.duration * 7 / 10, options_.duration);
    run_.extra_time = options_.duration / 2;
    add_outage(options_.duration / 10 + some_moment() / 10, back);
    if (random_.below(2) == 0) return;
    const Duration again = back + random_.between(run_.extra_time / 5, run_.extra_time / 2);
    add_outage(again, again + run_.extra_time / 2);
  }

  // The rates give each scale of the windows from two on. Only a burst can fill such a window.
  void draw_fast_links() {
    ClusterConfig& config = run_.config;
    if (config.sites.size() == 1 || run_.bulk_pause || !chosen("fast links", 6)) return;
    config.topology.wide.rate_bits_per_s = std::uint64_t{250'000'000} * power_of_two(4);
    config.ordering.link_queue_bytes = OrderingConfig().link_queue_bytes;
    if (!chosen_large("a burst fills the window", 3)) return;
    config.ordering.max_batch_bytes = OrderingConfig().max_batch_bytes;
    run_.burst = some_moment();
    run_.world.workload.other_requests = BulkWriters::kBurstUpdates;
  }

  void draw_damage() {
    if (options_.faults.lost_disks && chosen("a declared restore of a disk", odds(4, 32))) {
      const ServerId server = some_server();
      const Duration copied = some_moment() / 2;
      const Duration stop = copied + some_moment() / 4;
      const Duration start = stop + some_moment() / 4;
      run_.episodes.push_back({copied, copied, false, Backup{server}});
      run_.episodes.push_back(
          {stop, start, false, LoseDisk{server, LoseDisk::How::kRolledBack, true}});
    }
    // Only a disk that is lost after a change can take a chain file with it. A change under
    // attack often ends after the faults, so the same disks are lost again at the end of the run.
    if (options_.reconfigure && options_.faults.lost_disks &&
        chosen("each site loses a disk late", 2)) {
      const Duration stop = options_.duration * 9 / 10;
      const Duration start = stop + options_.duration / 20;
      for (SiteId site = 0; site < run_.config.sites.size(); ++site) {
        const auto server =
            static_cast<ServerIndex>(random_.below(run_.config.sites[site].members()));
        run_.episodes.push_back(
            {stop, start, false, LoseDisk{{site, server}, LoseDisk::How::kWiped}});
        run_.wiped_in_last_epoch.push_back({site, server});
      }
    }
    if (options_.reconfigure && options_.faults.rot && chosen("a quiet epoch is damaged", 3)) {
      run_.initial_damage = random_;
    }
  }

  // The first server of a site leads and forwards at the start. The last phase needs a session for
  // each of its streams.
  void draw_pace() {
    if (options_.faults.slow_disks && options_.faults.slow_cpus &&
        chosen("the first leader and forwarder of a site is slow", 8)) {
      const ServerId first{some_site(), 0};
      const bool is_disk = random_.below(2) == 0;
      const std::uint32_t times = 64 * power_of_two(is_disk ? 5 : 2);
      const Fault fault = is_disk ? Fault(SlowDisk{first, times}) : Fault(SlowCpu{first, times});
      run_.episodes.push_back({some_moment() / 4, options_.duration, false, fault});
    }
    const bool has_sessions = run_.world.table.sessions == state::ClientTable::Limits().sessions;
    if (!exemptions::knows_roles(options_.reconfigure) || !has_sessions) return;
    if (!chosen("pace is demanded at the end", is_small() ? 12 : 3)) return;
    run_.pace = random_;
    // With a longer time, the leader's debt nearly always replaces it first.
    TimeoutConfig& timeouts = run_.config.timeouts;
    if (begins_with(Feature::kPace) && timeouts.view_change >= 1s &&
        chosen("a queue may starve for only one budget", 2)) {
      timeouts.fair = std::min(timeouts.fair, timeouts.view_change);
    }
  }

  void draw_sessions() {
    if (begins_with(Feature::kSessionOwners) && chosen("several processes share a key", 4)) {
      run_.world.workload.processes = 1 + power_of_two(2);
    }
    if (begins_with(Feature::kExpiredUpdatesDropped) && chosen("sessions expire", 6)) {
      run_.world.table.sessions = 2 + random_.below(2);
    }
    if (chosen("small pages of the client table", 4)) run_.world.table.page_bytes = 64;
  }

  void draw_values() {
    Workload& workload = run_.world.workload;
    if (is_small() && chosen("medium values", 8)) workload.payload_bytes = 512 * power_of_two(3);
    if (chosen_large("large values", 8)) {
      workload.payload_bytes = (4 << 10) * power_of_two(6);
      workload.think = std::max<Duration>(workload.think, 100ms);
    }
    bool& is_audited = run_.config.accountability.enabled;
    is_audited =
        is_audited || (begins_with(Feature::kOrderedGraphPages) && chosen("accountability", 6));
    workload.reserves = chosen("results outgrow their reservations", 4);
  }

  // Results of up to 8 KiB fill a room of 6 or 12 KiB.
  void draw_large_results() {
    Workload& load = run_.world.workload;
    if (!load.has_windows || load.reserves || load.payload_bytes > 2 << 10) return;
    load.has_large_results = chosen("writes have large results", 3);
    if (load.has_large_results && chosen("little room for awaited results", 2)) {
      run_.world.table.awaited_bytes = std::size_t{6 << 10} * power_of_two(2);
    }
  }

  void draw_moving_gateways() {
    if (!run_.world.workload.has_windows || !chosen("gateways move, and users change them", 4)) {
      return;
    }
    run_.world.patience_of_gateways =
        random_.below(4) == 0 ? client::SiteChoice::kPatience : random_.between(1s, 4s);
  }

  void draw_leases() {
    if (!chosen("users take leases", 4)) return;
    run_.world.lease_users = 1;
    run_.world.clocks.seed = random_.next();
    run_.world.has_burst_of_deadlines = chosen("many keys expire at once", 4);
    const auto& sites = run_.config.sites;
    const bool has_two_clocks = sites.size() > 1 || sites[0].holders().peers > 1;
    if (!has_room_for_fault() || !has_two_clocks || !chosen("a clock is a year ahead", 2)) return;
    const auto site = static_cast<SiteId>(random_.below(sites.size()));
    const auto holder = static_cast<ServerIndex>(random_.below(sites[site].holders().peers));
    run_.world.clocks.year_ahead = ServerId{site, sites[site].first_holder() + holder};
    run_.world.clocks.corrected_at = 2 * some_moment();
  }

  void draw_messages() {
    if (!chosen("clients follow messages with changing permissions", 6)) return;
    run_.world.has_message_users = true;
    run_.world.has_tiny_log = chosen("a tiny message log", 2);
  }

  void draw_collections() {
    if (!chosen("further users work on collections with blocking pops", 6)) return;
    run_.world.has_collection_users = true;
    run_.world.has_bursts_of_garbage = chosen("large collections are deleted", 3);
    run_.world.has_history_users = chosen("keys have a history", 2);
  }

  // A key has room for one request of each user. Retries exceed that while servers are slow.
  void draw_admission() {
    if (!chosen("small limits of admission", 3)) return;
    const Workload& workload = run_.world.workload;
    const std::size_t frame = replica::Admission::kFrameOverhead + 512 + workload.payload_bytes;
    replica::Admission::Limits limits;
    // A writer has one request, and each of two followers has an update, a read and a wait.
    const std::uint32_t users =
        workload.users + (run_.world.has_message_users ? 7 : 0) +
        (run_.world.has_collection_users ? 11 : 0) + (run_.world.has_history_users ? 2 : 0) +
        (run_.world.has_redis_writers ? 4 : 0) + (run_.world.patience_of_gateways ? 4 : 0);
    limits.source_bytes = frame * users;
    limits.total_bytes = limits.source_bytes * (4 + random_.below(7));  // The largest frame fits.
    // A pack holds the payload twice, and admission wants twice its size.
    const std::size_t room_for_pack =
        workload.as_gateway ? frame + std::size_t{4} * workload.payload_bytes : 0;
    limits.total_bytes = std::max({limits.total_bytes, room_for_pack, room_for_writers(run_)});
    const bool changes =
        options_.reconfigure || run_.config.sites.size() > 1 || run_.founding || run_.disaster;
    if (changes) limits.total_bytes += 2 * kMostChangeBytes;
    if (run_.first_site_loss &&
        exemptions::admission_has_room_for_offer(run_.first_site_loss->key_folders_have_chain)) {
      limits.total_bytes += 2 * verify::kMaxOfferBytes;
    }
    if (run_.restorer) limits.total_bytes = std::max(limits.total_bytes, kRoomForRestoreStep);
    limits.open_updates = power_of_two(4) + users / 2;
    limits.repeats = static_cast<int>(16 * power_of_two(4));
    limits.lease = run_.config.timeouts.client_retry;
    run_.world.admission = limits;
  }

  // Only sites that run PBFT have shares that can be renewed.
  void draw_renewal() {
    ClusterConfig& config = run_.config;
    const auto has_shares = [](const SiteConfig& site) {
      return site.protocol == LocalProtocol::kPbft;
    };
    const bool possible = options_.world.crypto == Crypto::kIdeal &&
                          begins_with(Feature::kFreshDealKeys) &&
                          std::ranges::any_of(config.sites, has_shares);
    if (!possible || !chosen("key shares are renewed", 4)) return;
    config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = random_.between(options_.duration / 5, options_.duration / 2);
    run_.misses_renewal = options_.byzantine && chosen("servers miss a renewal", 2);
    if (!has_room_for_fault() || !chosen("a server loses its key share", 2)) return;
    const auto site = static_cast<SiteId>(random_.below(config.sites.size()));
    if (config.sites[site].faults == 0 || !has_shares(config.sites[site])) return;
    const auto server = static_cast<ServerIndex>(random_.below(config.sites[site].servers.size()));
    run_.loses_share = ServerId{site, server};
  }

  DrawnRun& run_;
  const RunOptions& options_;
  Random random_{0};
};

}  // namespace

DrawnRun draw_run(const ClusterConfig& config, const RunOptions& options) {
  if (!options.vary_load) return {config, options.world, {}, {}};
  DrawnRun run{with_drawn_limits(config, options), with_drawn_load(config, options), {}, {}};
  if (options.vary_mechanisms) MechanismDraw(run, options).draw();
  return run;
}

}  // namespace steward::sim
