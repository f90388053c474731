#include "client/servers.h"

#include <algorithm>
#include <utility>

namespace steward::client {

void Servers::heard(ServerIndex server) {
  servers_[server].heard = ++now_;
  servers_[server].silent = false;
}

void Servers::failed(ServerIndex server, Moment given) {
  await(server);
  if (given < forgiven_) return;
  servers_[server].avoided = true;
  const auto is_left = [this](ServerIndex one) { return !servers_[one].avoided; };
  if (std::any_of(connected_.begin(), connected_.end(), is_left)) return;
  // Where all fail it is not their fault.
  for (Server& one : servers_) one.avoided = false;
  forgiven_ = ++now_;
}

std::optional<ServerIndex> Servers::best(std::uint64_t turn,
                                         const std::set<ServerIndex>& but) const {
  // In this order, or who passes nothing on would get updates by being the first to answer.
  const auto rank = [this](ServerIndex one) {
    return std::pair(servers_[one].avoided, servers_[one].silent);
  };
  std::optional<ServerIndex> found;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    const auto one = static_cast<ServerIndex>((turn + i) % servers_.size());
    if (!connected_.contains(one) || but.contains(one)) continue;
    if (!found || rank(one) < rank(*found)) found = one;
  }
  return found;
}

}  // namespace steward::client
