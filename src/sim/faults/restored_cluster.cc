#include "sim/faults/restored_cluster.h"

#include <algorithm>
#include <memory>
#include <vector>

namespace steward::sim {
namespace {

constexpr Duration kCopyingTime = 1s;  // Messages to the originals are gone by then.
constexpr Duration kWaitForRecoveries = 10s;
constexpr Duration kStepOfRestart = 200ms;

std::vector<Machine*> hosts_of_members(const World& world) {
  std::vector<Machine*> hosts;
  for (const epochs::Member& member : world.chain().current().members()) {
    hosts.push_back(&world.cluster().host(member.key));
  }
  return hosts;
}

void send_as_client(World& world, Machine& host, const Bytes& client,
                    const wire::ClientMessage& message) {
  if (!host.running()) return;
  host.receive_from_client(world.client_pool().new_connection(), client,
                           std::make_shared<const Bytes>(message.SerializeAsString()));
}

template <class Predicate>
bool all_correct_voters(const World& world, const Predicate& predicate) {
  return std::ranges::all_of(hosts_of_members(world), [&](Machine* host) {
    return host->is_corrupt() || host->is_executor() ||
           (host->running() && predicate(host->server().status()));
  });
}

bool does_whole_cluster_vote(const World& world) {
  return all_correct_voters(world, [&world](const wire::StatusReply& status) {
    return status.epoch() == world.chain().current().number && status.silent().empty() &&
           status.site_silence() == wire::SITE_VOTES;
  });
}

}  // namespace

void restore_all_machines(World& world) {
  world.tell("FAULT all machines are restored from complete copies");
  const std::vector<Machine*> hosts = hosts_of_members(world);
  for (Machine* host : hosts) {
    world.supervisor().crash(*host);
    host->end_process();
  }
  world.run_for(kCopyingTime);
  for (Machine* host : hosts) world.supervisor().start(*host);
  world.run_for(kStepOfRestart);
}

void ask_for_snapshot(World& world, Machine& host) {
  wire::ClientMessage message;
  message.mutable_snapshot_request()->set_id(1);
  send_as_client(world, host, *world.chain().current().keys->operators.begin(), message);
}

void demand_restart_on_copies(World& world, Random random, Duration bound) {
  // The copy of a server that is still recovering from a lost disk would not be complete.
  const Duration give_up = world.now() + kWaitForRecoveries;
  while (!does_whole_cluster_vote(world) && world.now() < give_up) world.run_for(kStepOfRestart);
  if (!does_whole_cluster_vote(world)) return world.miss_premise();
  world.start_clients();
  world.run_for(Duration(random.below(500'000)));
  restore_all_machines(world);
  for (const Duration end = world.now() + bound; !does_whole_cluster_vote(world);) {
    if (world.now() >= end)
      return world.checker().violation("progress: complete copies do not vote");
    world.run_for(kStepOfRestart);
  }
  world.run_for(kStepOfRestart);
  world.stop_clients();
  (void)world.settle(bound);
}

}  // namespace steward::sim
