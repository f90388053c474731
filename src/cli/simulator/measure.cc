// `steward measure`: the throughput and latency of a cluster file in the simulator.

#include <fmt/core.h>

#include <memory>
#include <nlohmann/json.hpp>

#include "cli/commands.h"
#include "config/units.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "sim/attacks/steady_attack.h"
#include "sim/measurement.h"

namespace steward::cli {
namespace {

constexpr std::uint32_t kMostClientsOfSite = 2000;  // Servers accept 2,048 updates of one key.
constexpr std::uint32_t kRsaBitsOfPapers = 1024;
constexpr std::uint64_t kLeastDiskRate = 1'000'000;
constexpr std::uint64_t kLeastLinkRate = 10'000;
constexpr double kSaturated = 0.9;

struct MeasureFlags {
  std::string cluster;
  std::uint32_t clients = 10;
  std::uint32_t reads = 0;
  std::uint32_t payload = 200;
  std::string testbed;
  std::uint32_t places = 0;
  std::uint32_t copies = 1;
  std::string costs = "today";
  std::vector<std::string> cost;
  std::string sync;
  std::string disk_rate;
  std::uint32_t cores = 0;
  std::string attack;
  double duration_s = 1;
  double pause_s = 0;
  std::string link_rate;
  std::string link_latency;
  std::string stated_rate;
  std::uint32_t slow_processors = 1;
  double overload_s = 0;
  std::string offered;
  std::uint32_t processes = 1;
  bool has_no_windows = false;
  bool json = false;
};

Result<std::uint64_t> rate_in(const char* flag, const std::string& text) {
  const auto rate = config::parse_rate(text);
  if (rate && *rate >= kLeastLinkRate) return *rate;
  return bad_input(fmt::format("{} takes a rate of at least 10kbit/s, such as 2Mbit/s", flag));
}

Status set_links(const MeasureFlags& flags, TopologyConfig& topology) {
  if (!flags.link_rate.empty()) {
    const auto rate = rate_in("--link-rate", flags.link_rate);
    if (!rate) return rate.error();
    topology.wide.rate_bits_per_s = *rate;
    for (LinkOverride& one : topology.overrides) one.link.rate_bits_per_s = *rate;
  }
  if (flags.link_latency.empty()) return {};
  const auto latency = config::parse_duration(flags.link_latency);
  if (!latency || *latency > 1s) {
    return bad_input("--link-latency takes a time of at most 1s, such as 25ms");
  }
  topology.wide.latency = *latency;
  for (LinkOverride& one : topology.overrides) one.link.latency = *latency;
  return {};
}

Status misstate_links(const MeasureFlags& flags, TopologyConfig& topology,
                      sim::MeasureOptions& options) {
  if (flags.stated_rate.empty()) return {};
  if (!topology.overrides.empty()) {
    return bad_input(
        "--stated-rate needs a cluster file whose links are all equal, or a --testbed");
  }
  if (!options.world.testbed) options.true_links = topology.wide;
  if (flags.stated_rate == "none") {
    topology.wide = {};
    return {};
  }
  const auto rate = rate_in("--stated-rate", flags.stated_rate);
  if (!rate) return rate.error();
  topology.wide.rate_bits_per_s = *rate;
  return {};
}

Status set_places(const MeasureFlags& flags, ClusterConfig& config, sim::WorldOptions& world) {
  if (flags.testbed.empty() && flags.places == 0 && flags.copies == 1) return {};
  const auto sites = static_cast<std::uint32_t>(config.sites.size());
  if (flags.copies > 1 && (sites == 1 || config.wide == WideProtocol::kSteward)) {
    return bad_input("--copies needs several sites with wide = \"paxos\" or \"pbft\"");
  }
  const std::size_t to_place = sites > 1 ? sites : config.sites.front().servers.size();
  if (flags.places > to_place) {
    return bad_input(fmt::format("--places: the cluster has only {} {} to place", to_place,
                                 sites > 1 ? "sites" : "servers"));
  }
  auto testbed = sim::make_testbed(flags.testbed.empty() ? "pairs" : flags.testbed,
                                   flags.places == 0 ? sites : flags.places, config.topology.wide);
  if (!testbed) return testbed.error();
  if (sites == 1 && testbed->places > 1) {
    if (config.sites.front().has_executors()) {
      return bad_input("--places: executors stand in the same place as their trusted nodes");
    }
    testbed->spreads_servers = world.workload.is_spread = true;
    world.workload.processes = testbed->places;
  }
  testbed->copies = flags.copies;
  config.topology.wide = testbed->worst_link();
  config.topology.wide.rate_bits_per_s /= flags.copies;  // Servers derive their timeouts from it.
  config.topology.overrides.clear();
  world.testbed = std::move(*testbed);
  return {};
}

Status set_costs(const MeasureFlags& flags, ClusterConfig& config, sim::WorldOptions& world) {
  if (flags.costs == "papers") {
    world.costs = sim::costs_of_papers();
    world.disk.sync = Duration(0);
    config.crypto.scheme = "rsa-shoup";
    config.crypto.rsa_bits = kRsaBitsOfPapers;
    for (SiteConfig& site : config.sites) site.scheme.clear();
  }
  for (const std::string& setting : flags.cost) {
    if (Status set = sim::set_cost(world.costs, setting); !set) return set;
  }
  if (!flags.disk_rate.empty()) {
    const auto rate = config::parse_rate(flags.disk_rate);
    if (!rate || *rate < kLeastDiskRate) {
      return bad_input("--disk-rate takes a rate of at least 1Mbit/s, such as 16Gbit/s");
    }
    world.disk.bytes_per_s = *rate / 8;
  }
  if (flags.sync.empty()) return {};
  const auto sync = config::parse_duration(flags.sync);
  if (!sync || *sync > 1s) return bad_input("--sync takes a time of at most 1s, such as 1.5ms");
  world.disk.sync = *sync;
  return {};
}

// It also changes `config` as the flags say.
Result<sim::MeasureOptions> options_of(const MeasureFlags& flags, ClusterConfig& config) {
  if (!flags.offered.empty() && flags.overload_s == 0)
    return bad_input("--offered needs --overload");
  if (flags.clients > kMostClientsOfSite * config.sites.size()) {
    return bad_input(fmt::format("--clients: each site takes at most {}", kMostClientsOfSite));
  }
  sim::MeasureOptions options;
  sim::WorldOptions& world = options.world;
  world.workload.processes = flags.processes;
  if (Status set = set_links(flags, config.topology); !set) return set.error();
  if (Status set = set_places(flags, config, world); !set) return set.error();
  if (Status set = set_costs(flags, config, world); !set) return set.error();
  world.cores = flags.cores;
  world.skips_spare_votes = true;
  world.workload.has_windows = !flags.has_no_windows;
  world.workload.total_users = flags.clients;
  world.workload.read_percent = flags.reads;
  world.workload.payload_bytes = flags.payload;
  world.workload.spread = 3 * longest_latency(config);
  world.workload.think = Duration(static_cast<std::int64_t>(flags.pause_s * 1e6));
  options.attack = flags.attack;
  options.duration = Duration(static_cast<std::int64_t>(flags.duration_s * 1e6));
  options.processor_slowdown = flags.slow_processors;
  if (Status set = misstate_links(flags, config.topology, options); !set) return set.error();
  return options;
}

const char* bottleneck_of(const sim::Measurement& found) {
  if (std::max(found.link_load, found.processor_load) < kSaturated) return "round trips";
  return found.link_load > found.processor_load ? "link" : "processor";
}

nlohmann::json json_of(const sim::Latency& latency) {
  return {{"count", latency.count},
          {"mean_us", latency.mean.count()},
          {"median_us", latency.median.count()},
          {"p99_us", latency.p99.count()},
          {"max_us", latency.max.count()}};
}

void print_as_json(const sim::Measurement& found) {
  const sim::UpdateCounts& each = found.per_update;
  const nlohmann::json out = {{"measured_us", found.measured.count()},
                              {"updates_per_s", found.updates_per_s},
                              {"reads_per_s", found.reads_per_s},
                              {"update_latency", json_of(found.updates)},
                              {"read_latency", json_of(found.reads)},
                              {"link_load", found.link_load},
                              {"processor_load", found.processor_load},
                              {"bottleneck", bottleneck_of(found)},
                              {"view_changes", found.view_changes},
                              {"replaced_for_slowness", found.replaced_for_slowness},
                              {"violations", found.violations},
                              {"per_update",
                               {{"signatures", each.signatures},
                                {"shares", each.shares},
                                {"combinations", each.combinations},
                                {"verifications", each.verifications},
                                {"messages", each.messages},
                                {"wide_messages", each.wide_messages},
                                {"wide_bytes", each.wide_bytes},
                                {"processor_us", each.processor_us}}},
                              {"rounds",
                               {{"updates", found.rounds.updates},
                                {"wide", found.rounds.wide},
                                {"local", found.rounds.local},
                                {"relays", found.rounds.relays}}}};
  fmt::print("{}\n", out.dump(2));
}

void print_rate(const char* what, double rate, const sim::Latency& latency) {
  if (latency.count == 0) return;
  fmt::print(
      "{}: {:.1f} per second; latency {:.1f} ms on average, median {:.1f} ms, p99 {:.1f} ms\n",
      what, rate, to_ms(latency.mean), to_ms(latency.median), to_ms(latency.p99));
}

void print_as_text(const sim::Measurement& found) {
  fmt::print("Measured for {:.1f} simulated seconds; view changes: {}\n",
             to_ms(found.measured) / 1e3, found.view_changes);
  if (found.replaced_for_slowness > 0) {
    fmt::print("Leaders and links replaced for being slow: {}\n", found.replaced_for_slowness);
  }
  if (found.updates.count + found.reads.count == 0) fmt::print("No request was answered.\n");
  print_rate("Updates", found.updates_per_s, found.updates);
  print_rate("Reads", found.reads_per_s, found.reads);
  fmt::print("Limited by: {} (busiest link {:.0f}% in use, busiest processor {:.0f}%)\n",
             bottleneck_of(found), 100 * found.link_load, 100 * found.processor_load);
  if (const sim::UpdateCounts& each = found.per_update; found.updates.count > 0) {
    fmt::print("For each update:\n");
    if (const sim::Rounds& rounds = found.rounds; rounds.updates > 0) {
      fmt::print("  rounds: {:.1f} wide-area, {:.1f} local, and {:.1f} local relays\n", rounds.wide,
                 rounds.local, rounds.relays);
    } else {
      fmt::print("  rounds: counted only for a lone update; use --clients 1 --pause 1\n");
    }
    fmt::print("  messages: {:.1f} between servers; {:.1f} over the wide area, with {:.0f} bytes\n",
               each.messages, each.wide_messages, each.wide_bytes);
    fmt::print(
        "  at a server of the first site: {:.2f} signatures, {:.2f} shares, {:.2f} combinations, "
        "{:.1f} verifications\n",
        each.signatures, each.shares, each.combinations, each.verifications);
    fmt::print("  processor time of the whole first site: {:.0f} us\n", each.processor_us);
  }
  for (const std::string& violation : found.violations) fmt::print("VIOLATION {}\n", violation);
}

void print_as_json(const sim::OverloadMeasurement& found) {
  const sim::OverloadReport& report = found.report;
  const nlohmann::json out = {
      {"goodput_bytes_per_s", report.goodput_bytes_per_s},
      {"failed_writes", report.failed_writes},
      {"skipped_writes", report.skipped_writes},
      {"recovered", report.has_recovered},
      {"recovery_us", report.recovery.count()},
      {"longest_light_wait_us", report.longest_light_wait.count()},
      {"link_bytes_per_acknowledged_byte", report.link_bytes_per_acknowledged_byte()},
      {"link_bytes_per_sent_byte", report.link_bytes_per_sent_byte()},
      {"view_changes", found.view_changes},
      {"replaced_for_slowness", found.replaced_for_slowness},
      {"violations", found.violations}};
  fmt::print("{}\n", out.dump(2));
}

void print_as_text(const sim::OverloadMeasurement& found) {
  const sim::OverloadReport& report = found.report;
  fmt::print("Goodput: {:.0f} kB/s; {} writes failed, and {} were skipped\n",
             report.goodput_bytes_per_s / 1e3, report.failed_writes, report.skipped_writes);
  fmt::print("{} {:.1f} s after the load; the longest light write took {:.1f} s\n",
             report.has_recovered ? "Recovered" : "Not recovered", to_ms(report.recovery) / 1e3,
             to_ms(report.longest_light_wait) / 1e3);
  fmt::print("Bytes on links: {:.2f} for each acknowledged byte, {:.2f} for each byte sent\n",
             report.link_bytes_per_acknowledged_byte(), report.link_bytes_per_sent_byte());
  fmt::print("View changes: {}; leaders and links replaced for being slow: {}\n",
             found.view_changes, found.replaced_for_slowness);
  for (const std::string& violation : found.violations) fmt::print("VIOLATION {}\n", violation);
}

Result<sim::OverloadMeasurement> overload(const MeasureFlags& flags, const ClusterConfig& config,
                                          const sim::MeasureOptions& options) {
  if (flags.reads > 0 || flags.pause_s > 0) {
    return bad_input("--overload takes neither --reads nor --pause; --offered sets its rate");
  }
  sim::HeavyLoad load{.writers = flags.clients, .value_bytes = flags.payload};
  load.duration = Duration(static_cast<std::int64_t>(flags.overload_s * 1e6));
  if (!flags.offered.empty()) {
    const auto rate = rate_in("--offered", flags.offered);
    if (!rate) return rate.error();
    load.offered_bits_per_s = *rate;
  }
  return sim::measure_overload(config, options, load);
}

template <class Found>
int print_outcome(const MeasureFlags& flags, const Result<Found>& found) {
  if (!found) return process::report(found.error());
  flags.json ? print_as_json(*found) : print_as_text(*found);
  return found->violations.empty() ? process::kExitOk : process::kExitError;
}

int run_measure(const MeasureFlags& flags) {
  auto config = load_cluster_config(flags.cluster);
  if (!config) return process::report(config.error());
  const auto options = options_of(flags, *config);
  if (!options) return process::report(options.error());
  if (flags.overload_s > 0) return print_outcome(flags, overload(flags, *config, *options));
  return print_outcome(flags, sim::measure(*config, *options));
}

void add_overload_options(process::Verb verb, MeasureFlags& flags) {
  verb.add_option("--overload", flags.overload_s,
                  "Write for this many seconds, and report the goodput, the bytes on\n"
                  "links and the time to recover, instead of a steady state")
      .between(1.0, 3600.0);
  verb.add_option("--offered", flags.offered,
                  "With --overload, begin writes at this total rate, as in 20Mbit/s.\n"
                  "A write is skipped if all clients of its site are busy");
  verb.add_option("--processes", flags.processes, "Processes that share the clients of each site")
      .between(1, 64)
      .show_default();
}

void add_link_options(process::Verb verb, MeasureFlags& flags) {
  verb.add_option("--link-rate", flags.link_rate, "Replace the rate of the file's wide-area links");
  verb.add_option("--link-latency", flags.link_latency, "Replace their one-way latency");
  verb.add_option("--stated-rate", flags.stated_rate,
                  "Tell the servers this rate instead of the true one. With 'none',\n"
                  "they know neither the rate nor the latency");
}

void add_load_options(process::Verb verb, MeasureFlags& flags) {
  verb.add_option("--clients", flags.clients,
                  "Clients in total, each with one outstanding request. They are\n"
                  "dealt out to the sites in turn")
      .between(1, 64000)
      .show_default();
  verb.add_option("--reads", flags.reads, "Percentage of the requests that are reads")
      .between(0, 100)
      .show_default();
  verb.add_option("--payload", flags.payload, "Bytes in an update")
      .between(1, 1 << 20)
      .show_default();
  verb.add_option("--pause", flags.pause_s, "Seconds that a client waits between its requests")
      .between(0.0, 30.0)
      .show_default();
  verb.add_flag("--no-windows", flags.has_no_windows,
                "Sign writes without windows, as the papers' clients do. Agreed\n"
                "time then does not tick");
  verb.add_option("--attack", flags.attack,
                  "Measure under this attack, by as many servers or sites as the\n"
                  "cluster tolerates. It begins 10 s before the measurement:" +
                      sim::describe_steady_attacks())
      .one_of(sim::steady_attack_names());
  verb.add_option("--duration", flags.duration_s,
                  "Least seconds of virtual time to measure, after the warm-up")
      .between(0.01, 3600.0)
      .show_default();
}

void add_machine_options(process::Verb verb, MeasureFlags& flags) {
  verb.add_option("--testbed", flags.testbed,
                  "Replace the file's links. With 'pairs', each pair of places has the\n"
                  "file's wide-area link. With 'uplinks', all that a place sends\n"
                  "shares one such link. The other two are the papers' networks")
      .one_of({"pairs", "uplinks", "planetlab", "cairn"});
  verb.add_option("--places", flags.places,
                  "Deal the sites out to this many places, each with a local network\n"
                  "(default: one for each site). If there is one site, deal out its\n"
                  "servers and clients, which makes it a classic flat protocol")
      .between(1, 32);
  verb.add_option("--copies", flags.copies,
                  "Let a testbed's links carry each message of a site this often, to\n"
                  "compare BLink's single copy with redundant sending")
      .between(1, 256)
      .show_default();
  verb.add_option("--costs", flags.costs,
                  "Use 'papers' for their processors, 1024-bit RSA and no disk")
      .one_of({"today", "papers"})
      .show_default();
  verb.add_option("--cost", flags.cost,
                  "Set single costs, as in sign=1.3ms,verify=70us. The others are\n"
                  "share, combine, site_verify, message, send, execute and read")
      .delimiter(',');
  verb.add_option("--sync", flags.sync, "Time for a disk to sync (default: 300us)");
  verb.add_option("--disk-rate", flags.disk_rate, "How fast a disk writes (default: 3.2Gbit/s)");
  verb.add_option("--slow-processors", flags.slow_processors,
                  "Make all processors this many times slower")
      .between(1, 10000);
  verb.add_option("--cores", flags.cores,
                  "Let all servers share this many cores (default: one core each)")
      .between(1, 1024);
}

}  // namespace

void add_measure(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<MeasureFlags>();
  const process::Verb verb = app.add_subcommand(
      "measure",
      "Measure a cluster's throughput and latency in the simulator.\n"
      "The real server code runs in virtual time, so the figures do not depend on this\n"
      "machine. The report names what limits the cluster, and counts the rounds,\n"
      "messages and signatures of an update. For example:\n"
      "  steward measure --cluster examples/steward-3x4.toml --clients 300");
  process::add_cluster_option(verb, flags->cluster);
  add_load_options(verb, *flags);
  add_overload_options(verb, *flags);
  add_link_options(verb, *flags);
  add_machine_options(verb, *flags);
  verb.add_flag("--json", flags->json, "Print the report as JSON");
  verb.callback([flags, &exit_code] { exit_code = run_measure(*flags); });
}

}  // namespace steward::cli
