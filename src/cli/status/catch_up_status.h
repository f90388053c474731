// What `steward status` says about servers that fetch a state, and about sites that catch up.
#pragma once

#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "common/time.h"

namespace steward::cli {

// These are nullopt while the server knows no rate.
std::optional<Duration> time_left_of_fetch(const wire::StatusReply& status);
std::optional<Duration> time_left_of_backlog(const wire::StatusReply& status);

// Such as ", about 3 minutes left", or nothing.
std::string describe_time_left(std::optional<Duration> left);

// Whether a correct server of the site says so. The site does not vote meanwhile.
bool catches_up(const ClusterConfig& config, const Statuses& statuses, SiteId site);

// One line with the progress of a site that catches up.
Problem describe_catch_up(const ClusterConfig& config, const Statuses& statuses, SiteId site);

}  // namespace steward::cli
