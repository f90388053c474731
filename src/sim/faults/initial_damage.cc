#include "sim/faults/initial_damage.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "sim/checks/liveness.h"
#include "sim/faults/bit_rot.h"

namespace steward::sim {
namespace {

constexpr BytesView kVictimPrefix = "victim";
constexpr int kVictimValues = 12;
constexpr std::size_t kVictimBytes = 600;  // No two of them share a leaf.
constexpr Duration kTimeToFlush = 500ms;

// The checker compares the result with that of the agreed history.
void submit_for_each_victim(World& world, const Bytes& name, const Bytes& value) {
  kv::Request request;
  for (int i = 0; i < kVictimValues; ++i) {
    kv::Command& command = *request.add_commands();
    command.add_args(name);
    command.add_args(Bytes(kVictimPrefix) + std::to_string(i));
    if (!value.empty()) command.add_args(value);
  }
  Bytes payload = kv::payload_of(request, {.is_tracked = world.config().accountability.enabled});
  SiteId site = 0;
  while (world.corruption().is_byzantine(site)) ++site;
  world.clients(site).submit(std::move(payload), [](const Result<Bytes>& /*result*/) {});
}

std::vector<Machine*> correct_holders(const World& world, SiteId site) {
  const epochs::Epoch& epoch = world.chain().current();
  const SiteConfig& config = epoch.config.sites[site];
  std::vector<Machine*> holders;
  for (ServerIndex index = config.first_holder(); index < config.members(); ++index) {
    Machine& host = world.cluster().host(epoch.member({site, index}).key);
    if (!host.is_corrupt()) holders.push_back(&host);
  }
  return holders;
}

// It chooses among the leaves that all holders have stored, so that each stays intact on another.
bool damage_all_holders(const World& world, SiteId site, Random& random) {
  const std::vector<Machine*> holders = correct_holders(world, site);
  std::map<crypto::Digest, std::vector<records::Link>> copies;
  for (const Machine* holder : holders) {
    for (const records::Link& leaf : leaves_with(holder->disk(), kVictimPrefix)) {
      copies[leaf.digest].push_back(leaf);
    }
  }
  std::erase_if(copies, [&](const auto& entry) { return entry.second.size() != holders.size(); });
  if (holders.size() < 2 || copies.size() < 2) return false;
  auto leaf = copies.begin();
  for (std::size_t i = 0; i < holders.size(); ++i) {
    holders[i]->rot(leaf->second[i], random);
    if (++leaf == copies.end()) leaf = copies.begin();
  }
  world.tell("FAULT another value is damaged on each holder of site " + std::to_string(site));
  return true;
}

}  // namespace

void demand_repair_after_change(World& world, Random random, Duration bound) {
  submit_for_each_victim(world, "SET", Bytes(kVictimBytes, 'v'));
  if (!world.settle(bound)) return;
  const std::uint32_t epoch = world.chain().current().number;
  world.reconfigurer().resume();
  world.reconfigurer().draw_changes(true);
  run_until_epoch(world, epoch + 1);
  world.reconfigurer().stop();
  if (!world.settle(bound)) return;
  world.run_for(kTimeToFlush);

  const std::size_t sites = world.chain().current().config.sites.size();
  const std::uint64_t only_site = random.below(2 * sites);  // or all, if there is no such site
  bool is_damaged = false;
  for (SiteId site = 0; site < sites; ++site) {
    if (site == only_site || only_site >= sites) {
      is_damaged = damage_all_holders(world, site, random) || is_damaged;
    }
  }
  if (is_damaged && world.chain().current().number > epoch) {
    probe<"initial state is damaged on all its holders">();
  } else {
    world.miss_premise();
  }
  if (random.below(4) != 0) submit_for_each_victim(world, "GET", {});
  world.settle(bound);
}

}  // namespace steward::sim
