#include "sim/feature_pairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <ostream>
#include <string_view>

#include "common/check.h"
#include "sim/swarm.h"

namespace steward::sim {
namespace {

struct RunFacts {
  const DrawnRun& drawn;
  const Report& report;
  const ProbeCounts& probes;
};
using FeatureTest = std::function<bool(const RunFacts&)>;

FeatureTest reached_probe(std::string name) {
  return [name = std::move(name)](const RunFacts& run) {
    const auto probe = run.probes.find(name);
    return probe != run.probes.end() && probe->second > 0;
  };
}

FeatureTest drew_mechanism(std::string name) {
  return [name = std::move(name)](const RunFacts& run) {
    return std::ranges::count(run.drawn.mechanisms, name) > 0;
  };
}

bool has_trusted_site(const RunFacts& run) {
  return std::ranges::any_of(run.drawn.config.sites, &SiteConfig::has_executors);
}

bool has_aggregated_rounds(const RunFacts& run) {
  return run.drawn.config.wide == WideProtocol::kSteward &&
         reached_probe("aggregated round prepared")(run);
}

bool has_large_values(const RunFacts& run) {
  return run.drawn.world.workload.payload_bytes >= 4 << 10;
}

// Each role has a probe with such a name.
bool has_replaced_slow_holder(const RunFacts& run) {
  return std::ranges::any_of(run.probes, [](const auto& probe) {
    const std::string_view name = probe.first;
    return probe.second > 0 && name.starts_with("slow ") && name.ends_with(" replaced");
  });
}

bool has_lost_site(const RunFacts& run) {
  return reached_probe("whole site loses its disks")(run) ||
         reached_probe("site loses more than f disks")(run);
}

bool has_backlog(const RunFacts& run) {
  return reached_probe("site executes its backlog to the end")(run) ||
         reached_probe("server of Steward executes batches of its backlog")(run);
}

bool has_unsynced_votes(const RunFacts& run) {
  return reached_probe("server votes without a sync")(run) ||
         reached_probe("server of Steward votes without a sync")(run);
}

// Blocking pops wait for signals too.
bool has_subscribers(const RunFacts& run) {
  return run.drawn.world.has_message_users && reached_probe("client is told of a signal")(run);
}

struct PairedFeature {
  std::string name;
  FeatureTest is_in;
};

// A feature needs only a row here. Name a probe if the draw may come to nothing in a run.
std::vector<PairedFeature> paired_features() {
  return {
      {"start as Steward protocol",
       [](const RunFacts& run) { return run.drawn.config.wide == WideProtocol::kSteward; }},
      {"aggregated rounds", has_aggregated_rounds},
      {"trusted nodes", has_trusted_site},
      {"accountability",
       [](const RunFacts& run) { return run.drawn.config.accountability.enabled; }},
      {"start of the graph", reached_probe("graph started in a running cluster")},
      {"stop of the graph", reached_probe("graph stopped in a running cluster")},
      {"founding", reached_probe("founding admits a store")},
      {"change of the configuration", reached_probe("store enters a new epoch")},
      {"several operators", reached_probe("several operators agree on a change or a withdrawal")},
      {"absence at the finish",
       reached_probe("change is finished without a member that it has waited for")},
      {"raise of the version", reached_probe("cluster version grows")},
      {"key renewal", reached_probe("key shares renewed")},
      {"restore of a snapshot", drew_mechanism("the cluster starts from a snapshot")},
      {"restore after earlier use", reached_probe("snapshot restored after earlier updates")},
      {"deadlines", reached_probe("expired key removed")},
      {"permissions", reached_probe("command refused by a rule")},
      {"messages", has_subscribers},
      {"collections", reached_probe("node of a collection split")},
      {"streams", reached_probe("group delivers new entries")},
      {"history of keys", reached_probe("change of a key recorded")},
      {"Redis transactions", reached_probe("transaction of a Redis user meets a conflict")},
      {"linearizable reads", drew_mechanism("linearizable reads")},
      {"windows", drew_mechanism("writes have windows")},
      {"acknowledged results", reached_probe("acknowledged result is forgotten")},
      {"moving gateways", drew_mechanism("gateways move, and users change them")},
      {"dropped answers", reached_probe("answer to a read is dropped")},
      {"reset connections", reached_probe("message to a client is lost with its connection")},
      {"packs", reached_probe("pack executed")},
      {"reserved results", reached_probe("result outgrows its reservation")},
      {"votes without a sync", has_unsynced_votes},
      {"large values", has_large_values},
      {"fast links", drew_mechanism("fast links")},
      {"unstated links", drew_mechanism("the file states no links")},
      {"misstated links", drew_mechanism("the file states wrong links")},
      {"changing links", drew_mechanism("the links change")},
      {"compression", reached_probe("frame between sites compressed")},
      {"attack on bodies", drew_mechanism("Byzantine servers attack the exchange of bodies")},
      {"overload", reached_probe("overload ends with its load")},
      {"expired sessions", reached_probe("session expired")},
      {"bad client", [](const RunFacts& run) { return run.drawn.world.bad_clients > 0; }},
      {"Byzantine server", [](const RunFacts& run) { return run.report.has_lying_server; }},
      {"ignored convict", reached_probe("message of a convict dropped")},
      {"Byzantine first site", [](const RunFacts& run) { return run.report.first_site_lies; }},
      {"cut-off first site", drew_mechanism("the first site is cut off")},
      {"long outage", drew_mechanism("a long outage")},
      {"planned stop", drew_mechanism("some stops are planned")},
      {"move of the lead", drew_mechanism("an operator moves the lead")},
      {"slow leader site", drew_mechanism("all disks of the leader site are slow")},
      {"broken link", drew_mechanism("a link between two sites breaks")},
      {"bit rot", reached_probe("bits flip in a server's records")},
      {"damaged initial state", reached_probe("initial state is damaged on all its holders")},
      {"reading ahead", reached_probe("leaf of a request read ahead")},
      {"lost disk", reached_probe("server loses its disk")},
      {"declared restore of a disk", reached_probe("restore of a disk is declared")},
      {"lost chain file", reached_probe("machine loses its chain file")},
      {"lost site", has_lost_site},
      {"replacement by pace", has_replaced_slow_holder},
      {"backlog", has_backlog},
      {"loss of any disks", reached_probe("any disks are lost at once")},
  };
}

struct ForbiddenPair {
  std::string_view one;
  std::string_view other;
  std::string_view reason;
};

// Only a rule of the product or a contradiction belongs here, and never a limit of the simulator.
constexpr auto kForbiddenPairs = std::to_array<ForbiddenPair>({
    {"aggregated rounds", "trusted nodes", "the Steward protocol runs only in PBFT sites"},
    {"aggregated rounds", "Byzantine first site", "only wide PBFT tolerates a Byzantine site"},
    {"start as Steward protocol", "trusted nodes", "the Steward protocol runs only in PBFT sites"},
    {"start as Steward protocol", "Byzantine first site",
     "only wide PBFT tolerates a Byzantine site"},
    {"unstated links", "misstated links", "a file that states no links cannot state wrong ones"},
});

std::optional<std::string_view> why_forbidden(std::string_view one, std::string_view other) {
  for (const ForbiddenPair& pair : kForbiddenPairs) {
    if (std::minmax(pair.one, pair.other) == std::minmax(one, other)) return pair.reason;
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string> features_of(const ClusterConfig& config, const RunOptions& options,
                                     const Report& report, const ProbeCounts& probes) {
  const DrawnRun drawn = draw_run(config, options);
  std::vector<std::string> names;
  for (const PairedFeature& feature : paired_features()) {
    if (feature.is_in({drawn, report, probes})) names.push_back(feature.name);
  }
  return names;
}

void FeaturePairs::add_run(const std::vector<std::string>& features) {
  for (const std::string& one : features) {
    for (const std::string& other : features) ++runs_[{one, other}];
  }
}

std::uint64_t FeaturePairs::runs_with(const std::string& one, const std::string& other) const {
  const auto found = runs_.find({one, other});
  return found == runs_.end() ? 0 : found->second;
}

void FeaturePairs::print(std::ostream& out) const {
  const std::vector<PairedFeature> features = paired_features();
  for (const PairedFeature& one : features) {
    out << fmt::format("feature drawn in {:5} runs: {}\n", runs_with(one.name, one.name), one.name);
  }
  std::size_t forbidden = 0;
  for (auto one = features.begin(); one != features.end(); ++one) {
    for (auto other = one + 1; other != features.end(); ++other) {
      const std::string pair = one->name + " + " + other->name;
      if (const auto reason = why_forbidden(one->name, other->name)) {
        out << fmt::format("pair is forbidden: {}: {}\n", pair, *reason);
        ++forbidden;
      } else {
        out << fmt::format("pair drawn in {:5} runs: {}\n", runs_with(one->name, other->name),
                           pair);
      }
    }
  }
  STEWARD_CHECK(forbidden == kForbiddenPairs.size());  // Otherwise one of them names no feature.
}

}  // namespace steward::sim
