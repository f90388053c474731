#include "cli/cluster/new_cluster.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>

#include "common/quorum.h"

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

}  // namespace

Result<std::string> cluster_file_of(const NewCluster& cluster) {
  if (Status plain = check_quotable(cluster.name); !plain) return plain.error();
  std::string file = fmt::format(
      "# The same on every machine. steward-configuration(7) explains every key.\n"
      "name = \"{}\"\nwide = \"paxos\"\nsite_faults = {}\nopen_gateways = false\n",
      cluster.name, most_faults(cluster.sites.size(), false));
  std::map<std::string, std::uint32_t> servers_on;
  std::uint32_t gateway_port = cluster.gateway_port;
  for (const std::string& site : cluster.sites) {
    if (Status plain = check_quotable(site); !plain) return plain.error();
    const std::size_t equals = site.find('=');
    const std::vector<std::string> name = listed_in(site.substr(0, equals));
    std::vector<std::string> servers = listed_in(site.substr(equals + 1));
    if (equals == std::string::npos || name.size() != 1 || most_faults(servers.size(), true) == 0) {
      return bad_input("'" + site +
                       "' is no site: write NAME=HOST,HOST,HOST,HOST, since it takes four servers "
                       "to outvote a liar");
    }
    for (std::string& server : servers) {
      if (!server.starts_with('[') && std::ranges::count(server, ':') > 1)
        server = "[" + server + "]";
      const bool has_port = server.find(':') != std::string::npos && !server.ends_with(']');
      if (!has_port) server += ":" + std::to_string(cluster.port + servers_on[server]++);
    }
    file += fmt::format(
        "\n[[site]]\nname = \"{}\"\nprotocol = \"pbft\"\nfaults = {}\nservers = [\"{}\"]\n"
        "gateway_host = \"127.0.0.1\"\ngateway_port = {}\n",
        name[0], most_faults(servers.size(), true), fmt::join(servers, "\", \""), gateway_port++);
  }
  return file;
}

}  // namespace steward::cli
