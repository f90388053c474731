#include "cli/status/refused_clients.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cli/status/server_lists.h"
#include "net/no_room.h"

namespace steward::cli {
namespace {

// A server reports the key with the most connections first.
std::string name_clients(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  const std::string& largest = status.refused_clients(0).client();
  const bool is_known = std::ranges::count(epoch.keys->client_names, largest) > 0;
  return (is_known ? "client '" + largest + "'" : "a client") +
         (status.refused_clients_size() > 1 ? " and others" : "");
}

}  // namespace

Problems find_refused_clients(const epochs::Epoch& epoch, const Statuses& statuses) {
  struct Full {
    std::set<ServerId> servers;
    std::uint64_t fewest_held = UINT64_MAX;
  };
  std::map<std::pair<std::string, std::string>, Full> by_words;
  for (const auto& [id, status] : statuses) {
    if (status.refused_clients().empty()) continue;
    const wire::RefusedClients& largest = status.refused_clients(0);
    Full& full = by_words[{name_clients(epoch, status), net::describe_limit(largest.refusal())}];
    full.servers.insert(id);
    full.fewest_held = std::min<std::uint64_t>(full.fewest_held, largest.held());
  }
  Problems problems;
  for (const auto& [words, full] : by_words) {
    const bool is_one = full.servers.size() == 1;
    problems.push_back(make_problem("clients_refused", {.servers = full.servers},
                                    is_one ? "server " : "", list_machines(epoch, full.servers),
                                    is_one ? "has" : "have", words.first, full.fewest_held,
                                    words.second));
  }
  return problems;
}

}  // namespace steward::cli
