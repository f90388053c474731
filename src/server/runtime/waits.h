// What one server's status says about its wait for a vote, and whether `steward gone` ends that
// wait (docs/recovery.md#servers-wait-for-a-site-or-a-server). The log, the metrics and the
// commands share these rules and words. All functions are pure. The numbers of sites and servers in
// a status must exist in `config`.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "common/ids.h"
#include "common/time.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::runtime {

// A status has no field for these two states. The dashboard puts quotes around their words.
inline bool awaits_confirmation(const wire::StatusReply& status) {
  return status.silent().find("asks the others of its site") != std::string::npos;
}
inline bool is_recovering(const wire::StatusReply& status) {
  return status.silent().find("has forgotten what it promised, and learns") != std::string::npos;
}

// Such a server confirms nobody, and votes again only with the help of a quorum or an operator.
inline bool is_unadmitted(const wire::StatusReply& status) {
  return status.has_quarantine() || is_recovering(status);
}

// An ordinary start ends sooner, and so does a wait that the server ends by recovering.
inline Duration patience_with_waits(const ClusterConfig& config) {
  return std::max<Duration>(10s, 2 * config.timeouts.view_change);
}

// A statement can replace only the confirmations that are needed beyond a quorum.
inline bool gone_helps_with_sites(const ClusterConfig& config, const wire::StatusReply& status) {
  const Quorums sites = config.quorums();
  const std::set<SiteId> awaited(status.wait().sites().begin(), status.wait().sites().end());
  return config.wide != WideProtocol::kPbft && awaited.size() + sites.quorum() <= sites.peers;
}

inline bool gone_helps_with_servers(const SiteConfig& site, const wire::StatusReply& status) {
  const Quorums servers = site.quorums();
  const std::set<ServerIndex> awaited(status.wait().servers().begin(),
                                      status.wait().servers().end());
  return !servers.byzantine && awaited.size() + servers.quorum() <= servers.peers;
}

// A server of a site that votes needs no other site, and a contradicted one needs a readmission.
inline bool waits_for_sites(const wire::StatusReply& status) {
  return status.site_silence() == wire::SITE_ASKS && !status.wait().sites().empty();
}

// `option` is "--site NAME" or "--server NAME".
inline std::string advise_gone(const std::string& option) {
  return "to go on without it, run `steward gone " + option +
         "`, by which you attest that no waiting server runs on an older copy of its disk; if one "
         "does, writes that only the silent peer holds are lost, so restart such a server with "
         "--restored instead, for that one start";
}

}  // namespace steward::runtime
