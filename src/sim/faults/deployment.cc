#include "sim/faults/deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "config/units.h"
#include "net/bodies/body_exchange.h"
#include "sim/cluster/transport.h"
#include "sim/exemptions.h"
#include "sim/swarm.h"
#include "sim/workloads/bulk_writers.h"
#include "wire/bulk.h"

namespace steward::sim {
namespace {

// Thin links are overloaded by few bytes, which keeps these runs cheap.
constexpr std::uint64_t kThinnestRate = 500'000;
constexpr std::size_t kLeastHeavyValue = 500;
constexpr std::size_t kMostHeavyValue = 20'000;
constexpr std::uint64_t kMostHeavyWriters = 900;
constexpr Duration kMostAddedLatency = 400ms;

std::string describe_links(const LinkConfig& links) {
  return fmt::format("{:.0f} ms and {}", to_ms(links.latency),
                     config::format_rate(links.rate_bits_per_s));
}

class DeploymentDraw {
 public:
  DeploymentDraw(DrawnRun& run, const RunOptions& options)
      : run_(run), options_(options), out_(run.deployment), links_(run.config.topology.wide) {}

  void draw() {
    draw_body_attacks();
    draw_compression();
    if (!exemptions::links_may_differ_from_file(run_.config)) return;
    draw_statement();
    if (options_.faults.storms) draw_changes();
    if (chosen("an overload must end with its load", options_.draws_in_range ? 8 : 16)) {
      out_.overrun = draw_overrun();
    }
  }

 private:
  bool chosen(const std::string& mechanism, std::uint64_t one_in) {
    return is_chosen(run_, options_, mechanism, one_in, random_);
  }

  std::uint64_t thinnest_rate() const {
    return options_.draws_in_range ? wire::kLeastSupportedRate : kThinnestRate;
  }

  void draw_body_attacks() {
    if (!options_.byzantine || !chosen("Byzantine servers attack the exchange of bodies", 3))
      return;
    out_.body_attacks = random_;
    std::uint32_t& bytes = run_.world.workload.payload_bytes;
    bytes = std::max<std::uint32_t>(bytes, bodies::kLeastBodyBytes);
  }

  void draw_compression() {
    if (!chosen("frames between sites are compressed", 8)) return;
    Compression drawn;
    drawn.remaining_percent = 20 + random_.below(71);
    const bool files_differ = random_.below(2) == 0;
    for (SiteId site = 0; files_differ && site < run_.config.sites.size(); ++site) {
      for (ServerIndex i = 0; i < run_.config.sites[site].members(); ++i) {
        if (random_.below(4) == 0) drawn.without.insert(ServerId{site, i});
      }
    }
    out_.compression = std::move(drawn);
  }

  void draw_statement() {
    LinkConfig& stated = run_.config.topology.wide;
    if (chosen("the file states no links", 4)) {
      stated = {};
    } else if (chosen("the file states wrong links", 5)) {
      const std::uint64_t times = std::uint64_t{2} << random_.below(3);
      const std::uint64_t rate = links_.rate_bits_per_s;
      stated.rate_bits_per_s = random_.below(2) == 0 ? rate * times : rate / times;
      // A valid file has timeouts of at least three round trips.
      const Duration longest = std::max(links_.latency, run_.config.timeouts.view_change / 6);
      stated.latency = random_.between(Duration(0), std::min(2 * links_.latency, longest));
    } else {
      return;
    }
    out_.true_links = links_;
  }

  void draw_changes() {
    const Duration end = options_.duration;
    Duration at{0};
    if (chosen("a burst meets thin links and the faults", 24)) {
      Overrun burst = draw_overrun();
      at = random_.between(Duration(0), end / 2);
      burst.load.duration = end / 4;
      out_.burst = burst.load;
      out_.link_changes.push_back({at, burst.links});
    }
    if (chosen("the links change", 8)) {
      for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
        LinkConfig next = links_;
        const std::uint64_t kind = random_.below(3);
        if (kind != 0) next.latency += random_.between(Duration(0), kMostAddedLatency);
        if (kind != 1)
          next.rate_bits_per_s = std::max(thinnest_rate(), kThinnestRate << random_.below(8));
        at = random_.between(at, (at + end) / 2);
        out_.link_changes.push_back({at, next});
      }
    }
    if (!out_.link_changes.empty()) out_.link_changes.push_back({end, links_});
  }

  // The outstanding writes fill a link for longer than clients and links wait by default.
  Overrun draw_overrun() {
    Overrun overrun{links_, {}};
    const std::uint64_t rate = thinnest_rate() + random_.below(6) * kThinnestRate / 5;
    overrun.links.rate_bits_per_s = rate;
    HeavyLoad& load = overrun.load;
    const bool are_small = random_.below(3) == 0;
    const std::size_t least = are_small ? kLeastHeavyValue : bodies::kLeastBodyBytes;
    const std::size_t most = are_small ? bodies::kLeastBodyBytes : kMostHeavyValue;
    load.value_bytes = least + random_.below(most - least);
    const std::uint64_t queued_seconds = 4 + random_.below(5);
    load.writers = static_cast<std::uint32_t>(
        std::min(queued_seconds * rate / 8 / load.value_bytes, kMostHeavyWriters));
    load.duration = random_.between(4s, 10s);
    load.deadline = run_.world.workload.deadline;
    run_.world.workload.other_requests += load.writers;
    return overrun;
  }

  DrawnRun& run_;
  const RunOptions& options_;
  Deployment& out_;
  const LinkConfig links_;  // These are the true ones.
  Random random_{0};
};

std::vector<std::string> attack_bodies(World& world, Random random) {
  std::vector<std::string> lines;
  for (const auto& [id, machine] : world.machines()) {
    if (!machine->is_corrupt()) continue;
    const BodyAttack attack = kBodyAttacks.at(random.below(kBodyAttacks.size()));
    world.network().transport().attack(id, attack);
    lines.push_back(fmt::format("server {} attacks bodies: {}", to_string(id), name_of(attack)));
  }
  return lines;
}

}  // namespace

void draw_deployment(DrawnRun& run, const RunOptions& options) {
  if (run.config.sites.size() > 1) DeploymentDraw(run, options).draw();
}

std::size_t room_for_writers(const DrawnRun& run) {
  constexpr std::size_t kKeysAndSignature = 2 << 10;
  const Deployment& drawn = run.deployment;
  const std::size_t values = std::max({run.bulk_pause ? BulkWriters::kUpdateBytes : 0,
                                       run.burst ? BulkWriters::kBurstUpdateBytes : 0,
                                       drawn.burst ? drawn.burst->value_bytes : 0,
                                       drawn.overrun ? drawn.overrun->load.value_bytes : 0});
  // Admission wants twice the size of a frame.
  return values == 0 ? 0 : 2 * (values + kKeysAndSignature + replica::Admission::kFrameOverhead);
}

std::vector<std::string> deploy(World& world, const Deployment& deployment) {
  Network& network = world.network();
  if (deployment.true_links) {
    network.set_wide_links(*deployment.true_links);
    world.note(fmt::format("the links have {}, and the file states {}",
                           describe_links(*deployment.true_links),
                           describe_links(world.config().topology.wide)));
  }
  if (deployment.compression) network.transport().compress(*deployment.compression);
  for (const LinkChange& change : deployment.link_changes) {
    world.note(fmt::format("from {:.1f} s the links have {}", to_ms(change.at) / 1e3,
                           describe_links(change.links)));
    world.after(change.at, [&network, change] { network.set_wide_links(change.links); });
  }
  if (deployment.burst) {
    world.after(deployment.link_changes.front().at, [&world, load = *deployment.burst] {
      // A write would end the restore.
      if (!world.client_pool().is_restoring()) start_heavy_load(world, load);
    });
  }
  if (!deployment.body_attacks) return {};
  return attack_bodies(world, *deployment.body_attacks);
}

}  // namespace steward::sim
