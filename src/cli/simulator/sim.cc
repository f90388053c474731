#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/commands.h"
#include "common/pool_sizes.h"
#include "common/probe.h"
#include "common/processors.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "sim/cluster/flat.h"
#include "sim/feature_pairs.h"
#include "sim/seeds.h"
#include "sim/shorten.h"
#include "sim/supported_range.h"
#include "sim/swarm.h"
#include "steward/cluster_config.h"

namespace steward::cli {
namespace {

struct Flags {
  std::string cluster;
  std::vector<std::string> flat;
  std::optional<std::uint64_t> seed;
  std::string seeds;
  std::string crypto = "ideal";
  std::string profile;
  std::vector<std::string> draws;
  std::optional<std::uint64_t> max_events;
  std::optional<std::uint64_t> max_bytes;
  double duration_s = 20;
  std::uint32_t users = 4;
  std::uint32_t bad_clients = 0;
  std::uint32_t jobs = 0;  // With 0, the number follows the processors.
  bool calm = false;
  bool byzantine = false;
  bool reconfigure = false;
  bool json = false;
  bool shortest = false;
  bool probes = false;
  bool pairs = false;
  bool is_strict = false;
  bool in_range = false;
};

constexpr std::size_t kStoryLines = 40;
constexpr std::uint64_t kSeedsToFindDraw = 1000;

nlohmann::json to_json(const sim::Latency& latency) {
  return {{"count", latency.count},
          {"mean_us", latency.mean.count()},
          {"median_us", latency.median.count()},
          {"p99_us", latency.p99.count()},
          {"max_us", latency.max.count()}};
}

void print_json(const sim::Report& report, const ProbeCounts& probes,
                const std::vector<std::string>& features) {
  nlohmann::json out = {{"seed", report.seed},
                        {"trace", fmt::format("{:016x}", report.trace_hash)},
                        {"passed", report.passed()},
                        {"violations", report.violations},
                        {"outside_range", report.outside_range},
                        {"misses", nlohmann::json::array()},
                        {"updates", report.updates},
                        {"sequences", report.sequences},
                        {"epochs", report.epochs},
                        {"failed_requests", report.failed},
                        {"messages", report.messages},
                        {"simulated_us", report.simulated.count()},
                        {"events", report.events},
                        {"received_bytes", report.received_bytes},
                        {"draws", report.mechanisms},
                        {"features", features},
                        {"probes", nlohmann::json::array()}};
  for (const sim::Miss& miss : report.misses) {
    out["misses"].push_back({{"bound", sim::name_of(miss.bound)}, {"text", miss.what}});
  }
  for (const auto& [name, count] : probes) {
    if (count > 0) out["probes"].push_back(name);
  }
  for (const sim::Phase& phase : report.phases) {
    out["phases"].push_back({{"name", phase.name},
                             {"begun_us", phase.begun.count()},
                             {"events_before", phase.events_before},
                             {"missed_premise", phase.has_missed_premise}});
  }
  for (const sim::Latency& site : report.update_latency) {
    out["update_latency"].push_back(to_json(site));
  }
  for (const sim::Latency& site : report.read_latency) {
    out["read_latency"].push_back(to_json(site));
  }
  for (const sim::LinkReport& link : report.links) {
    out["links"].push_back({{"from", link.from},
                            {"to", link.to},
                            {"bytes", link.bytes},
                            {"bytes_per_update", link.bytes_per_update}});
  }
  fmt::print("{}\n", out.dump(2));
}

// "A..B"; nullopt when it is not that.
std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_range(const std::string& text) {
  const std::size_t dots = std::min(text.size(), text.find(".."));
  const auto first = process::whole_number(std::string_view(text).substr(0, dots));
  const auto last =
      process::whole_number(std::string_view(text).substr(std::min(text.size(), dots + 2)));
  if (!first || !last || *first > *last) return std::nullopt;
  return std::pair{*first, *last};
}

sim::RunOptions run_options(const Flags& flags) {
  sim::RunOptions options;
  options.world.crypto = flags.crypto == "real" ? sim::Crypto::kReal : sim::Crypto::kIdeal;
  options.duration = Duration(static_cast<std::int64_t>(flags.duration_s * 1e6));
  options.world.workload.users = flags.users;
  options.world.bad_clients = flags.bad_clients;
  options.vary_load = !flags.calm;
  if (flags.calm) options.faults = sim::kNoFaults;
  options.byzantine = flags.byzantine;
  options.reconfigure = flags.reconfigure;
  options.profile = sim::profile_named(flags.profile).value_or(sim::Profile::kAny);
  options.forced_draws = flags.draws;
  options.max_events = flags.max_events;
  options.max_bytes = flags.max_bytes;
  options.draws_in_range = flags.in_range;
  options.is_strict = flags.is_strict;
  return options;
}

Result<std::vector<sim::Composition>> compositions(const Flags& flags) {
  std::vector<sim::Composition> out;
  for (const std::string& name : flags.flat) {
    auto config = sim::flat_cluster(name);
    if (!config) return config.error();
    out.push_back({"--flat " + name, std::move(*config)});
  }
  if (!out.empty()) return out;
  if (flags.cluster.empty()) return bad_input("name a cluster: --cluster FILE or --flat pbft/4");
  auto config = load_cluster_config(flags.cluster);
  if (!config) return config.error();
  out.push_back({"--cluster " + flags.cluster, std::move(*config)});
  return out;
}

// Returns the options that a replay needs besides the cluster and the seed.
std::string replay_options(const Flags& flags) {
  std::string line = fmt::format("--crypto {} --duration {} --users {}", flags.crypto,
                                 flags.duration_s, flags.users);
  if (flags.calm) line += " --calm";
  if (flags.byzantine) line += " --byzantine";
  if (flags.reconfigure) line += " --reconfigure";
  if (flags.in_range) line += " --in-range";
  if (flags.is_strict) line += " --strict";
  if (flags.bad_clients > 0) line += fmt::format(" --bad-clients {}", flags.bad_clients);
  if (!flags.profile.empty()) line += " --profile " + flags.profile;
  for (const std::string& draw : flags.draws) line += fmt::format(" --draw \"{}\"", draw);
  if (flags.max_events) line += fmt::format(" --max-events {}", *flags.max_events);
  if (flags.max_bytes) line += fmt::format(" --max-bytes {}", *flags.max_bytes);
  return line;
}

// A draw may depend on others, so a name is wrong only if none of many seeds makes it.
Status check_draws(const Flags& flags, const ClusterConfig& config) {
  sim::RunOptions options = run_options(flags);
  std::vector<std::string> missing = flags.draws;
  for (std::uint64_t seed = 1; seed <= kSeedsToFindDraw && !missing.empty(); ++seed) {
    options.world.seed = seed;
    const sim::DrawnRun drawn = sim::draw_run(config, options);
    for (const std::string& name : drawn.mechanisms) std::erase(missing, name);
  }
  if (missing.empty()) return {};
  return bad_input(
      fmt::format("no seed draws '{}' with this cluster and these options; the report of a run "
                  "lists its draws after 'drawn:'",
                  missing.front()));
}

Status check_in_range(const Flags& flags, const ClusterConfig& config) {
  if (!flags.in_range) return {};
  const std::vector<std::string> reasons = sim::why_outside_range(sim::draw_run(config, {}));
  if (reasons.empty()) return {};
  return bad_input(
      fmt::format("this cluster lies outside the supported range, because it has {}; "
                  "leave out --in-range, or give --strict to demand the bounds anyway",
                  fmt::join(reasons, ", ")));
}

int run_range(const Flags& flags, std::vector<sim::Composition> compositions) {
  const auto range = parse_range(flags.seeds);
  if (!range) return process::report(bad_input("--seeds takes a range like 1..200"));
  sim::Sweep sweep;
  sweep.compositions = std::move(compositions);
  sweep.options = run_options(flags);
  sweep.first = range->first;
  sweep.last = range->second;
  sweep.jobs = flags.jobs > 0
                   ? flags.jobs
                   : static_cast<std::uint32_t>(pool_sizes(usable_processors()).simulations);
  sweep.print_probes = flags.probes;
  sweep.print_pairs = flags.pairs;
  sweep.replay = [&flags](const sim::Composition& composition, std::uint64_t seed) {
    return fmt::format("steward sim {} --seed {} {}", composition.arguments, seed,
                       replay_options(flags));
  };
  return sim::run_seeds(sweep, std::cout) ? process::kExitOk : process::kExitError;
}

// The shortest run that goes wrong like this one: its faults, then what came before the end.
int run_shortest(const ClusterConfig& config, const sim::RunOptions& options) {
  const sim::FaultPlan plan = sim::plan_of(config, options);
  const auto attempt = [&config](const sim::RunOptions& how, const sim::FaultPlan& what) {
    return sim::run_apart(config, how, what, false);
  };
  const sim::Outcome outcome = attempt(options, plan);
  if (outcome.passed()) {
    fmt::print("seed {} passes\n", options.world.seed);
    if (!outcome.misses.empty()) {
      fmt::print("It misses a bound outside the supported range. Add --strict to shorten that.\n");
    }
    return process::kExitOk;
  }
  const sim::Shortest shortest = sim::shorten(options, plan, outcome.kind(), attempt);
  const sim::Outcome last = sim::run_apart(config, shortest.options, shortest.plan, true);
  fmt::print(
      "seed {}: {}\nshortest of {} runs: {:.3f} s under faults, up to {} users a site, {} of {} "
      "faults\n",
      options.world.seed, last.passed() ? "" : last.violations.front(), shortest.tried,
      to_ms(shortest.options.duration) / 1e3, shortest.options.world.workload.users,
      shortest.plan.episodes.size(), plan.episodes.size());
  for (const sim::Episode& episode : shortest.plan.episodes) {
    fmt::print("{}\n", sim::to_string(episode));
  }
  const std::size_t lines = last.told.size();
  fmt::print("the last {} things that happened:\n", std::min(lines, kStoryLines));
  for (std::size_t i = lines - std::min(lines, kStoryLines); i < lines; ++i) {
    fmt::print("{}\n", last.told[i]);
  }
  return process::kExitError;
}

int run(const Flags& flags) {
  auto chosen = compositions(flags);
  if (!chosen) return process::report(chosen.error());
  for (const sim::Composition& one : *chosen) {
    if (const Status range = check_in_range(flags, one.config); !range) {
      return process::report(range.error());
    }
    if (const Status draws = check_draws(flags, one.config); !draws)
      return process::report(draws.error());
  }
  if (!flags.seeds.empty()) return run_range(flags, std::move(*chosen));
  if (chosen->size() > 1)
    return process::report(bad_input("one cluster for one seed; or give --seeds"));
  const ClusterConfig& config = chosen->front().config;
  sim::RunOptions options = run_options(flags);
  options.world.seed = flags.seed.value_or(1);
  if (flags.shortest) return run_shortest(config, options);
  const auto begun = std::chrono::steady_clock::now();
  const auto result = sim::run(config, options);
  if (!result) return process::report(result.error());
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
  const ProbeCounts probes = take_probe_counts();
  const std::vector<std::string> features = sim::features_of(config, options, *result, probes);
  if (flags.json) {
    print_json(*result, probes, features);
  } else {
    sim::print(*result, std::cout);
    for (const std::string& name : features) fmt::print("feature: {}\n", name);
    fmt::print("{:.2f} s of real time: {:.0f} simulated seconds in one\n", taken.count(),
               to_ms(result->simulated) / 1e3 / taken.count());
  }
  return result->passed() ? process::kExitOk : process::kExitError;
}

void add_profile_options(process::Verb verb, Flags& flags, const process::Option& calm) {
  verb.add_option("--profile", flags.profile,
                  "Narrow what seeds draw: 'dense' has many faults of one family, 'small'\n"
                  "has all faults and mechanisms under a light load, and 'bulk' favours\n"
                  "large values, bursts and large states")
      .one_of({"dense", "small", "bulk"})
      .excludes(calm);
  verb.add_option("--draw", flags.draws,
                  "Make this draw in every run that can have it, such as 'a long outage'.\n"
                  "A run's report names its draws. You can repeat this option")
      .excludes(calm);
  verb.add_option("--max-events", flags.max_events,
                  "Fail a run that needs more events. The default grows with the cluster,\n"
                  "the duration and the users");
  verb.add_option("--max-bytes", flags.max_bytes,
                  "Fail a run whose servers receive or store more bytes, with a similar default");
}

void add_range_options(process::Verb verb, Flags& flags) {
  verb.add_flag("--strict", flags.is_strict,
                "Fail a run that misses a bound on time or bytes, even outside the\n"
                "supported range. Otherwise such a run reports the miss, and passes\n"
                "if it stays safe and recovers");
  verb.add_flag("--in-range", flags.in_range,
                "Draw only settings and links of the supported range, which\n"
                "steward-fault-model(7) states. A drawn change can still leave it");
}

}  // namespace

void add_sim(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<Flags>();
  const process::Verb verb = app.add_subcommand(
      "sim",
      "Run a cluster in the deterministic simulator.\n"
      "The simulator runs the real server code in virtual time, under load and with\n"
      "faults chosen by the seed, and checks every step. It then repairs a quorum,\n"
      "which must serve its clients in time, and finally repairs everything, after\n"
      "which the cluster must become idle. The same seed always gives the same run. The\n"
      "exit code is 1 if a check fails.");
  process::add_cluster_option(verb, flags->cluster).required(false);
  verb.add_option("--flat", flags->flat,
                  "Simulate one group of servers instead of a cluster file, such as\n"
                  "pbft/7 or paxos/3. With --seeds, this can be a comma-separated list")
      .delimiter(',');
  const process::Option seed =
      verb.add_option("--seed", flags->seed, "Run this seed and report in detail (default 1)");
  const process::Option seeds =
      verb.add_option("--seeds", flags->seeds,
                      "Run the seeds A..B, and print a replay command for each failure")
          .excludes(seed);
  verb.add_flag("--shortest", flags->shortest,
                "If the seed fails, show the shortest run that fails in the same way")
      .excludes(seeds);
  verb.add_flag("--probes", flags->probes,
                "With --seeds, print how many runs have reached each rare path of the\n"
                "code")
      .excludes(seed);
  verb.add_flag("--pairs", flags->pairs,
                "With --seeds, print how many runs have drawn each pair of features")
      .excludes(seed);
  verb.add_option("--jobs", flags->jobs,
                  "Number of parallel runs, each in its own process\n"
                  "(default: half of the usable processors, from 1 to 16)")
      .between(1, 256);
  verb.add_option("--duration", flags->duration_s, "Seconds of virtual time under load and faults")
      .between(0.1, 86400.0)
      .show_default();
  verb.add_option("--users", flags->users,
                  "Clients per site, each with one outstanding request. A run with\n"
                  "faults picks a random number up to this")
      .between(1, 10000)
      .show_default();
  verb.add_option("--crypto", flags->crypto,
                  "Use 'ideal' for fast simulated signatures with a modelled cost, or\n"
                  "'real' for real cryptography, which is slow")
      .one_of({"ideal", "real"})
      .show_default();
  const process::Option calm = verb.add_flag("--calm", flags->calm, "Inject no faults");
  add_profile_options(verb, *flags, calm);
  add_range_options(verb, *flags);
  verb.add_flag("--reconfigure", flags->reconfigure,
                "Also change the configuration again and again: servers, sites,\n"
                "protocols, settings and clients");
  verb.add_flag("--byzantine", flags->byzantine,
                "Make up to f servers of each PBFT site Byzantine. With wide-area\n"
                "PBFT, most runs also make F whole sites Byzantine");
  verb.add_option("--bad-clients", flags->bad_clients,
                  "Number of faulty clients, which sign different updates with one\n"
                  "timestamp and send them to different servers and sites")
      .between(0, 100)
      .show_default();
  verb.add_flag("--json", flags->json, "Print the report of a single run as JSON").excludes(seeds);
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
