#include "sim/attacks/steady_attack.h"

#include <algorithm>
#include <array>

namespace steward::sim {
namespace {

// A leader counts as late after this part of its timeout
// (docs/protocols/agreement.md#view-changes).
constexpr int kLateAfterPart = 4;
constexpr std::uint32_t kFloodCopies = 8;

class DelaySiteData final : public Strategy {
 public:
  explicit DelaySiteData(Duration delay) : delay_(delay) {}
  std::string name() const override { return "delay site data"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to.site != scene.self.site) parcel.delay += delay_;
    out.push_back(std::move(parcel));
  }

 private:
  const Duration delay_;
};

Duration just_in_time(Duration timeout) { return timeout / kLateAfterPart * 9 / 10; }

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

bool lead_slowly(World& world) {
  const Duration delay = just_in_time(world.config().timeouts.view_change);
  return corrupt_servers(world,
                         runs_steward(world) ? slow_representative(delay) : delay_proposals(delay));
}

bool flood_peers(World& world) { return corrupt_servers(world, flood(kFloodCopies)); }

bool equivocate_as_site(World& world) {
  return corrupt_sites(
      world, [&](SiteId site) { return equivocating_site(world.corruption().seal_of(site)); });
}

bool lead_slowly_as_site(World& world) {
  const Duration delay = just_in_time(wide_view_change(world.config()));
  return corrupt_sites(world, [delay](SiteId) { return std::make_unique<DelaySiteData>(delay); });
}

struct SteadyAttack {
  const char* name;
  bool (*begin)(World&);  // False: the cluster does not tolerate it.
  const char* needs;
};

constexpr const char* kByzantineServers = "a pbft site that tolerates a Byzantine server";
constexpr const char* kByzantineSites = "wide pbft that tolerates a Byzantine site";

constexpr std::array<SteadyAttack, 7> kSteadyAttacks{{
    {"crashed", crash_servers, "a site that tolerates a crash"},
    {"wrong-shares", send_wrong_shares, kByzantineServers},
    {"silent-forwarder", forward_nothing, kByzantineServers},
    {"flood", flood_peers, kByzantineServers},
    {"slow-leader", lead_slowly, kByzantineServers},
    {"byzantine-site", equivocate_as_site, kByzantineSites},
    {"slow-site", lead_slowly_as_site, kByzantineSites},
}};

}  // namespace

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
