#include "sim/attacks/corruption.h"

#include <functional>
#include <memory>
#include <utility>

#include "common/check.h"
#include "sim/attacks/attacks_messages.h"
#include "sim/attacks/attacks_pace.h"
#include "sim/attacks/attacks_quarantine.h"

namespace steward::sim {
namespace {

// Adversaries have a generator of their own, so that a run without them is otherwise the same.
constexpr std::uint64_t kAdversarySeed = 0xadce54a21eULL;

Insight insight_into(const Cluster& cluster, EventQueue& events) {
  return {cluster, [&events](Duration delay, std::function<void()> work) {
            events.after(delay, std::move(work));
          }};
}

// This leaves the numbers of `random` as they are.
Random apart_for_timing(Random random) { return Random(random.next() ^ 0x9aceULL); }

}  // namespace

Corruption::Corruption(const Environment& environment, Cluster& cluster, ClientPool& clients,
                       const WorldOptions& options)
    : env_(environment),
      cluster_(cluster),
      clients_(clients),
      beyond_(options.beyond_tolerance ? 1 : 0),
      random_(options.seed ^ kAdversarySeed) {}

void Corruption::distrust(ServerId server) {
  env_.trace.add(Trace::Event::kFault);
  env_.checker.distrust(server);
  env_.checker.of_epoch(cluster_.chain().current().number).distrust(server);
  std::uint32_t corrupted = 0;
  for (const auto& [id, machine] : cluster_.machines()) {
    if (id.site == server.site && env_.checker.distrusts(id)) ++corrupted;
  }
  const SiteConfig& site = env_.config.sites[server.site];
  const bool is_tolerated = site.holds_state(server.server) && site.holders().byzantine &&
                            corrupted <= site.holders().faults;
  if (!is_tolerated && !is_byzantine(server.site)) distrust_site(server.site);
}

void Corruption::distrust_site(SiteId site) {
  env_.checker.sites().distrust(site);
  env_.checker.of_epoch(cluster_.chain().current().number).sites().distrust(site);
  byzantine_sites_.insert(site);
  if (deceives_clients(site)) clients_.deceive(site);
  const bool is_tolerated =
      env_.config.wide == WideProtocol::kPbft && byzantine_sites_.size() <= env_.config.site_faults;
  STEWARD_CHECK(is_tolerated || beyond_ > 0);
}

void Corruption::corrupt_site(SiteId site, StrategyPtr strategy) {
  distrust_site(site);
  corrupt(cluster_.servers_of(site), std::move(strategy));
}

SiteSeal Corruption::seal_of(SiteId site) const {
  SiteSeal seal{env_.domain, env_.keys.directory->sites[site].site, {}};
  for (const auto& [id, share] : env_.keys.shares) {
    if (id.site == site) seal.shares.push_back(share);
  }
  return seal;
}

void Corruption::corrupt(const std::vector<ServerId>& servers,
                         std::vector<StrategyPtr> strategies) {
  const auto adversary =
      std::make_shared<Adversary>(env_.config, random_.fork(), std::move(strategies));
  for (const ServerId server : servers) {
    distrust(server);
    cluster_.machine(server).corrupt(adversary);
  }
}

void Corruption::corrupt(const std::vector<ServerId>& servers, StrategyPtr strategy) {
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::move(strategy));
  corrupt(servers, std::move(strategies));
}

std::vector<std::string> Corruption::corrupt_sites_at_random(bool first_site) {
  std::vector<std::string> told;
  const bool tolerates_sites =
      env_.config.wide == WideProtocol::kPbft && env_.config.site_faults > 0;
  if (!tolerates_sites || (random_.below(4) == 0 && !first_site)) return told;
  const std::uint64_t first = random_.below(env_.config.sites.size());
  for (std::uint32_t left = first_site ? 1 : env_.config.site_faults + beyond_; left > 0; --left) {
    const auto site =
        static_cast<SiteId>(first_site ? 0 : (first + left) % env_.config.sites.size());
    std::vector<StrategyPtr> strategies;
    strategies.push_back(draw_site_strategy(seal_of(site), env_.config, random_));
    draw_timing_strategies(insight_into(cluster_, env_.events), env_.config, true,
                           apart_for_timing(random_), strategies);
    if (env_.config.cross_site_answers || clients_.has_moving_gateways()) {
      if (clients_.has_followers()) strategies.push_back(mislead_followers());
      strategies.push_back(deceive_clients(static_cast<Deceit>(random_.below(4))));
    }
    std::string line = "byzantine: all of site " + std::to_string(site);
    for (const StrategyPtr& strategy : strategies) line += ", " + strategy->name();
    told.push_back(std::move(line));
    distrust_site(site);
    corrupt(cluster_.servers_of(site), std::move(strategies));
  }
  return told;
}

std::vector<ServerId> Corruption::draw_servers(SiteId site) {
  const Quorums each = env_.config.sites[site].holders();
  if (!each.byzantine || each.faults == 0 || is_byzantine(site)) return {};
  const auto first = static_cast<ServerIndex>(random_.below(each.peers));
  std::vector<ServerId> servers;
  const std::uint64_t some = 1 + random_.below(each.faults + beyond_);
  for (std::uint64_t left = random_.below(4) == 0 ? 0 : some; left > 0; --left) {
    const auto place = static_cast<ServerIndex>((first + servers.size()) % each.peers);
    servers.push_back({site, env_.config.sites[site].first_holder() + place});
  }
  return servers;
}

std::string Corruption::corrupt_with_drawn_attacks(const std::vector<ServerId>& servers) {
  const bool is_executor = cluster_.machine(servers.front()).is_executor();
  const auto draw = is_executor ? draw_executor_strategies : draw_strategies;
  auto strategies = draw(env_.config, *env_.keys.directory, random_);
  if (!is_executor) {
    draw_timing_strategies(insight_into(cluster_, env_.events), env_.config, false,
                           apart_for_timing(random_), strategies);
    strategies.push_back(mislead_quarantine(random_.below(3) != 0));
  }
  if (clients_.has_followers()) strategies.push_back(mislead_followers());
  std::string line = "byzantine:";
  for (const ServerId server : servers) line += " " + to_string(server);
  for (const StrategyPtr& strategy : strategies) line += ", " + strategy->name();
  corrupt(servers, std::move(strategies));
  return line;
}

std::vector<std::string> Corruption::corrupt_at_random(bool first_site) {
  std::vector<std::string> told = corrupt_sites_at_random(first_site);
  // Servers that are restarted with --hear-convicted disagree with their peers on who is ignored.
  if (Random apart(Random(random_).next() ^ 0xc071c7ULL); apart.below(4) == 0) {
    for (const auto& [id, machine] : cluster_.machines()) {
      machine->hear_convicted(apart.below(2) == 0);
    }
  }
  const bool all_collude = random_.below(2) == 0;
  std::vector<ServerId> all;
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    std::vector<ServerId> servers = draw_servers(site);
    if (!servers.empty() && random_.below(6) == 0) {
      make_twins(servers.back(), random_.between(200ms, 5s));
      told.push_back("byzantine: twins of " + to_string(servers.back()));
      servers.pop_back();
    }
    if (servers.empty()) continue;
    if (all_collude && !env_.config.sites[site].has_executors()) {
      all.insert(all.end(), servers.begin(), servers.end());
    } else {
      told.push_back(corrupt_with_drawn_attacks(servers));
    }
  }
  if (!all.empty()) told.push_back(corrupt_with_drawn_attacks(all));
  return told;
}

void Corruption::make_twins(ServerId server, Duration interval) {
  distrust(server);
  const Cluster::Twin& twin = cluster_.add_twin(server);
  const auto face = [&](bool second) {
    std::vector<StrategyPtr> strategies;
    strategies.push_back(make_face(twin.peers, second));
    return std::make_shared<Adversary>(env_.config, random_.fork(), std::move(strategies));
  };
  cluster_.machine(server).corrupt(face(false));
  twin.machine->corrupt(face(true));
  draw_twin_sides(server, interval);
  if (cluster_.machine(server).running()) twin.machine->start();
}

void Corruption::draw_twin_sides(ServerId server, Duration interval) {
  const Cluster::Twin* twin = cluster_.find_twin(server);
  if (twin == nullptr) return;  // The server has been replaced.
  std::set<ServerId>& second = *twin->peers;
  second.clear();
  for (const auto& [id, machine] : cluster_.machines()) {
    if (id != server && random_.below(2) == 0) second.insert(id);
  }
  env_.events.after(interval, [this, server, interval] { draw_twin_sides(server, interval); });
}

}  // namespace steward::sim
