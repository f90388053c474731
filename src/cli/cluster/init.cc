#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <iostream>
#include <map>
#include <memory>
#include <set>

#include "cli/cluster/host_archive.h"
#include "cli/cluster/new_cluster.h"
#include "cli/commands.h"
#include "cli/keys/keygen.h"
#include "cli/out_file.h"
#include "crypto/sha256.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

struct InitFlags {
  NewCluster cluster;
  std::string file;
  std::vector<std::string> clients;
  std::string out = "cluster";
};

using Machines = std::map<std::string, std::vector<Party>>;  // by the name of the archive

std::string answer_to(const std::string& question) {
  process::remark("{}: ", question);
  std::string line;
  std::getline(std::cin, line);
  return line.erase(line.find_last_not_of(" \t\r") + 1);
}

Result<std::string> cluster_text(const InitFlags& flags) {
  if (!flags.file.empty()) {
    const auto config = load_cluster_config(flags.file);
    return config ? Result<std::string>(to_toml(*config)) : config.error();
  }
  NewCluster cluster = flags.cluster;
  while (flags.cluster.sites.empty()) {
    const std::string name = answer_to(cluster.sites.empty() ? "Name of the first site"
                                                             : "Name of one more site, or nothing");
    if (name.empty()) break;
    cluster.sites.push_back(
        name + "=" + answer_to("Hosts of its four or more servers, or TRUSTED NODES/EXECUTORS"));
    if (auto text = cluster_file_of(cluster); !text) return text;
  }
  if (cluster.sites.empty()) return bad_input("there is no site: see `steward init --help`");
  return cluster_file_of(cluster);
}

// Nothing that a shell, scp or tar would take for more than a name.
std::string archive_of_host(std::string host) {
  for (char& c : host) {
    const auto byte = static_cast<unsigned char>(c);
    c = std::isalnum(byte) != 0 || c == '.' || c == '-' ? static_cast<char>(std::tolower(byte))
                                                        : '_';
  }
  // A file name has at most 255 bytes. A shortened host is longer than any that is kept whole.
  constexpr std::size_t kLongestWhole = 160;
  if (host.size() <= kLongestWhole) return "host-" + host;
  return "host-" + host.substr(0, kLongestWhole) + "-" + crypto::sha256(host).hex();
}

Machines machines_of(const ClusterConfig& config, const InitFlags& flags) {
  Machines machines{{"operator", {Party{"client-operator"}}}};
  for (const std::string& name : flags.clients)
    machines["client-" + name] = {Party{"client-" + name}};
  for (SiteId id = 0; id < config.sites.size(); ++id) {
    const SiteConfig& site = config.sites[id];
    for (ServerIndex server = 0; server < site.members(); ++server) {
      const std::string instance = fmt::format("{}-{}", id, server);
      machines[archive_of_host(site.member(server).host)].push_back(
          {"server-" + instance, site.is_trusted_node(server) ? "trusted" : "server", instance,
           fmt::format("SITE={}\nSERVER={}\nOPTIONS=\"\"\n", id, server)});
    }
    const std::uint32_t port =
        site.gateway_port != 0 ? site.gateway_port : flags.cluster.gateway_port + id;
    machines["gateway-" + site.name].push_back(
        {"client-gateway-" + site.name, "gateway", site.name,
         fmt::format("SITE={}\nHOST=127.0.0.1\nPORT={}\nOPTIONS=\"\"\n", id, port)});
  }
  return machines;
}

Status write_archives(const InitFlags& flags, const ClusterConfig& config,
                      const std::string& text) try {
  const std::filesystem::path out = flags.out;
  const std::filesystem::path ceremony = out / "ceremony";
  crypto::ClusterKeySpec spec;
  spec.clients = flags.clients;
  if (Status made = make_keys(config, spec, ceremony); !made) return made;
  for (const auto& [name, parties] : machines_of(config, flags)) {
    if (Status done = write_host_archive(out / (name + ".tar"), text, parties, ceremony); !done)
      return done;
  }
  std::filesystem::rename(ceremony / "fingerprints.txt", out / "fingerprints.txt");
  std::filesystem::remove_all(ceremony);
  return {};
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

void tell_next_steps(const InitFlags& flags, const ClusterConfig& config) {
  fmt::print("Cluster '{}' survives the loss of {} of its {} sites. In {}:\n", config.name,
             config.site_faults, config.sites.size(), flags.out);
  for (const auto& [name, parties] : machines_of(config, flags)) {
    const std::string& kind = parties.front().kind;
    fmt::print("  {:<32} {}\n", name + ".tar",
               kind == "gateway" ? "for the machine of that site's Redis clients, at 127.0.0.1"
               : kind.empty()    ? "for whoever is to have this key"
                                 : "for that host");
  }
  fmt::print(
      "1. Bring each to its machine, where steward is installed, and to no other. There, as root:\n"
      "     tar -C / --skip-old-files -xf ARCHIVE\n"
      "     systemctl daemon-reload && systemctl enable --now steward.target\n"
      "2. On the operator's machine, as root:\n"
      "     steward status\n"
      "3. Keep fingerprints.txt and destroy the archives: their keys have no passphrase.\n");
}

int run(const InitFlags& flags) {
  if (Status plain = check_no_link(flags.out); !plain) return process::report(plain.error());
  std::error_code failed;
  if (std::filesystem::exists(flags.out, failed)) {
    return process::report(bad_input(
        flags.out + " is there already, and is left as it is: name a new directory with --out"));
  }
  const auto text = cluster_text(flags);
  if (!text) return process::report(text.error());
  const auto config = parse_cluster_config(*text, "the new cluster file");
  if (!config) return process::report(config.error());
  if (Status usable = check_new_cluster(*config, "the new cluster file"); !usable) {
    return process::report(usable.error());
  }
  ::umask(077);
  if (::mkdir(flags.out.c_str(), 0700) != 0)
    return process::report(process::cannot_write(flags.out, errno));
  if (Status written = write_archives(flags, *config, *text); !written) {
    std::filesystem::remove_all(flags.out, failed);
    return process::report(written.error());
  }
  warn_of_shared_hosts(*config);
  tell_next_steps(flags, *config);
  return process::kExitOk;
}

}  // namespace

void add_init(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<InitFlags>();
  const process::Verb verb = app.add_subcommand(
      "init",
      "Create a new cluster, as one archive for each of its machines.\n"
      "An archive contains the cluster file, the keys of that machine only, and the\n"
      "list of systemd units that run there. Run this on a machine that you trust.\n"
      "Without --site or --cluster, it asks you for the sites. Examples:\n"
      "  steward init --site home=10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4\n"
      "  steward init --site ams=a1,a2,a3,a4 --site bos=b1,b2,b3,b4 --site maa=c1,c2,c3,c4");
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
  verb.add_option("--cluster", flags->file, "Use this cluster file instead of generating one")
      .excludes(site)
      .excludes(name)
      .excludes(port);
  verb.add_option("--client", flags->clients,
                  "Name of an additional client, such as a program that uses the C++\n"
                  "library. `steward client add` adds one later");
  verb.add_option("--out", flags->out, "Directory to create for the archives").show_default();
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
