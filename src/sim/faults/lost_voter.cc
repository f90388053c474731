#include "sim/faults/lost_voter.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "sim/checks/liveness.h"
#include "sim/faults/lost_site.h"

namespace steward::sim {
namespace {

constexpr Duration kBeforeVoteLeaves{50};
// The first crash may leave no quorum, so that the other voters never reach the checkpoint.
constexpr Duration kLongestWaitForOtherVoters = 5s;
constexpr Duration kAroundRestart = 2s;
constexpr Duration kUntilUsersRest = 5s;
constexpr Duration kLoadAfterReturn = 2s;

using Peers = std::vector<std::vector<ServerId>>;

std::vector<ServerId> members_of_site(const ClusterConfig& config, SiteId site) {
  std::vector<ServerId> members;
  members.reserve(config.sites[site].members());
  for (ServerIndex i = 0; i < config.sites[site].members(); ++i) members.push_back({site, i});
  return members;
}

void rotate_at_random(Peers& peers, Random& random) {
  std::ranges::rotate(peers, peers.begin() + static_cast<int>(random.below(peers.size())));
}

void add_peer(std::vector<ServerId>& to, const std::vector<ServerId>& peer) {
  to.insert(to.end(), peer.begin(), peer.end());
}

// `peers` has more than `quorum` elements.
void assign_roles(Peers peers, std::size_t quorum, Random& random, LostVoter& roles) {
  rotate_at_random(peers, random);
  roles.voters.push_back(peers.front());
  for (std::size_t i = 1; i < peers.size(); ++i) {
    if (i < quorum) add_peer(roles.restarting, peers[i]);
    if (i == quorum) add_peer(roles.lagging, peers[i]);
    if (i > quorum) add_peer(roles.absent, peers[i]);
  }
}

bool crash_at_checkpoint(World& world, Peers voters, Sequence checkpoint, Duration bound) {
  const auto has_reached = [&](ServerId id) {
    Machine& machine = world.machine(id);
    return machine.running() && machine.server().executed() >= checkpoint;
  };
  const auto strike = [&](const std::vector<ServerId>& voter) {
    if (std::ranges::none_of(voter, has_reached)) return false;
    for (const ServerId id : voter) world.inject(Crash{id});
    return true;
  };
  for (Duration end = world.now() + bound; !voters.empty() && world.now() < end;) {
    world.run_for(kBeforeVoteLeaves);
    if (std::erase_if(voters, strike) > 0) end = world.now() + kLongestWaitForOtherVoters;
  }
  return voters.empty();
}

}  // namespace

std::optional<LostVoter> draw_lost_voter(const ClusterConfig& config, Random& random) {
  Peers sites;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    sites.push_back(members_of_site(config, site));
  }
  const std::size_t quorum = config.quorums().quorum();
  LostVoter roles;
  if (config.wide == WideProtocol::kPbft && config.site_faults > 0) {
    roles.interval = config.ordering.wide_checkpoint_interval;
    roles.lag = 3 * roles.interval;
    assign_roles(std::move(sites), quorum, random, roles);
    return roles;
  }
  const auto has_no_spare = [](const SiteConfig& site) { return site.faults == 0; };
  if (config.wide != WideProtocol::kSteward || std::ranges::any_of(config.sites, has_no_spare)) {
    return std::nullopt;
  }
  roles.interval = config.ordering.checkpoint_interval;
  const Sequence window = config.ordering.wide_window;
  roles.lag = roles.interval + 2 * std::max<Sequence>(roles.interval, 2 * window);
  rotate_at_random(sites, random);
  for (std::size_t i = quorum; i < sites.size(); ++i) add_peer(roles.absent, sites[i]);
  for (std::size_t i = 0; i < quorum; ++i) {
    Peers servers;
    for (const ServerId id : sites[i]) servers.push_back({id});
    const SiteConfig& site = config.sites[sites[i].front().site];
    assign_roles(std::move(servers), site.quorums().quorum(), random, roles);
  }
  return roles;
}

std::optional<std::set<ServerId>> lose_voter(World& world, const LostVoter& roles, Duration bound) {
  for (const ServerId id : roles.lagging) world.inject(Crash{id});
  for (const ServerId id : roles.absent) world.inject(Crash{id});
  const Sequence start = world.chain().current().initial_state().position();
  const Sequence beyond = world.checker().agreed() - start + roles.lag;
  const Sequence checkpoint = start + (beyond / roles.interval + 1) * roles.interval;
  if (!crash_at_checkpoint(world, roles.voters, checkpoint, bound)) return std::nullopt;
  world.run_for(kAroundRestart);
  for (const ServerId id : roles.restarting) {
    world.inject(Crash{id});
    world.inject(Restart{id});
  }
  world.run_for(kAroundRestart);
  for (const ServerId id : roles.lagging) world.inject(Restart{id});
  std::set<ServerId> down(roles.absent.begin(), roles.absent.end());
  for (const std::vector<ServerId>& voter : roles.voters) down.insert(voter.begin(), voter.end());
  return down;
}

// The load may be too light to reach the checkpoint in time. The bare quorum must serve it anyway.
bool demand_stable_checkpoint(World& world, const LostVoter& roles, Duration bound) {
  world.run_for(kUntilUsersRest);
  // A server that still recovers counts among the f, all of which the roles need.
  for (SiteId site = 0; site < world.config().sites.size(); ++site) {
    if (!demand_votes_in(world, site, bound)) return false;
  }
  const Duration begun = world.now();
  world.start_clients();
  std::optional<std::set<ServerId>> down = lose_voter(world, roles, bound);
  if (down) {
    probe<"peer is lost just before its checkpoint vote">();
  } else {
    world.miss_premise();
    down.emplace(roles.lagging.begin(), roles.lagging.end());
    down->insert(roles.absent.begin(), roles.absent.end());
  }
  const Duration allowed = progress_bound(world.config(), world.now() - begun);
  const Demand demand{kLoadAfterReturn, allowed, allowed};
  if (!demand_progress(world, *down, demand)) return false;
  world.stop_clients();
  world.heal();
  return world.settle(bound);
}

}  // namespace steward::sim
