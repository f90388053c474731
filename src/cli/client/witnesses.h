// What can be believed when servers say it, some of whom may lie: as many as may lie can neither
// make it up nor hide it.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "common/ids.h"
#include "common/time.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::cli {

using Statuses = std::map<ServerId, wire::StatusReply>;

// Only the first know about ordering, and only the second about the service.
Statuses without_executors(const ClusterConfig& config, Statuses statuses);
Statuses without_trusted_nodes(const ClusterConfig& config, Statuses statuses);

// Is one of them correct, whoever else lies? Enough servers in each of enough sites are.
bool include_correct(const ClusterConfig& config, const std::set<ServerId>& servers);

// Whether the server with this status says that it ignores that peer of its site.
bool ignores(const wire::StatusReply& status, ServerIndex peer);
// The convicted servers that a correct server of their site ignores.
std::set<ServerId> ignored_servers(const ClusterConfig& config, const Statuses& statuses);

// The members that claim to take part, but whose votes a correct server of their site has missed,
// each with a time that such a server confirms. A member that is only passed over is not among
// them, because a faulty leader can do that to a correct server.
std::map<ServerId, Duration> missing_voters(const ClusterConfig& config, const Statuses& statuses);
Statuses without_missing_voters(const ClusterConfig& config, Statuses statuses);

using Number = std::function<std::uint64_t(const wire::StatusReply&)>;

// How far a site has come, in something that only grows: at least one correct server of it is there
// or beyond. 0 when none answers.
std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, SiteId site,
                      const Number& number);
// The same of the cluster, by the word of its sites.
std::uint64_t reached(const ClusterConfig& config, const Statuses& statuses, const Number& number);

// Why a site does not vote, by the word of servers of it that include a correct one.
wire::SiteSilence site_silence(const ClusterConfig& config, const Statuses& statuses, SiteId site);

}  // namespace steward::cli
