#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <set>

#include "cli/cluster/new_cluster.h"
#include "cli/cluster/single_points.h"
#include "cli/commands.h"
#include "cli/install/host_archive.h"
#include "cli/install/metrics_plan.h"
#include "cli/keys/keygen.h"
#include "cli/out_file.h"
#include "config/cluster_file.h"
#include "config/gateway_host.h"
#include "config/units.h"
#include "crypto/key_file_io.h"
#include "process/chain_file.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "wire/bulk.h"
#include "wire/founding_advice.h"

namespace steward::cli {
namespace {

struct InitFlags {
  NewCluster cluster;
  std::string file;
  std::string link_rate;
  std::string link_latency;
  crypto::ClusterKeySpec named;  // It has only the clients that options name.
  std::string out = "cluster";
  bool has_metrics = false;
  MetricsFlags metrics;
};

constexpr const char* kSpareArchive = "spare-operator.tar";
constexpr std::uint64_t kLeastStatedRate = 10'000;
// The default cap on the timeout of a leader site allows little more.
constexpr Duration kLongestStatedLatency = 5s;

using Machines = std::map<std::string, HostArchive>;  // by the name of the file

std::string answer_to(const std::string& question) {
  process::remark("{}: ", question);
  std::string line;
  std::getline(std::cin, line);
  return line.erase(line.find_last_not_of(" \t\r") + 1);
}

Status read_rate(const std::string& text, LinkConfig& links) {
  const auto rate = config::parse_rate(text);
  if (!rate || *rate < kLeastStatedRate) {
    return bad_input(
        "--link-rate takes what the slowest link between two sites carries in each direction, "
        "from 10kbit/s on. Write it like 100Mbit/s or 1Gbit/s; iperf3 measures it");
  }
  links.rate_bits_per_s = *rate;
  return {};
}

Status read_latency(const std::string& text, LinkConfig& links) {
  const auto latency = config::parse_duration(text);
  if (!latency || *latency > kLongestStatedLatency) {
    return bad_input(
        "--link-latency takes the one-way delay between the two most distant sites, up to 5s. "
        "Write it like 25ms or 500us; it is half of the time that ping shows");
  }
  links.latency = *latency;
  return {};
}

// A question must be seen, and a job in the background would be stopped when it reads the answer.
bool can_ask() {
  if (::isatty(STDIN_FILENO) == 0 || ::isatty(STDERR_FILENO) == 0) return false;
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  return foreground < 0 || foreground == ::getpgrp();
}

using LinkReader = Status (*)(const std::string& text, LinkConfig& links);

// An empty answer, or the end of the input, leaves the value unstated.
void ask_about_links(const std::string& question, LinkReader read, NewCluster& cluster) {
  if (cluster.sites.size() < 2 || !can_ask()) return;
  for (std::string text = answer_to(question); !text.empty(); text = answer_to(question)) {
    const Status usable = read(text, cluster.links);
    if (usable) return;
    process::remark("{}\n", usable.error().message);
  }
}

Result<std::string> cluster_text(const InitFlags& flags) {
  if (!flags.file.empty()) {
    const auto file = config::load_cluster_file(flags.file);
    if (!file) return file.error();
    if (file->local.compression == config::Compression::kIgnored) {
      process::remark("warning: {}: {}\n", flags.file, config::kIgnoredCompression);
    }
    const std::string text = config::to_toml_for_new_cluster(*file);
    if (!file->local.compresses()) return text;
    return fmt::format("compression = \"{}\"\n{}", config::kRiskyCompression, text);
  }
  NewCluster cluster = flags.cluster;
  Status usable = flags.link_rate.empty() ? Status() : read_rate(flags.link_rate, cluster.links);
  if (usable && !flags.link_latency.empty())
    usable = read_latency(flags.link_latency, cluster.links);
  if (!usable) return usable.error();
  while (flags.cluster.sites.empty()) {
    const std::string name = answer_to(cluster.sites.empty() ? "Name of the first site"
                                                             : "Name of one more site, or nothing");
    if (name.empty()) break;
    cluster.sites.push_back(
        name + "=" + answer_to("Hosts of its four or more servers, or TRUSTED NODES/EXECUTORS"));
    if (auto text = cluster_file_of(cluster); !text) return text;
  }
  if (cluster.sites.empty()) return bad_input("there is no site: see `steward init --help`");
  if (auto text = cluster_file_of(cluster); !text) return text;
  if (flags.link_rate.empty()) {
    ask_about_links("Rate of the slowest link between sites (such as 100Mbit/s), or nothing",
                    read_rate, cluster);
  }
  if (flags.link_latency.empty()) {
    ask_about_links("One-way latency of the longest link (such as 25ms), or nothing", read_latency,
                    cluster);
  }
  return cluster_file_of(cluster);
}

// The name of the spare operator's key gives way to those of --client.
std::string spare_name(const InitFlags& flags) {
  std::string name = "spare";
  for (int number = 2; std::ranges::contains(flags.named.clients, name) ||
                       std::ranges::contains(flags.named.auditors, name);
       ++number) {
    name = fmt::format("spare-{}", number);
  }
  return name;
}

// Named operators take the place of the usual two, whose keys one person would hold.
std::map<std::string, std::string> operators_by_archive(const InitFlags& flags) {
  std::map<std::string, std::string> names;
  for (const std::string& name : flags.named.operators) names["operator-" + name + ".tar"] = name;
  if (!names.empty()) return names;
  return {{"operator.tar", "operator"}, {kSpareArchive, spare_name(flags)}};
}

Result<MetricsPlan> metrics_of(const InitFlags& flags, const ClusterConfig& config) {
  MetricsPlan plan;
  Status usable = apply_metrics_flags(flags.metrics, config, plan, flags.cluster.gateway_port);
  if (!usable) return usable.error();
  usable = plan.check(config);
  if (!usable) return bad_input(usable.error().message + ": give another --metrics-offset");
  return plan;
}

// The parties with their folders of the ceremony, by the name of the archive.
std::multimap<std::string, std::pair<Party, std::string>> parties_of(
    const InitFlags& flags, const epochs::Epoch& first, const std::optional<MetricsPlan>& metrics) {
  std::multimap<std::string, std::pair<Party, std::string>> parties;
  const auto add_client = [&parties](const std::string& archive, const std::string& name) {
    parties.insert({archive, {{"client", name}, "client-" + name}});
  };
  for (const auto& [archive, name] : operators_by_archive(flags)) add_client(archive, name);
  for (const std::string& name : flags.named.auditors) add_client("auditor-" + name + ".tar", name);
  for (const std::string& name : flags.named.clients) add_client("client-" + name + ".tar", name);
  for (const epochs::Member& member : first.members()) {
    const Party party =
        member_party(first, member, metrics ? metrics->http_of(member.address) : "");
    parties.insert({archive_of_host(member.address.host), {party, "server-" + party.instance}});
  }
  for (SiteId site = 0; site < first.config.sites.size(); ++site) {
    const std::string name = "gateway-" + first.config.sites[site].name;
    ServerConfig address{"", gateway_port_of(first.config, site, flags.cluster.gateway_port)};
    if (metrics && metrics->gateways.contains(name)) address = metrics->gateways.at(name).address;
    const std::string http = metrics ? metrics->http_of(address) : "";
    parties.insert(
        {name + ".tar",
         {gateway_party(name, std::to_string(site), address.port, http), "client-" + name}});
  }
  return parties;
}

struct NewArchives {
  Machines machines;
  epochs::EpochPtr first;
};

Result<NewArchives> write_archives(const InitFlags& flags, const ClusterConfig& config,
                                   const std::string& text,
                                   const std::optional<MetricsPlan>& metrics) try {
  const std::filesystem::path out = flags.out;
  const std::filesystem::path ceremony = out / "ceremony";
  crypto::ClusterKeySpec spec = flags.named;
  if (spec.operators.empty()) spec.operators = {spare_name(flags), "operator"};
  if (Status made = make_keys(config, spec, ceremony); !made) return made.error();
  const auto chain = process::load_first_epoch(config, ceremony);
  if (!chain) return chain.error();
  Machines machines;
  for (auto& [archive, entry] : parties_of(flags, chain->current(), metrics)) {
    auto& [party, folder] = entry;
    std::vector<std::string> files;
    for (const auto& file : std::filesystem::directory_iterator(ceremony / folder)) {
      files.push_back(file.path().filename());
    }
    if (Status read = read_key_files(ceremony / folder, files, party); !read) return read.error();
    machines[archive].settings["cluster.toml"] = text;
    machines[archive].parties.push_back(party);
  }
  if (metrics) {
    const std::string targets = metrics->targets(chain->current());
    for (const auto& [archive, name] : operators_by_archive(flags)) {
      machines[archive].settings.insert(
          {{kMetricsPlanFile, metrics->to_file()}, {kTargetsFile, targets}});
    }
    const Status written =
        crypto::write_new_file(out / kTargetsFile, targets, crypto::kPublicFileMode);
    if (!written) return written.error();
  }
  for (const auto& [name, archive] : machines) {
    const Status written =
        crypto::write_new_file(out / name, encode_archive(archive), crypto::kSecretFileMode);
    if (!written) return written.error();
  }
  std::filesystem::rename(ceremony / "fingerprints.txt", out / "fingerprints.txt");
  std::filesystem::remove_all(ceremony);
  return NewArchives{machines, chain->epochs().front()};
} catch (const std::system_error& failure) {
  return process::cannot_write(flags.out, failure.code().value());
}

// A trial on one machine does this on purpose, so it is no error.
void warn_of_shared_hosts(const ClusterConfig& config) {
  std::set<std::string> runs_service;
  for (const SiteConfig& site : config.sites) {
    for (ServerIndex server = site.first_holder(); server < site.members(); ++server) {
      runs_service.insert(site.member(server).host);
    }
  }
  for (const SiteConfig& site : config.sites) {
    for (ServerIndex node = 0; node < site.first_holder(); ++node) {
      const std::string& host = site.member(node).host;
      if (runs_service.erase(host) == 0) continue;
      process::remark(
          "warning: host {} runs both a trusted node and the service, so an attacker who "
          "controls that host has the key of site {}\n",
          host, site.name);
    }
  }
}

std::string purpose_of(const std::string& name, const HostArchive& archive) {
  const Party& first = archive.parties.front();
  if (name == kSpareArchive) return "a second operator's key, to be kept offline";
  if (name == "operator.tar") return "for the operator's machine";
  if (first.is_client() && name.starts_with("operator-")) return "for that operator's own machine";
  if (first.is_client() && name.starts_with("auditor-")) return "for an auditor or a backup host";
  if (first.is_client()) return "for whoever is to have this key";
  if (!first.is_member()) return "for the machine of that site's Redis clients, at 127.0.0.1";
  std::string text = "for the host of";
  for (const Party& party : archive.parties) text += " " + party.variable("NAME");
  return text;
}

void tell_next_steps(const InitFlags& flags, const ClusterConfig& config,
                     const Machines& machines) {
  fmt::print("Cluster '{}' survives the loss of {} of its {} sites. In {}:\n", config.name,
             config.site_faults, config.sites.size(), flags.out);
  for (const auto& [name, archive] : machines) {
    fmt::print("  {:<32} {}\n", name, purpose_of(name, archive));
  }
  const std::string& host = config.sites.front().member(0).host;
  const std::vector<std::string>& named = flags.named.operators;
  const std::uint32_t needed = flags.named.operators_needed;
  fmt::print(
      "1. Install each archive{0} on its own machine, and on no other. For example:\n"
      "     {1}\n"
      "   On the machine itself, run `steward install ARCHIVE` as root.\n"
      "2. Found the cluster, which serves nothing until then. On {2}, as root:\n"
      "     steward cluster found{3}\n"
      "     steward status{3}\n"
      "   Do this only once: {4}.\n",
      named.empty() ? " but the spare" : "",
      install_command(flags.out + "/" + archive_of_host(host), host),
      needed == 1 ? "the operator's machine" : fmt::format("the machines of {} operators", needed),
      named.empty() ? "" : " --client NAME", wire::kFoundingAdvice);
  if (named.empty()) {
    fmt::print(
        "3. Keep {} and fingerprints.txt offline, away from all sites. If the\n"
        "   operator's key is lost, install that archive and give commands --client {}.\n",
        kSpareArchive, spare_name(flags));
  } else {
    fmt::print("3. Keep fingerprints.txt offline, away from all sites.\n");
  }
  fmt::print("4. Destroy all {}archives and their copies, because their keys have no passphrase.\n",
             named.empty() ? "other " : "");
  if (named.size() != needed) return;
  process::remark(
      "warning: if one operator's key is lost, nobody can ever change this cluster: name one more "
      "with --operator\n");
}

void tell_of_metrics(const InitFlags& flags, const ClusterConfig& config, const MetricsPlan& plan) {
  fmt::print(
      "5. Give Prometheus {0}/{1}. Changes update the operator's copy,\n"
      "   /etc/steward/{1}. Metrics have no password, so let only Prometheus\n"
      "   reach their ports.\n",
      flags.out, kTargetsFile);
  if (plan.gateways.size() == config.sites.size()) return;
  fmt::print(
      "   A gateway without --metrics-host serves them on the loopback, and is no target.\n");
}

void tell_of_links(const ClusterConfig& config) {
  if (config.sites.size() < 2) return;
  const std::uint64_t rate = wire::BulkTimes(config).rate();
  if (rate > 0 && rate < wire::kLeastSupportedRate) {
    process::remark(
        "warning: links below {} lie outside the supported range, so an overload can last long; "
        "see steward-fault-model(7)\n",
        config::format_rate(wire::kLeastSupportedRate));
  }
  if (rate == 0) {
    fmt::print(
        "The rate of the links between the sites (--link-rate) is not stated, so servers\n"
        "assume {}. To state it later, run:\n"
        "     steward cluster set topology.wide_rate=RATE\n",
        config::format_rate(wire::kUnstatedRate));
  }
  if (longest_latency(config) == Duration(0)) {
    fmt::print(
        "The latency of the links between the sites (--link-latency) is not stated, so\n"
        "servers assume none. To state it later, run:\n"
        "     steward cluster set topology.wide_latency=TIME\n");
  }
}

void tell_of_compression(const std::string& text) {
  const auto file = config::parse_cluster_file(text, "");
  if (!file || !file->local.compresses()) return;
  fmt::print(
      "Traffic between sites is compressed. Someone who can both write values and watch\n"
      "those links may learn secrets from its length; see steward-fault-model(7). To turn it\n"
      "off, set `compression = false` in /etc/steward/cluster.toml on every machine,\n"
      "including the operator's, and restart the servers one at a time.\n");
}

int run(const InitFlags& flags) {
  if (Status plain = check_no_link(flags.out); !plain) return process::report(plain.error());
  std::error_code failed;
  if (std::filesystem::exists(flags.out, failed)) {
    return process::report(bad_input(
        flags.out + " is there already, and is left as it is: name a new directory with --out"));
  }
  if (flags.named.operators_needed > 1 && flags.named.operators.empty()) {
    return process::report(
        bad_input("--operators-needed counts people: name each with --operator"));
  }
  const auto text = cluster_text(flags);
  if (!text) return process::report(text.error());
  const auto config = parse_cluster_config(*text, "the new cluster file");
  if (!config) return process::report(config.error());
  if (Status usable = check_new_cluster(*config, "the new cluster file"); !usable) {
    return process::report(usable.error());
  }
  std::optional<MetricsPlan> metrics;
  if (flags.has_metrics) {
    const auto plan = metrics_of(flags, *config);
    if (!plan) return process::report(plan.error());
    metrics = *plan;
  }
  ::umask(077);
  if (::mkdir(flags.out.c_str(), 0700) != 0)
    return process::report(process::cannot_write(flags.out, errno));
  const auto made = write_archives(flags, *config, *text, metrics);
  if (!made) {
    std::filesystem::remove_all(flags.out, failed);
    return process::report(made.error());
  }
  warn_of_shared_hosts(*config);
  tell_next_steps(flags, *config, made->machines);
  if (metrics) tell_of_metrics(flags, *config, *metrics);
  tell_of_links(*config);
  tell_of_compression(*text);
  std::vector<std::string> points = single_points(*made->first, {});
  points.emplace_back("This machine has seen all keys. Erase it, or keep it offline.");
  print_single_points(points);
  return process::kExitOk;
}

void add_link_options(process::Verb verb, InitFlags& flags, const process::Option& file) {
  verb.add_option("--link-rate", flags.link_rate,
                  fmt::format("What the slowest link between two sites carries in each direction,\n"
                              "such as 100Mbit/s. Timeouts and windows follow from it, and no\n"
                              "traffic is throttled to it. Without it, servers assume {}",
                              config::format_rate(wire::kUnstatedRate)))
      .excludes(file);
  verb.add_option("--link-latency", flags.link_latency,
                  "One-way delay between the two most distant sites, such as 25ms. That\n"
                  "is half of the time that ping shows")
      .excludes(file);
}

}  // namespace

void add_init(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<InitFlags>();
  const process::Verb verb = app.add_subcommand(
      "init",
      "Create a new cluster, as one archive for each of its machines.\n"
      "An archive contains the cluster file, the keys of that machine only, and the\n"
      "list of systemd units that run there. Run this on a machine that you trust.\n"
      "Without --site or --cluster, it asks you for the sites. With several sites, it\n"
      "asks on a terminal for the rate and latency of their links, unless you give them.\n"
      "Examples:\n"
      "  steward init --site home=10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4\n"
      "  steward init --site ams=a1,a2,a3,a4 --site bos=b1,b2,b3,b4 --site maa=c1,c2,c3,c4 \\\n"
      "               --link-rate 100Mbit/s --link-latency 60ms");
  NewCluster& cluster = flags->cluster;
  const process::Option site =
      verb.add_option("--site", cluster.sites,
                      "A site and its servers, as NAME=HOST[:PORT],… Repeat the option for\n"
                      "each site. A site needs at least four servers, and a cluster needs\n"
                      "three sites to survive the loss of one. NAME=HOST,…/HOST,… is a site\n"
                      "with three or more trusted nodes, and then three or more executors");
  const process::Option name =
      verb.add_option("--name", cluster.name, "Name of the cluster").show_default();
  const process::Option port =
      verb.add_option("--port", cluster.port,
                      "Port of the servers. Further servers on the same host use the\n"
                      "following ports")
          .between(1, 65535)
          .show_default();
  verb.add_option("--gateway-port", cluster.gateway_port,
                  "Port of the first site's gateway. The gateways of the other sites\n"
                  "use the following ports")
      .between(1, 65000)
      .show_default();
  const process::Option file =
      verb.add_option("--cluster", flags->file, "Use this cluster file instead of generating one")
          .excludes(site)
          .excludes(name)
          .excludes(port);
  add_link_options(verb, *flags, file);
  verb.add_option("--operator", flags->named.operators,
                  "Name of an operator, who gets an own archive. Repeat it for each.\n"
                  "Without it, the operators' keys are called operator and spare");
  add_role_options(verb, flags->named);
  verb.add_option("--client", flags->named.clients,
                  "Name of an additional client, such as a program that uses the C++\n"
                  "library. `steward client add` adds one later");
  const process::Option metrics =
      verb.add_flag("--metrics", flags->has_metrics,
                    "Give every process --http, and write steward-targets.json for\n"
                    "Prometheus. Later changes do the same for new members");
  for (const process::Option option : add_metrics_options(verb, flags->metrics))
    option.needs(metrics);
  verb.add_option("--out", flags->out, "Directory to create for the archives").show_default();
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
