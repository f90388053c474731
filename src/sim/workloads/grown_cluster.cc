#include "sim/workloads/grown_cluster.h"

#include <algorithm>
#include <functional>
#include <string>

#include "common/features.h"
#include "common/probe.h"
#include "sim/checks/liveness.h"

namespace steward::sim {
namespace {

constexpr Duration kGrowthStep = 50ms;
constexpr Sequence kBatchesBeforeLoss = 8;  // The other sites then know that the first has voted.

bool comes_true(World& world, Duration bound, const std::function<bool()>& condition) {
  const Duration end = world.now() + bound;
  while (!condition() && world.now() < end) world.run_for(kGrowthStep);
  return condition();
}

bool all_members_vote(World& world) {
  const epochs::Epoch& now = world.chain().current();
  return std::ranges::all_of(now.members(), [&](const epochs::Member& member) {
    Machine& host = world.cluster().host(member.key);
    if (host.is_corrupt() || host.checker().distrusts(member.id)) return true;
    return host.running() && host.epoch() == now.number && host.server().voting() &&
           host.server().status().site_silence() == wire::SITE_VOTES &&
           !host.server().status().has_quarantine();
  });
}

}  // namespace

void grow_to_three_sites(epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
  draft.config().wide = WideProtocol::kPaxos;
  draft.config().cross_site_answers = false;
  draft.config().site_faults = 1;
  while (draft.config().sites.size() < 3) {
    SiteConfig site;
    site.name = "grown-" + std::to_string(draft.config().sites.size());
    site.protocol = LocalProtocol::kSingle;
    site.faults = 0;
    draft.add_server(draft.add_site(site), new_key(), {});
  }
}

void rebuild_first_site(World& world, bool key_folders_have_chain) {
  for (const epochs::Member& member : world.chain().current().members()) {
    if (member.id.site != 0) continue;
    if (key_folders_have_chain) world.cluster().host(member.key).back_up_key_folder();
  }
  world.disk_faults().rebuild_site(0);
}

void demand_rebuilt_first_site(World& world, const FirstSiteLoss& loss, Duration bound) {
  if (!world.checker().rules().has(Feature::kReconfiguration)) return world.miss_premise();
  Reconfigurer& changes = world.reconfigurer();
  changes.draw_changes(false);
  changes.resume();
  changes.change(grow_to_three_sites);
  if (!comes_true(world, bound, [&] { return changes.is_idle(); })) {
    return world.checker().violation("progress: the growth to three sites does not end");
  }
  // The operator withdraws a change for which a member is not ready in time.
  if (!world.settle(bound)) return;
  if (world.chain().current().config.site_faults == 0) return world.miss_premise();
  bound += progress_bound(world.chain().current().config, loss.cut_off);
  const Sequence before = world.checker().agreed();
  SiteClients& clients = world.clients(0);
  clients.start();
  const bool works = comes_true(world, bound, [&] {
    return world.checker().agreed() >= before + kBatchesBeforeLoss && all_members_vote(world) &&
           clients.epoch() == world.chain().current().number;
  });
  if (!works) return world.checker().violation("progress: the grown cluster does not work");
  probe<"first site of a grown cluster is rebuilt">();
  world.inject(CutSite{0, true});
  rebuild_first_site(world, loss.key_folders_have_chain);
  world.run_for(loss.cut_off);
  world.heal();
  clients.stop();
  if (!comes_true(world, bound, [&] { return all_members_vote(world); })) {
    return world.checker().violation("progress: the rebuilt first site does not vote again");
  }
  (void)world.settle(bound);
}

}  // namespace steward::sim
