#include "cli/cluster/stopped_cluster.h"

#include <algorithm>
#include <utility>

namespace steward::cli {

bool is_seen_stopped(const epochs::Epoch& epoch, const Statuses& statuses,
                     const std::set<ServerId>& refusing, Duration quiet) {
  std::set<ServerId> stopped = refusing;
  for (const auto& [id, status] : statuses) {
    for (const wire::PeerStatus& peer : status.peers()) {
      if (peer.connected() && peer.hears()) stopped.erase({peer.site(), peer.server()});
    }
  }
  for (const auto& [id, status] : statuses) {
    if (std::cmp_greater_equal(status.idle_us(), quiet.count())) stopped.insert(id);
  }
  std::set<Bytes> may_work;
  for (const epochs::Member& member : epoch.members()) {
    if (!stopped.contains(member.id)) may_work.insert(member.key);
  }
  return !epoch.is_quorum(may_work);
}

Duration quiet_after_attempts(Duration waited, Duration patience) {
  return std::max(waited, patience) - patience / 2;
}

}  // namespace steward::cli
