#include "sim/checks/pace_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "sim/attacks/attacks_pace.h"
#include "sim/checks/liveness.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

// These repeat the protocol's page and not its code, so that a mistake in the code shows.
constexpr Duration kShortestBeat = 2ms;
constexpr std::int64_t kBeatsOfOrdering = 26 + 6;  // Six are for the hops to and from the client.
constexpr std::int64_t kBeatsOfLink = 24;
constexpr std::int64_t kBeatsOfLeaderSite = 48;
constexpr std::int64_t kCrossingsOfLeaderSite = 6;
constexpr Duration kTimeToSign = 30ms;  // It includes the time that a link allows for that.

constexpr Duration kPaceStep = 50ms;
constexpr Duration kPauseOfStream = 50ms;
constexpr std::size_t kUpdatesInMean = 4;
constexpr std::uint32_t kMostStreams = 7;
constexpr Duration kOldDebtsShowWithin = 4s;  // A question about a link covers so much of the past.
constexpr Duration kDebtsAreWatchedFor = 1s;
constexpr Duration kRecoveryIsAwaitedFor = 30s;
constexpr std::uint32_t kSlowDiskTimes = 1024;
constexpr std::uint32_t kSlowMachineTimes = 256;

ClusterConfig with_true_links(const World& world) {
  ClusterConfig config = world.config();
  config.topology.wide = world.network().wide_links().value_or(config.topology.wide);
  return config;
}

Duration time_for_one_update(const ClusterConfig& config) {
  constexpr std::uint32_t kBytesOfUpdate = 512;
  const OrderingConfig& ordering = config.ordering;
  const std::uint32_t batches =
      std::min(ordering.wide_window, 2 * ordering.wide_checkpoint_interval);
  const std::uint32_t in_batch = std::min(updates_per_proposal(ordering),
                                          std::max(1U, ordering.max_batch_bytes / kBytesOfUpdate));
  return exemptions::pause_below_saturation(longest_latency(config), batches * in_batch);
}

// Each site sends 2f+1 streams of updates. They use different sessions, and thus begin at different
// entry servers. The fastest stream counts, so the client's choice of server is not under test.
class UpdateStreams : public std::enable_shared_from_this<UpdateStreams> {
 public:
  explicit UpdateStreams(World& world) : world_(world) {}

  void start() {
    std::uint32_t faults = 0;
    for (const SiteConfig& site : world_.config().sites) {
      faults = std::max({faults, site.faults, site.executor_faults});
    }
    for (SiteId site = 0; site < world_.config().sites.size(); ++site) {
      for (std::uint32_t i = 0; i < std::min(2 * faults + 1, kMostStreams); ++i, ++streams_) {
        send({site, i});
      }
    }
  }
  void stop() { has_stopped_ = true; }
  // From now on, only the updates that are sent later count. Pace bounds the latency only below
  // saturation, so the streams also slow down to what the settings let the cluster carry.
  void aim_at(Duration goal) {
    goal_ = goal;
    pause_ = std::max(pause_, streams_ * time_for_one_update(with_true_links(world_)));
    counts_from_ = world_.now();
    latencies_.clear();
    best_.clear();
  }
  // This is the lowest mean that a stream of the site has had over a few updates in a row.
  Duration best_mean(SiteId site) const {
    return best_.contains(site) ? best_.at(site) : Duration::max();
  }

 private:
  using Stream = std::pair<SiteId, std::uint32_t>;

  void send(Stream stream) {
    if (has_stopped_ || world_.corruption().is_byzantine(stream.first)) return;
    if (exemptions::pace_updates_end(best_mean(stream.first), goal_)) return;
    const auto done = [self = shared_from_this(), stream,
                       sent = world_.now()](const Result<Bytes>& result) {
      if (result.ok() && sent >= self->counts_from_) self->count(stream, sent);
      self->world_.after(self->pause_, [self, stream] { self->send(stream); });
    };
    world_.clients(stream.first).submit(next_payload(), done);
  }

  Bytes next_payload() {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("pace");
    command.add_args(std::to_string(++sent_));
    return kv::payload_of(request,
                          {.is_tracked = world_.config().accountability.enabled, .user = "pace"});
  }

  void count(Stream stream, Duration sent) {
    std::deque<Duration>& last = latencies_[stream];
    last.push_back(world_.now() - sent);
    if (last.size() < kUpdatesInMean) return;
    const Duration mean = std::accumulate(last.begin(), last.end(), Duration(0)) / std::ssize(last);
    const Duration best = std::min(mean, best_mean(stream.first));
    best_[stream.first] = best;
    last.pop_front();
  }

  World& world_;
  bool has_stopped_ = false;
  std::int64_t streams_ = 0;
  Duration pause_ = kPauseOfStream;
  std::uint64_t sent_ = 0;
  Duration counts_from_{0};
  Duration goal_{0};
  std::map<Stream, std::deque<Duration>> latencies_;
  std::map<SiteId, Duration> best_;
};

using Debts = std::map<std::tuple<ServerId, wire::Role, SiteId>, Duration>;

Debts debts_in(const World& world) {
  Debts debts;
  for (const auto& [id, machine] : world.machines()) {
    if (!machine->running()) continue;
    const wire::StatusReply status = machine->server().status();
    for (const wire::RoleDebt& debt : status.pace().debts()) {
      debts[{id, debt.role(), debt.site()}] = Duration(debt.debt_us());
    }
  }
  return debts;
}

using LinkPositions = std::map<std::pair<ServerId, SiteId>, wire::LinkStatus>;

LinkPositions links_in(const World& world) {
  LinkPositions links;
  for (const auto& [id, machine] : world.machines()) {
    if (!machine->running()) continue;
    const wire::StatusReply status = machine->server().status();
    for (const wire::LinkStatus& link : status.links()) links[{id, link.site()}] = link;
  }
  return links;
}

// A link that lost a message during the faults stands still until its pair is replaced.
void wait_for_old_debts(World& world) {
  const LinkPositions before = links_in(world);
  const auto have_arrived = [&] {
    return std::ranges::all_of(links_in(world), [&](const auto& now) {
      return !before.contains(now.first) ||
             now.second.acked() + 1 >= before.at(now.first).next_out();
    });
  };
  const Duration end = world.now() + progress_bound(world.config(), world.now());
  while (!have_arrived() && world.now() < end) world.run_for(kPaceStep);
  world.run_for(kOldDebtsShowWithin);
}

// A server that has lost its state learns of each batch late, so it is a slow forwarder or peer.
void wait_for_recovering_servers(World& world) {
  const auto is_recovering = [](const auto& entry) {
    return entry.second->running() && !entry.second->server().status().silent().empty();
  };
  const Duration end = world.now() + kRecoveryIsAwaitedFor;
  while (std::ranges::any_of(world.machines(), is_recovering) && world.now() < end) {
    world.run_for(kPaceStep);
  }
}

// A debt from the time of the faults may still cost a holder its role, so this looks at the growth.
void demand_no_new_debt(World& world) {
  wait_for_recovering_servers(world);
  wait_for_old_debts(world);
  const Debts before = debts_in(world);
  world.run_for(kDebtsAreWatchedFor);
  for (const auto& [key, debt] : debts_in(world)) {
    if (!before.contains(key) || debt - before.at(key) <= kDebtsAreWatchedFor / 8) continue;
    const auto& [server, role, site] = key;
    return world.checker().miss(
        Bound::kPace,
        fmt::format("pace: without any fault, server {} has charged {:.0f} ms to {} (site {})",
                    to_string(server), to_ms(debt - before.at(key)), wire::Role_Name(role), site));
  }
}

bool has_faulty_server(const World& world, std::optional<SiteId> site = {}) {
  return std::ranges::any_of(world.machines(), [&](const auto& entry) {
    return entry.first.site == site.value_or(entry.first.site) &&
           world.checker().distrusts(entry.first);
  });
}

// A server or site that has lost its state counts as faulty until it votes again.
bool all_correct_servers_vote(const World& world) {
  return std::ranges::all_of(world.machines(), [&](const auto& entry) {
    if (!entry.second->running()) return false;
    if (world.checker().distrusts(entry.first) || entry.second->is_executor()) return true;
    const wire::StatusReply status = entry.second->server().status();
    return status.silent().empty() && status.site_silence() == wire::SITE_VOTES;
  });
}

// The delay is far beyond the allowance, and too short for a timeout. No timeout ends while the
// leader serves the other followers.
StrategyPtr too_slow(World& world, Tactic tactic) {
  const Insight insight{world.cluster(), [&world](Duration delay, std::function<void()> work) {
                          world.after(delay, std::move(work));
                        }};
  const Duration timeout = timeout_against(tactic, world.config());
  const Duration delay = tactic == Tactic::kOneFollower ? 2 * timeout : timeout * 2 / 5;
  StrategyPtr strategy = work_slowly(insight, {{tactic, delay}});
  world.tell("FAULT a holder begins to " + strategy->name());
  return strategy;
}

void slow_down_a_holder(World& world, Random& random) {
  if (!all_correct_servers_vote(world)) return world.miss_premise();
  const ClusterConfig& config = world.config();
  const auto site = static_cast<SiteId>(random.below(config.sites.size()));
  const wire::StatusReply status = world.machine({site, 0}).server().status();
  const bool tolerates_site = config.wide == WideProtocol::kPbft && config.site_faults > 0 &&
                              !world.corruption().has_byzantine_site();
  if (tolerates_site && random.below(2) == 0) {
    return world.corruption().corrupt_site(status.leader_site(),
                                           too_slow(world, Tactic::kLeaderSite));
  }
  if (config.sites[site].faults == 0 || has_faulty_server(world, site)) return world.miss_premise();
  const bool may_lie = config.sites[site].protocol == LocalProtocol::kPbft;
  const bool is_steward = config.wide == WideProtocol::kSteward;
  if (!is_steward && status.links_size() > 0 && random.below(2) == 0) {
    const ServerId forwarder{site, status.links(0).forwarder()};
    if (may_lie) return world.corrupt({forwarder}, too_slow(world, Tactic::kForwarder));
    return world.inject(SlowCpu{forwarder, kSlowMachineTimes});
  }
  const ServerId leader{site, status.local_leader()};
  if (!may_lie || random.below(4) == 0) return world.inject(SlowDisk{leader, kSlowDiskTimes});
  if (is_steward) return world.corrupt({leader}, too_slow(world, Tactic::kRepresentative));
  if (random.below(2) == 0) return world.corrupt({leader}, too_slow(world, Tactic::kCommits));
  world.corrupt({leader}, too_slow(world, Tactic::kOneFollower));
  world.run_for(config.timeouts.view_change + kPauseOfStream);  // The other streams overtake one.
}

// A link may have to try 2f pairs, and each holder may have the largest budget.
Duration time_for_budgets(const ClusterConfig& config) {
  std::int64_t faults = 0;
  for (const SiteConfig& site : config.sites) faults = std::max<std::int64_t>(faults, site.faults);
  return 3 * faults * config.timeouts.view_change_cap +
         config.site_faults * config.timeouts.wide_view_change_cap;
}

}  // namespace

Duration allowance_of_path(const ClusterConfig& config, bool has_byzantine_site) {
  const Duration beat = std::max(kShortestBeat, 2 * config.topology.local.latency + 1ms);
  const Duration crossing = longest_latency(config);
  Duration path = kBeatsOfOrdering * beat;
  if (config.sites.size() > 1) {
    const Duration round = (kBeatsOfLink + kBeatsOfOrdering) * beat + kTimeToSign + crossing;
    // The update crosses to the leader site, and an answer may come from another site.
    path += 2 * crossing + (config.wide == WideProtocol::kPbft ? 3 : 2) * round;
  }
  // One site times an update until it is late, and then the others time it again.
  if (has_byzantine_site)
    path += 2 * (kCrossingsOfLeaderSite * crossing + kBeatsOfLeaderSite * beat);
  return path * 17 / 16;
}

void demand_pace(World& world, Random random) {
  if (!world.checker().rules().has(Feature::kPace)) return world.miss_premise();
  const auto streams = std::make_shared<UpdateStreams>(world);
  streams->start();
  if (!has_faulty_server(world)) demand_no_new_debt(world);
  slow_down_a_holder(world, random);
  const Duration allowance =
      allowance_of_path(with_true_links(world), world.corruption().has_byzantine_site());
  streams->aim_at(allowance);
  const Duration patience = fairness_allowance(world.config()) + time_for_budgets(world.config());
  const Duration end = world.now() + patience;
  for (SiteId site = 0; site < world.config().sites.size(); ++site) {
    if (world.corruption().is_byzantine(site)) continue;
    while (streams->best_mean(site) > allowance && world.now() < end) world.run_for(kPaceStep);
    if (streams->best_mean(site) <= allowance) continue;
    world.checker().miss(
        Bound::kPace,
        fmt::format(
            "pace: for {:.0f} s on a calm network, the updates of site {} took longer than the "
            "{:.0f} ms that their path allows",
            to_ms(patience) / 1e3, site, to_ms(allowance)));
    streams->stop();
    if (!world.checker().excuses_misses()) return;
    world.heal();
    world.settle(time_for_recovery(world));
    return;
  }
  streams->stop();
}

}  // namespace steward::sim
