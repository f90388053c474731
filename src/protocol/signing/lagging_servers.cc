#include "protocol/signing/lagging_servers.h"

#include <algorithm>

namespace steward::site {

void LaggingServers::on_left_behind(ServerIndex server, crypto::ShareEpoch epoch) {
  servers_.try_emplace(server, Lag{epoch});
}

void LaggingServers::on_request(ServerIndex server, crypto::ShareEpoch epoch) {
  // Repeated requests must not postpone the pause in which a slow recovery can end.
  const auto found = servers_.find(server);
  if (found == servers_.end() || found->second.waived) servers_[server] = {epoch};
}

bool LaggingServers::waits_before(crypto::ShareEpoch epoch) const {
  return std::ranges::any_of(servers_, [epoch](const auto& entry) {
    return !entry.second.waived && entry.second.since < epoch;
  });
}

void LaggingServers::waive_before(crypto::ShareEpoch epoch) {
  for (auto& [server, lag] : servers_) lag.waived = lag.waived || lag.since < epoch;
}

void LaggingServers::collect(wire::RefreshPage& page) const {
  for (const auto& [server, lag] : servers_) {
    wire::LaggingEntry* entry = page.add_lagging();
    entry->set_server(server);
    entry->set_share_epoch(lag.since);
    entry->set_waived(lag.waived);
  }
}

void LaggingServers::load(const wire::RefreshPage& page) {
  servers_.clear();
  for (const wire::LaggingEntry& entry : page.lagging()) {
    servers_[entry.server()] = {entry.share_epoch(), entry.waived()};
  }
}

}  // namespace steward::site
