#include "sim/workloads/changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/exemptions.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

using NewKey = Reconfigurer::NewKey;
using epochs::Draft;

DrawnChange change_settings(Random& random) {
  const auto shift = static_cast<std::uint32_t>(random.below(4));
  return {"change settings", [shift](Draft& draft, const NewKey&) {
            OrderingConfig& ordering = draft.config().ordering;
            ordering.checkpoint_interval = 16U << shift;
            ordering.wide_checkpoint_interval = 128U >> shift;
          }};
}

DrawnChange restrict_bad_client(const World& world, Random& random) {
  const std::string name = fmt::format("client-{}", world.config().sites.size());
  // No command makes an operator read-only.
  const bool is_operator = world.chain().current().keys->is_operator(
      world.client_pool().bad_clients().front()->public_key());
  const wire::ClientRole role =
      random.below(3) == 0 || is_operator ? wire::ROLE_DISABLED : wire::ROLE_READER;
  return {role == wire::ROLE_READER ? "make a client read-only" : "disable a client",
          [name, role](Draft& draft, const NewKey&) { (void)draft.set_role(name, role); }};
}

// The first bad client becomes an operator whose key is stolen, unless it is disabled.
DrawnChange require_two_operators(const World& world) {
  const std::string name = fmt::format("client-{}", world.config().sites.size());
  const auto& bad = world.client_pool().bad_clients();
  const bool promotes =
      !bad.empty() && world.chain().current().keys->is_client(bad.front()->public_key());
  return {"require two operators", [name, promotes](Draft& draft, const NewKey&) {
            draft.set_operators_needed(2);
            if (promotes) (void)draft.set_role(name, wire::ROLE_OPERATOR);
          }};
}

DrawnChange add_client(const World& world) {
  const std::size_t listed = world.chain().current().keys->clients.size();
  return {"add a client", [listed](Draft& draft, const NewKey& new_key) {
            draft.add_client(fmt::format("added-{}", listed), new_key(), wire::ROLE_CLIENT);
          }};
}

DrawnChange replace_server(const World& world, SiteId site, Random& random) {
  ServerId id{site, static_cast<ServerIndex>(random.below(world.config().sites[site].members()))};
  for (const ServerId other : world.cluster().servers_of(site)) {
    if (world.machines().at(other)->is_corrupt()) id = other;
  }
  return {"replace server " + to_string(id),
          [id](Draft& draft, const NewKey& new_key) { draft.replace_server(id, new_key(), {}); }};
}

// It tolerates one more fault, or again as many as at first. More trusted nodes would change the
// executors' numbers, by which the simulator knows its machines.
DrawnChange resize_site(const World& world, SiteId site) {
  const SiteConfig first = world.config().sites[site];
  return {fmt::format("resize site {}", site), [=](Draft& draft, const NewKey& new_key) {
            SiteConfig& now = draft.config().sites[site];
            if (now.members() > first.members()) {
              while (now.members() > first.members())
                draft.remove_server({site, now.members() - 1});
              now.faults = first.faults;
              now.executor_faults = first.executor_faults;
              now.protocol = first.protocol;
              return;
            }
            if (now.has_executors()) {
              ++now.executor_faults;
              for (int i = 0; i < 2; ++i) draft.add_executor(site, new_key(), {});
              return;
            }
            if (now.protocol == LocalProtocol::kSingle) now.protocol = LocalProtocol::kPaxos;
            ++now.faults;
            while (!now.quorums().sound()) draft.add_server(site, new_key(), {});
          }};
}

// The Steward protocol refuses up to two settings, which return with any other protocol.
void set_wide_protocol(ClusterConfig& config, WideProtocol wide, const World& world) {
  const ClusterConfig& first = world.config();
  const bool is_integrated = wide == WideProtocol::kSteward;
  const bool renews = !is_integrated || world.checker().rules().has(Feature::kRenewalInGlobalOrder);
  config.wide = wide;
  config.crypto.refresh_interval = renews ? first.crypto.refresh_interval : Duration(0);
  config.timeouts.wide_view_change = is_integrated ? Duration(0) : first.timeouts.wide_view_change;
}

DrawnChange add_or_remove_site(const World& world, SiteId like) {
  const ClusterConfig& first = world.config();
  const auto added = static_cast<SiteId>(first.sites.size());
  if (world.chain().current().config.sites.size() > added) {
    return {"remove a site", [added, &world](Draft& draft, const NewKey&) {
              draft.remove_site(added);
              set_wide_protocol(draft.config(), world.config().wide, world);
            }};
  }
  return {"add a site", [model = first.sites[like]](Draft& draft, const NewKey& new_key) {
            SiteConfig site{"added", model.protocol, model.faults, {}, {}};
            site.executor_faults = model.executor_faults;
            const SiteId id = draft.add_site(site);
            for (ServerIndex i = 0; i < model.members(); ++i) {
              model.is_executor(i) ? draft.add_executor(id, new_key(), {})
                                   : draft.add_server(id, new_key(), {});
            }
          }};
}

bool has_renewed_shares(const World& world) {
  return std::ranges::any_of(world.machines(), [](const auto& entry) {
    return entry.second->running() && entry.second->server().status().share_epoch() > 0;
  });
}

DrawnChange change_wide_protocol(const World& world, WideProtocol wide) {
  return {fmt::format("change to wide {}", to_string(wide)),
          [wide, &world](Draft& draft, const NewKey&) {
            set_wide_protocol(draft.config(), wide, world);
          }};
}

// A run that has switched once goes on to, so that a later graph meets what an earlier one has
// left. `random` is a copy, so all other runs draw what they would without this.
bool switches_graph(const World& world, Random random) {
  const bool has_switched = std::ranges::any_of(world.chain().epochs(), [&](const auto& epoch) {
    return epoch->config.accountability.enabled != world.config().accountability.enabled;
  });
  return world.checker().rules().has(Feature::kChangeableAccountability) &&
         random.fork().below(12) < (has_switched ? 9 : 2);
}

// A short history makes the trailing state, which begins as a copy of the live one, move on.
DrawnChange start_or_stop_graph(const World& world, Random& random) {
  AccountabilityConfig next = world.chain().current().config.accountability;
  next.enabled = !next.enabled;
  if (next.enabled) {
    next.history = std::uint64_t{8} << (4 * random.below(4));
    next.memory_bytes = std::uint64_t{64 << 20} << random.below(4);
  }
  return {next.enabled ? "start the graph" : "stop the graph",
          [next](Draft& draft, const NewKey&) { draft.config().accountability = next; }};
}

DrawnChange draw_other_change(const World& world, Random& random) {
  const bool has_bad_client = !world.client_pool().bad_clients().empty();
  // Each site has one operator, and two of them must be left when a site is lost.
  // Their keys are those of the users too, and only the store can grant them rights.
  if (world.runs_store() && world.config().sites.size() >= 3 &&
      world.chain().current().keys->operators_needed == 1 &&
      world.checker().rules().has(Feature::kOwnProposals) &&
      random.below(has_bad_client ? 2 : 8) == 0 && !world.client_pool().is_restoring()) {
    return require_two_operators(world);
  }
  if (has_bad_client && random.below(2) == 0) return restrict_bad_client(world, random);
  if (!world.corruption().has_byzantine_site() && has_renewed_shares(world) &&
      random.below(3) == 0) {
    return change_wide_protocol(world, WideProtocol::kSteward);
  }
  const auto site = static_cast<SiteId>(random.below(world.config().sites.size()));
  const bool may_change_site = exemptions::may_change_members(world.corruption().is_byzantine(site),
                                                              world.disk_faults().is_doomed(site));
  const std::uint64_t kind = random.below(8);
  if (kind < 2 && may_change_site) return replace_server(world, site, random);
  if (kind == 2 && may_change_site) return resize_site(world, site);
  if (kind == 3 || kind == 4) return add_or_remove_site(world, site);
  if (kind == 5 && !world.corruption().has_byzantine_site()) {
    return change_wide_protocol(world, static_cast<WideProtocol>(random.below(3)));
  }
  return kind == 6 ? add_client(world) : change_settings(random);
}

}  // namespace

DrawnChange draw_change(const World& world, Random& random) {
  if (!switches_graph(world, random)) return draw_other_change(world, random);
  DrawnChange graph = start_or_stop_graph(world, random);
  if (random.below(2) == 0) return graph;
  const DrawnChange other = draw_other_change(world, random);
  return {other.name + ", and " + graph.name, [other, graph](Draft& draft, const NewKey& new_key) {
            other.edit(draft, new_key);
            graph.edit(draft, new_key);
          }};
}

}  // namespace steward::sim
