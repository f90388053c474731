#include "sim/checks/failover_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "sim/checks/liveness.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr std::int64_t kFailoversInBound = 3;
constexpr Duration kBetweenLooksAtWait = 500ms;
constexpr Duration kBetweenLooksAtWrites = 10ms;

bool is_correct_member(const World& world, const epochs::Member& member) {
  const Machine& host = world.cluster().host(member.key);
  return !host.is_corrupt() && !host.checker().distrusts(member.id);
}

bool has_right_to_vote(const wire::StatusReply& status) {
  return status.silent().empty() && status.site_silence() == wire::SITE_VOTES &&
         !status.has_quarantine();
}

Sequence most_open_batches(const ClusterConfig& config) {
  return config.sites.size() == 1 ? config.ordering.local_window : config.ordering.wide_window;
}

// A wait for peers that could answer is no excuse.
bool awaits_operator(const World& world, SiteId site, const wire::StatusReply& status) {
  if (status.quarantine().needs_readmission()) return true;
  return std::ranges::any_of(world.chain().current().members(), [&](const epochs::Member& peer) {
    const bool is_awaited = peer.id.site == site
                                ? std::ranges::count(status.wait().servers(), peer.id.server) > 0
                                : std::ranges::count(status.wait().sites(), peer.id.site) > 0;
    Machine& host = world.cluster().host(peer.key);
    return is_awaited && (!is_correct_member(world, peer) || !host.running() ||
                          host.server().status().quarantine().needs_readmission());
  });
}

// Adds up the batches of the correct servers that may not vote.
Sequence position_of_learners(const World& world) {
  Sequence sum = 0;
  for (const epochs::Member& member : world.chain().current().members()) {
    Machine& host = world.cluster().host(member.key);
    if (!is_correct_member(world, member) || !host.running() || host.server().voting()) continue;
    sum += host.server().status().local_committed();
  }
  return sum;
}

// Describes a correct server that should vote and does not. The result is empty if there is none.
std::string missing_voter(const World& world) {
  std::map<ServerId, wire::StatusReply> all;
  std::map<SiteId, View> local_views;
  View wide_view = 0;
  for (const epochs::Member& member : world.chain().current().members()) {
    Machine& host = world.cluster().host(member.key);
    if (!is_correct_member(world, member) || !host.running() || host.is_executor()) continue;
    wire::StatusReply& status = all[member.id] = host.server().status();
    // Under the Steward protocol, a server that asks for another representative keeps voting.
    if (world.chain().current().config.wide == WideProtocol::kSteward) {
      status.clear_local_changing();
    }
    View& local_view = local_views[member.id.site];
    if (!status.local_changing()) local_view = std::max(local_view, status.local_view());
    if (!status.wide_changing()) wide_view = std::max(wide_view, status.wide_view());
  }
  for (const auto& [id, status] : all) {
    const bool is_in_views = !status.local_changing() && !status.wide_changing() &&
                             status.local_view() == local_views[id.site] &&
                             status.wide_view() == wide_view;
    if (has_right_to_vote(status) && is_in_views) continue;
    if (awaits_operator(world, id.site, status)) continue;
    return to_string(id) + ", which " + roles_in(status);
  }
  return "";
}

bool demand_votes_at_last(World& world) {
  if (recovers(world, [&] { return missing_voter(world).empty(); })) return true;
  world.checker().violation("recovery: the cluster never gets the vote of server " +
                            missing_voter(world));
  return false;
}

}  // namespace

Duration failover_time(const ClusterConfig& config) {
  const TimeoutConfig& timeouts = config.timeouts;
  const std::int64_t faults = most_faults(config);
  const Duration site = timeouts.client_retry + faults * timeouts.view_change;
  if (config.wide == WideProtocol::kSteward) {
    const Duration t2 = (faults + 2) * timeouts.view_change + timeouts.view_change / 4;
    return site + faults * t2 + config.site_faults * wide_view_change(config);
  }
  if (config.sites.size() == 1) return site;
  return site + faults * timeouts.link + config.site_faults * wide_view_change(config);
}

Duration failover_bound(const World& world) {
  const epochs::Epoch& epoch = world.chain().current();
  const bool are_correct = std::ranges::all_of(
      epoch.members(), [&](const epochs::Member& one) { return is_correct_member(world, one); });
  return kFailoversInBound * failover_time(epoch.config) +
         (are_correct ? Duration(0) : fairness_allowance(epoch.config));
}

// A view change does not excuse a server, because its length is what the bound is about.
std::set<SiteId> FailoverBound::level_sites(Sequence allowed_lag) const {
  const epochs::Epoch& epoch = world_.chain().current();
  std::map<SiteId, std::uint32_t> voters;
  std::map<SiteId, std::uint32_t> holders;
  for (const epochs::Member& member : epoch.members()) {
    Machine& host = world_.cluster().host(member.key);
    if (outside_.contains(member.id) || !is_correct_member(world_, member) || !host.running() ||
        host.epoch() != epoch.number || host.server().executed() + allowed_lag < agreed_) {
      continue;
    }
    const wire::StatusReply status = host.server().status();
    if (!exemptions::owes_quick_failover(Rules(status.rules()))) continue;
    if (!host.is_trusted_node()) ++holders[member.id.site];
    if (!host.is_executor() && has_right_to_vote(status)) ++voters[member.id.site];
  }
  std::set<SiteId> level;
  for (const auto& [site, count] : voters) {
    const SiteConfig& each = epoch.config.sites[site];
    if (count >= each.quorums().quorum() && holders[site] > each.holders().faults) {
      level.insert(site);
    }
  }
  if (level.size() < epoch.config.quorums().quorum()) level.clear();
  return level;
}

bool FailoverBound::holds_for(const std::vector<SiteId>& sites) {
  const Duration passed = world_.now() - sampled_at_;
  if (passed < kBetweenLooksAtWait) return true;
  std::optional<std::set<SiteId>> level;
  for (const SiteId site : sites) {
    const std::optional<Duration> asked = world_.clients(site).waiting_since();
    if (!asked || *asked > sampled_at_) continue;
    if (!level) {
      level = level_sites(0);
      // A failed leader may have executed batches that the others get only in the next view.
      if (level->empty()) level = level_sites(most_open_batches(world_.chain().current().config));
      log_.look();
    }
    Wait& wait = waits_[site];
    if (wait.asked != *asked) wait = {*asked, Duration(0)};
    if (level->contains(site)) wait.counted += passed;
    if (!world_.has_light_load() || wait.counted <= failover_bound(world_)) continue;
    log_.miss(Bound::kFailover,
              fmt::format("failover: a user of site {} has waited since {:.1f} s, and for more "
                          "than {:.1f} s of that "
                          "its site and a voting quorum were caught up",
                          site, to_ms(*asked) / 1e3, to_ms(failover_bound(world_)) / 1e3));
    return false;
  }
  sampled_at_ = world_.now();
  agreed_ = world_.checker().agreed();
  return true;
}

std::vector<SiteId> sites_with_clients(const World& world) {
  std::vector<SiteId> sites;
  for (SiteId site = 0; site < world.config().sites.size(); ++site) {
    if (!world.corruption().is_byzantine(site)) sites.push_back(site);
  }
  return sites;
}

void begin_small_write(World& world, SiteId site, SiteClients::Done done) {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  command.add_args("SET");
  command.add_args("failover");
  command.add_args(fmt::format("{}.{}", site, world.now().count()));
  const bool has_graph = world.chain().current().config.accountability.enabled;
  Bytes payload = kv::payload_of(request, {.is_tracked = has_graph, .user = "failover"});
  world.clients(site).submit(std::move(payload), std::move(done));
}

std::optional<Duration> demand_writes(World& world, const std::vector<SiteId>& sites,
                                      const std::string& occasion) {
  const Duration begun = world.now();
  const Duration bound = failover_bound(world);
  const auto waiting = std::make_shared<std::set<SiteId>>(sites.begin(), sites.end());
  for (const SiteId site : sites) {
    // That the session has expired is an answer too.
    begin_small_write(world, site, [waiting, site](const Result<Bytes>&) { waiting->erase(site); });
  }
  WaitLog log(world);
  while (!waiting->empty() && world.now() < begun + bound) {
    world.run_for(kBetweenLooksAtWrites);
    if ((world.now() - begun) % kBetweenLooksAtWait == Duration(0)) log.look();
  }
  if (waiting->empty()) return world.now() - begun;
  const auto unanswered = [&](Duration wait) {
    return fmt::format("{}, a write of site {} at {:.1f} s has no answer after {:.1f} s", occasion,
                       *waiting->begin(), to_ms(begun) / 1e3, to_ms(wait) / 1e3);
  };
  log.miss(Bound::kFailover, "failover: " + unanswered(bound));
  if (!world.checker().excuses_misses()) return std::nullopt;
  if (recovers(world, [&] { return waiting->empty(); })) return world.now() - begun;
  world.checker().violation("recovery: " + unanswered(world.now() - begun));
  return std::nullopt;
}

bool is_any_left_behind(const World& world) {
  return std::ranges::any_of(world.chain().current().members(), [&](const epochs::Member& member) {
    Machine& host = world.cluster().host(member.key);
    if (!is_correct_member(world, member) || !host.running()) return false;
    return host.checker().is_left_behind(member.id, host.server().status());
  });
}

bool demand_all_votes(World& world) {
  const Duration bound = failover_bound(world);
  Duration end = world.now() + bound;
  // A server that has lost state needs so many batches, whose time depends on no timeout.
  const OrderingConfig& ordering = world.chain().current().config.ordering;
  Sequence batches_left =
      5 * Sequence{ordering.checkpoint_interval} + 8 * Sequence{ordering.wide_window};
  WaitLog log(world);
  for (std::string who = missing_voter(world); !who.empty(); who = missing_voter(world)) {
    log.look();
    if (world.now() >= end) {
      log.miss(Bound::kVotes,
               fmt::format("votes: after {:.1f} s at rest, the cluster lacks the vote of server {}",
                           to_ms(bound) / 1e3, who));
      return world.checker().excuses_misses() && demand_votes_at_last(world);
    }
    const Sequence before = position_of_learners(world);
    world.run_for(kBetweenLooksAtWait);
    const Sequence learned =
        std::min(std::max(position_of_learners(world), before) - before, batches_left);
    batches_left -= learned;
    if (learned > 0) end += kBetweenLooksAtWait;
  }
  return true;
}

}  // namespace steward::sim
