#include "client/servers.h"

#include <algorithm>
#include <utility>

namespace steward::client {

void Servers::heard(ServerIndex server) {
  servers_[server].heard = ++now_;
  servers_[server].silent = false;
}

// Where many fail it is not their fault, and a liar must not be the only one that is left.
void Servers::failed(ServerIndex server) {
  await(server);
  std::erase(avoided_, server);
  avoided_.push_back(server);
  if (avoided_.size() > servers_.size() / 2) avoided_.erase(avoided_.begin());
}

std::optional<ServerIndex> Servers::best(std::uint64_t turn,
                                         const std::set<ServerIndex>& but) const {
  // In this order, or who passes nothing on would get updates by being the first to answer.
  const auto rank = [this](ServerIndex one) {
    return std::pair(std::ranges::count(avoided_, one), servers_[one].silent);
  };
  std::optional<ServerIndex> found;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    const auto one = static_cast<ServerIndex>((turn + i) % servers_.size());
    if (!connected_.contains(one) || but.contains(one)) continue;
    if (!found || rank(one) < rank(*found)) found = one;
  }
  return found;
}

std::vector<ServerIndex> Servers::next_readers() {
  constexpr std::uint64_t kReadsAfterFailure = 32;
  constexpr std::uint64_t kReadsInPeriod = 256;
  const auto is_there = [this](ServerIndex one) { return connected_.contains(one); };
  const bool to_all = ++reads_ < kReadsAfterFailure || reads_ % kReadsInPeriod == 0;
  return !to_all && std::ranges::all_of(readers_, is_there) ? readers_ : std::vector<ServerIndex>();
}

}  // namespace steward::client
