// Describes the links between sites, and says when the stated rate does not fit them
// (docs/operations.md#links-between-sites). The functions are pure, and all statuses must be
// presentable (cli/client/presentable.h).
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/witnesses.h"

namespace steward::cli {

// One direction between two sites. Rates are in bits a second.
struct WideLink {
  SiteId from = 0;
  SiteId to = 0;
  std::uint64_t stated_rate = 0;
  // A correct server of `from` confirms these two.
  std::uint64_t round_trip_us = 0;
  std::uint64_t network_queue_us = 0;
  // One server may carry all the traffic, so these rest on the word of the senders.
  std::uint64_t own_queue_us = 0;
  std::uint32_t full_percent = 0;
  std::uint32_t backlog_percent = 0;
  // These add up the lower and the higher figure of the two ends of each connection.
  std::uint64_t least_rate = 0;
  std::uint64_t most_rate = 0;
};

// Leaves out the links that no sender has measured.
std::vector<WideLink> wide_links(const ClusterConfig& config, const Statuses& statuses);

struct RateAdvice {
  std::string limit;    // "link" or "window"
  std::string setting;  // "missing", "too_high", "too_low" or "latency_too_low"
  std::string text;
  std::string command;
};

std::optional<RateAdvice> advise_on_rate(const ClusterConfig& config, const Statuses& statuses);

// Returns a table of the links, and any advice.
std::string describe_wide_links(const ClusterConfig& config, const Statuses& statuses);
// Adds the fields `wide_links` and `wide_rate_advice`.
void add_wide_links(const ClusterConfig& config, const Statuses& statuses, nlohmann::json& out);
// Adds the fields `load` and `bodies`.
void add_peer_load(const wire::PeerStatus& peer, nlohmann::json& out);

}  // namespace steward::cli
