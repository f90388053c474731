#include "cli/cluster/new_cluster.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>

#include "common/quorum.h"
#include "config/units.h"

namespace steward::cli {
namespace {

// It stands between quotes in the file, whose parser judges the rest.
Status check_quotable(const std::string& text) {
  const auto plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, plain)) return {};
  return bad_input("names and hosts are made of ASCII letters, digits, '-', '_' and '.'");
}

std::vector<std::string> listed_in(std::string list) {
  std::ranges::replace_if(
      list, [](char c) { return c == ',' || c == ';'; }, ' ');
  std::istringstream in(list);
  return {std::istream_iterator<std::string>(in), {}};
}

std::uint32_t most_faults(std::size_t peers, bool byzantine) {
  std::uint32_t faults = 0;
  while (Quorums{static_cast<std::uint32_t>(peers), faults + 1, byzantine}.sound()) ++faults;
  return faults;
}

// Gives the servers of each host consecutive ports, unless they name their own.
class Addresses {
 public:
  explicit Addresses(std::uint32_t first_port) : first_port_(first_port) {}

  std::string list_of(std::vector<std::string> servers) {
    for (std::string& server : servers) {
      if (!server.starts_with('[') && std::ranges::count(server, ':') > 1)
        server = fmt::format("[{}]", server);
      const bool has_port = server.find(':') != std::string::npos && !server.ends_with(']');
      if (!has_port) server += ":" + std::to_string(first_port_ + servers_on_[server]++);
    }
    return fmt::format("[\"{}\"]", fmt::join(servers, "\", \""));
  }

 private:
  const std::uint32_t first_port_;
  std::map<std::string, std::uint32_t> servers_on_;
};

Result<std::string> site_table(const std::string& site, Addresses& addresses) {
  const std::size_t equals = site.find('=');
  const std::vector<std::string> name = listed_in(site.substr(0, equals));
  const std::string hosts = site.substr(equals + 1);
  const std::size_t slash = hosts.find('/');
  const bool is_trusted = slash != std::string::npos;
  const std::vector<std::string> servers = listed_in(hosts.substr(0, slash));
  const std::vector<std::string> executors = listed_in(is_trusted ? hosts.substr(slash + 1) : "");
  const std::uint32_t faults = most_faults(servers.size(), !is_trusted);
  const std::uint32_t executor_faults = most_faults(executors.size(), false);
  if (is_trusted && (faults == 0 || executor_faults == 0)) {
    return bad_input("'" + site +
                     "' is no site: write NAME=HOST,HOST,HOST/HOST,HOST,HOST for "
                     "three trusted nodes and three executors");
  }
  if (equals == std::string::npos || name.size() != 1 || faults == 0) {
    return bad_input("'" + site +
                     "' is no site: write NAME=HOST,HOST,HOST,HOST, since it takes four servers "
                     "to outvote a liar");
  }
  std::string table =
      fmt::format("\n[[site]]\nname = \"{}\"\nprotocol = \"{}\"\nfaults = {}\nservers = {}\n",
                  name[0], is_trusted ? "trusted" : "pbft", faults, addresses.list_of(servers));
  if (!is_trusted) return table;
  return table + fmt::format("executor_faults = {}\nexecutors = {}\n", executor_faults,
                             addresses.list_of(executors));
}

// The table has no `shape`, so servers do not emulate these links.
std::string topology_table(const LinkConfig& links) {
  std::string keys;
  if (links.rate_bits_per_s > 0) {
    keys += fmt::format("wide_rate = \"{}\"\n", config::format_rate(links.rate_bits_per_s));
  }
  if (links.latency > Duration(0)) {
    keys += fmt::format("wide_latency = \"{}\"\n", config::format_duration(links.latency));
  }
  return keys.empty() ? "" : "\n[topology]\n" + keys;
}

}  // namespace

Result<std::string> cluster_file_of(const NewCluster& cluster) {
  if (Status plain = check_quotable(cluster.name); !plain) return plain.error();
  const std::uint32_t site_faults = most_faults(cluster.sites.size(), false);
  std::string file = fmt::format(
      "# The same on every machine. steward-configuration(7) explains every key.\n"
      "name = \"{}\"\nwide = \"paxos\"\nsite_faults = {}\n",
      cluster.name, site_faults);
  Addresses addresses(cluster.port);
  std::uint32_t gateway_port = cluster.gateway_port;
  for (const std::string& site : cluster.sites) {
    if (Status plain = check_quotable(site); !plain) return plain.error();
    const auto table = site_table(site, addresses);
    if (!table) return table.error();
    file +=
        *table + fmt::format("gateway_host = \"127.0.0.1\"\ngateway_port = {}\n", gateway_port++);
  }
  return file + topology_table(cluster.links);
}

}  // namespace steward::cli
