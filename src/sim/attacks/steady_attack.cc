#include "sim/attacks/steady_attack.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "sim/attacks/attacks_pace.h"
#include "sim/cluster/transport.h"

namespace steward::sim {
namespace {

constexpr std::uint32_t kFloodCopies = 8;
constexpr std::uint32_t kFailingDiskTimes = 300;

bool runs_steward(const World& world) { return world.config().wide == WideProtocol::kSteward; }

std::vector<ServerId> first_servers(const World& world, bool only_byzantine) {
  std::vector<ServerId> servers;
  for (const auto& [id, machine] : world.machines()) {
    const SiteConfig& site = world.config().sites[id.site];
    const bool may_lie = site.holds_state(id.server) && site.holders().byzantine &&
                         id.server - site.first_holder() < site.holders().faults;
    if (may_lie || (!only_byzantine && id.server < site.faults)) servers.push_back(id);
  }
  return servers;
}

bool corrupt_servers(World& world, StrategyPtr strategy) {
  const std::vector<ServerId> servers = first_servers(world, true);
  world.corrupt(servers, std::move(strategy));
  return !servers.empty();
}

template <class Make>
bool corrupt_sites(World& world, Make make) {
  if (world.config().wide != WideProtocol::kPbft) return false;
  for (SiteId site = 0; site < world.config().site_faults; ++site) {
    world.corruption().corrupt_site(site, make(site));
  }
  return world.config().site_faults > 0;
}

bool crash_servers(World& world) {
  const std::vector<ServerId> servers = first_servers(world, false);
  for (const ServerId server : servers) world.inject(Crash{server});
  return !servers.empty();
}

bool send_wrong_shares(World& world) { return corrupt_servers(world, poison_shares()); }

bool forward_nothing(World& world) {
  return corrupt_servers(world,
                         runs_steward(world) ? silent_representative() : withhold_site_data());
}

bool flood_peers(World& world) { return corrupt_servers(world, flood(kFloodCopies)); }

bool equivocate_as_site(World& world) {
  return corrupt_sites(
      world, [&](SiteId site) { return equivocating_site(world.corruption().seal_of(site)); });
}

// They may be more than their site tolerates, if the other sites can do without it.
bool corrupt_five_servers(World& world) {
  constexpr ServerIndex kAttackers = 5;
  const ClusterConfig& config = world.config();
  const SiteConfig& site = config.sites.front();
  const bool may_lose_site = config.wide == WideProtocol::kPbft && config.site_faults > 0;
  const bool is_tolerated = site.faults >= kAttackers || may_lose_site;
  if (site.protocol != LocalProtocol::kPbft || site.members() < kAttackers || !is_tolerated) {
    return false;
  }
  std::vector<ServerId> servers(kAttackers);
  for (ServerIndex server = 0; server < kAttackers; ++server) servers[server] = {0, server};
  world.corrupt(servers, poison_shares());
  return true;
}

Insight insight_of(World& world) {
  return {world.cluster(), [&world](Duration delay, std::function<void()> work) {
            world.after(delay, std::move(work));
          }};
}

// An attacker is either steered within its allowance, or stays just within its timeout.
enum class Lateness { kSteered, kExceeding };

StrategyPtr slow_in(World& world, Tactic tactic, Lateness lateness) {
  Timing timing{tactic};
  if (lateness == Lateness::kExceeding) {
    timing.delay = timeout_against(tactic, world.config()) * 4 / 5;
  }
  return work_slowly(insight_of(world), {timing});
}

// Late Commits cost no more than late proposals, but give away a leader that also forwards.
Tactic tactic_of_leader(const World& world) {
  return runs_steward(world) ? Tactic::kRepresentative : Tactic::kProposals;
}

bool has_links(const World& world) {
  return !runs_steward(world) && world.config().sites.size() > 1;
}

// The last servers of a site hold no role at the start.
std::vector<ServerId> last_servers(const World& world) {
  std::vector<ServerId> servers = first_servers(world, true);
  for (ServerId& id : servers) {
    const SiteConfig& site = world.config().sites[id.site];
    id.server = site.members() - 1 - (id.server - site.first_holder());
  }
  return servers;
}

bool corrupt_followers(World& world, StrategyPtr strategy) {
  const std::vector<ServerId> servers = last_servers(world);
  world.corrupt(servers, std::move(strategy));
  return !servers.empty();
}

template <Lateness kHow>
bool lead_slowly(World& world) {
  return corrupt_servers(world, slow_in(world, tactic_of_leader(world), kHow));
}

template <Lateness kHow>
bool forward_slowly(World& world) {
  return has_links(world) && corrupt_servers(world, slow_in(world, Tactic::kForwarder, kHow));
}

template <Lateness kHow>
bool enter_slowly(World& world) {
  return corrupt_followers(world, slow_in(world, Tactic::kEntry, kHow));
}

template <Lateness kHow>
bool lead_slowly_as_site(World& world) {
  return corrupt_sites(world, [&](SiteId) { return slow_in(world, Tactic::kLeaderSite, kHow); });
}

bool hold_all_roles_slowly(World& world) {
  const bool has_site = lead_slowly_as_site<Lateness::kSteered>(world);
  std::vector<ServerId> servers = first_servers(world, true);
  std::erase_if(servers, [&](ServerId id) { return world.corruption().is_byzantine(id.site); });
  world.corrupt(servers,
                work_slowly(insight_of(world),
                            {{tactic_of_leader(world)}, {Tactic::kForwarder}, {Tactic::kEntry}}));
  return has_site || !servers.empty();
}

bool complain_falsely(World& world) {
  return corrupt_followers(world, raise_false_alarms(insight_of(world)));
}

bool fail_disks_of_leaders(World& world) {
  bool has_any = false;
  for (SiteId site = 0; site < world.config().sites.size(); ++site) {
    if (world.config().sites[site].faults == 0) continue;
    world.inject(SlowDisk{{site, 0}, kFailingDiskTimes});
    has_any = true;
  }
  return has_any;
}

// Only a server that holds a role has bodies of its own to keep back.
template <BodyAttack kAttack>
bool attack_exchange(World& world) {
  const bool needs_role = kAttack == BodyAttack::kWithholds;
  const std::vector<ServerId> servers =
      needs_role ? first_servers(world, true) : last_servers(world);
  world.corrupt(servers, std::vector<StrategyPtr>());
  for (const ServerId id : servers) world.network().transport().attack(id, kAttack);
  return !servers.empty() && world.config().sites.size() > 1;
}

struct SteadyAttack {
  const char* name;
  bool (*begin)(World&);  // False: the cluster does not tolerate it.
  const char* needs;
  const char* effect;
};

constexpr const char* kCrashingServers = "a site that tolerates a crash";
constexpr const char* kByzantineServers = "a pbft site that tolerates a Byzantine server";
constexpr const char* kByzantineLinks =
    "several sites under wide paxos or pbft, of which one tolerates a Byzantine server";
constexpr const char* kByzantineSenders =
    "several sites, of which one tolerates a Byzantine server";
constexpr const char* kByzantineSites = "wide pbft that tolerates a Byzantine site";

constexpr auto kSteadyAttacks = std::to_array<SteadyAttack>({
    {"crashed", crash_servers, kCrashingServers, "servers crash"},
    {"wrong-shares", send_wrong_shares, kByzantineServers, "servers send wrong signature shares"},
    {"silent-forwarder", forward_nothing, kByzantineServers, "forwarders drop all messages"},
    {"flood", flood_peers, kByzantineServers, "servers send useless messages"},
    {"byzantine-site", equivocate_as_site, kByzantineSites, "the leader site equivocates"},
    {"five-servers", corrupt_five_servers,
     "a first site with pbft and five servers or more, and a cluster that tolerates five of them",
     "five in the leader site send wrong shares"},
    {"slow-leader", lead_slowly<Lateness::kSteered>, kByzantineServers,
     "leaders are as slow as pace allows"},
    {"slow-link", forward_slowly<Lateness::kSteered>, kByzantineLinks,
     "forwarders are as slow as pace allows"},
    {"slow-entry", enter_slowly<Lateness::kSteered>, kByzantineServers,
     "entry servers are as slow as clients allow"},
    {"slow-site", lead_slowly_as_site<Lateness::kSteered>, kByzantineSites,
     "the leader site is as slow as pace allows"},
    {"slow-all", hold_all_roles_slowly, "a cluster that tolerates a Byzantine server or site",
     "those of the last four that apply, together"},
    {"stalling-leader", lead_slowly<Lateness::kExceeding>, kByzantineServers,
     "leaders use most of their timeout"},
    {"stalling-link", forward_slowly<Lateness::kExceeding>, kByzantineLinks,
     "forwarders use most of their timeout"},
    {"stalling-entry", enter_slowly<Lateness::kExceeding>, kByzantineServers,
     "entry servers use most of their timeout"},
    {"stalling-site", lead_slowly_as_site<Lateness::kExceeding>, kByzantineSites,
     "the leader site uses most of its timeout"},
    {"slow-disk", fail_disks_of_leaders, kCrashingServers, "leaders' disks are 300 times slower"},
    {"false-alarms", complain_falsely, kByzantineServers, "followers accuse correct holders"},
    {"false-offers", attack_exchange<BodyAttack::kOffersAndWithholds>, kByzantineSenders,
     "followers offer bodies and withhold them"},
    {"withheld-bodies", attack_exchange<BodyAttack::kWithholds>, kByzantineSenders,
     "forwarders withhold their bodies"},
    {"late-bodies", attack_exchange<BodyAttack::kServesLate>, kByzantineSenders,
     "followers offer bodies and serve them late"},
    {"offer-flood", attack_exchange<BodyAttack::kFloodsOffers>, kByzantineSenders,
     "followers send useless offers"},
    {"request-flood", attack_exchange<BodyAttack::kFloodsRequests>, kByzantineSenders,
     "followers send useless requests for bodies"},
});

}  // namespace

std::string describe_steady_attacks() {
  std::string lines;
  for (const SteadyAttack& attack : kSteadyAttacks) {
    lines += fmt::format("\n  {}: {}", attack.name, attack.effect);
  }
  return lines;
}

std::vector<std::string> steady_attack_names() {
  std::vector<std::string> names;
  names.reserve(kSteadyAttacks.size());
  for (const SteadyAttack& attack : kSteadyAttacks) names.emplace_back(attack.name);
  return names;
}

Status begin_steady_attack(World& world, const std::string& name) {
  for (const SteadyAttack& attack : kSteadyAttacks) {
    if (name != attack.name) continue;
    if (attack.begin(world)) return {};
    return bad_input("the attack " + name + " needs " + attack.needs);
  }
  return bad_input("no attack is called '" + name + "'");
}

}  // namespace steward::sim
