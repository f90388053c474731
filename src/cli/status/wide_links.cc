#include "cli/status/wide_links.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "config/units.h"
#include "server/runtime/counters.h"
#include "wire/link_load.h"
#include "wire/status_counters.h"
#include "wire/windows.h"

namespace steward::cli {
namespace {

// With less, the measured rate would be well below that of the link.
constexpr std::uint32_t kLeastBacklogPercent = 80;
constexpr std::uint64_t kLeastHeldPercent = 50;
// Claims are cut to this, so that no sum overflows.
constexpr std::uint64_t kMostClaimedBytesPerSecond = 1ULL << 36;
constexpr std::size_t kMostLinkRows = 20;

double link_seconds(std::uint64_t microseconds) { return static_cast<double>(microseconds) / 1e6; }

std::uint64_t claimed_bits(std::uint64_t bytes_per_s) {
  return 8 * std::min(bytes_per_s, kMostClaimedBytesPerSecond);
}

// Rounds to two digits.
std::string rough_rate(std::uint64_t rate) {
  std::uint64_t step = 1;
  while (rate / step >= 100) step *= 10;
  const std::uint64_t rounded = (rate + step / 2) / step * step;
  if (rounded < 1'000'000) return fmt::format("{:g}kbit/s", static_cast<double>(rounded) / 1e3);
  return fmt::format("{:g}Mbit/s", static_cast<double>(rounded) / 1e6);
}

const wire::PeerStatus& said_of_peer(const Statuses& statuses, ServerId server, ServerId peer) {
  if (const auto status = statuses.find(server); status != statuses.end()) {
    for (const wire::PeerStatus& one : status->second.peers()) {
      if (ServerId{one.site(), one.server()} == peer) return one;
    }
  }
  return wire::PeerStatus::default_instance();
}

std::optional<WideLink> measure_link(const ClusterConfig& config, const Statuses& statuses,
                                     SiteId from, SiteId to) {
  WideLink link{from, to, config.topology.between(from, to).rate_bits_per_s};
  bool is_measured = false;
  for (ServerId sender{from, 0}; sender.server < config.sites[from].servers.size();
       ++sender.server) {
    for (ServerId peer{to, 0}; peer.server < config.sites[to].servers.size(); ++peer.server) {
      const wire::PeerStatus& said = said_of_peer(statuses, sender, peer);
      const std::uint64_t sent = claimed_bits(said.load().sent_bytes_per_s());
      const std::uint64_t received =
          claimed_bits(said_of_peer(statuses, peer, sender).load().received_bytes_per_s());
      link.least_rate += std::min(sent, received);
      link.most_rate += std::max(sent, received);
      is_measured = is_measured || (said.has_load() && said.connected());
    }
    if (!statuses.contains(sender)) continue;
    // Senders take turns, so their shares of the time add up.
    const auto add = [](std::uint32_t& sum, std::uint32_t part) {
      sum += std::min(part, 100 - sum);
    };
    const wire::PeerLoad load = wire::load_towards(statuses.at(sender), to);
    add(link.full_percent, load.full_percent());
    add(link.backlog_percent, load.backlog_percent());
    link.own_queue_us = std::max(link.own_queue_us, load.own_queue_us());
  }
  if (!is_measured) return std::nullopt;
  link.round_trip_us = reached(config, statuses, from, [to](const wire::StatusReply& status) {
    return wire::load_towards(status, to).round_trip_us();
  });
  link.network_queue_us = reached(config, statuses, from, [to](const wire::StatusReply& status) {
    return wire::load_towards(status, to).network_queue_us();
  });
  return link;
}

// Where whole sites may lie, the other end has to see the queue too.
bool is_queue_confirmed(const ClusterConfig& config, const Statuses& statuses,
                        const WideLink& link) {
  const auto sees = [&](SiteId site, SiteId other) {
    return std::ranges::count_if(statuses, [&](const auto& one) {
             return one.first.site == site &&
                    wire::has_standing_queue(wire::load_towards(one.second, other));
           }) >= config.sites[site].quorums().one_correct();
  };
  return sees(link.from, link.to) &&
         (config.quorums().one_correct() == 1 || sees(link.to, link.from));
}

// The window is the product of rate and delay, so a rate without the delay could shrink it.
std::optional<Duration> missing_latency(const ClusterConfig& config, const Statuses& statuses) {
  const std::uint64_t round_trip_us =
      reached(config, statuses, [&](const wire::StatusReply& status) {
        std::uint64_t longest = 0;
        for (SiteId site = 0; site < config.sites.size(); ++site) {
          longest = std::max(longest, wire::load_towards(status, site).round_trip_us());
        }
        return std::min<std::uint64_t>(longest, 120'000'000);
      });
  const Duration measured = std::chrono::milliseconds((round_trip_us + 1000) / 2000);
  if (2 * measured <= 3 * longest_latency(config)) return std::nullopt;
  return measured;
}

std::string command_to_state(const std::string& rate, std::optional<Duration> latency) {
  std::string command = "steward cluster set";
  if (!rate.empty()) command += " topology.wide_rate=" + rate;
  if (latency) command += " topology.wide_latency=" + config::format_duration(*latency);
  return command;
}

std::string what_is_stated(std::uint64_t rate, const char* fault) {
  if (rate == 0) return "the configuration states no wide_rate";
  return fmt::format("the stated rate of {} is {}", config::format_rate(rate), fault);
}

// A round trip does not show in which direction its queue is, and a liar could name the idle one.
// Only the busier direction therefore counts.
std::optional<WideLink> slowest_misstated_link(const ClusterConfig& config,
                                               const Statuses& statuses) {
  std::optional<WideLink> slowest;
  for (WideLink link : wide_links(config, statuses)) {
    if (link.backlog_percent < kLeastBacklogPercent) continue;
    if (!is_queue_confirmed(config, statuses, link)) continue;
    const auto back = measure_link(config, statuses, link.to, link.from);
    if (back && back->most_rate > link.most_rate) link = *back;
    // The queue is a median, so the link may have been idle for nearly half of the time.
    if (link.stated_rate != 0 && 2 * link.most_rate >= link.stated_rate) continue;
    if (!slowest || link.most_rate < slowest->most_rate) slowest = link;
  }
  return slowest;
}

std::optional<RateAdvice> advise_on_full_link(const ClusterConfig& config,
                                              const Statuses& statuses) {
  const auto link = slowest_misstated_link(config, statuses);
  if (!link) return std::nullopt;
  const bool ends_agree = link->most_rate < link->least_rate + link->least_rate / 2;
  const std::string rate = ends_agree ? rough_rate(link->most_rate) : "RATE";
  return RateAdvice{
      "link", link->stated_rate == 0 ? "missing" : "too_high",
      fmt::format(
          "The link from {} to {} is full{}, and {}, so windows and timeouts do not fit it.",
          config.sites[link->from].name, config.sites[link->to].name,
          ends_agree ? " at about " + rate : "", what_is_stated(link->stated_rate, "too high")),
      command_to_state(rate, missing_latency(config, statuses))};
}

// Compressed updates can fill the window without filling links of the stated rate.
std::uint64_t rate_on_links(const ClusterConfig& config, const Statuses& statuses,
                            std::uint64_t ordered) {
  const auto has_compressed = [](const auto& entry) {
    return wire::counter_of(entry.second, runtime::counters::kCompressionSaved) > 0;
  };
  if (std::ranges::none_of(statuses, has_compressed)) return ordered;
  std::uint64_t carried = 0;
  for (const WideLink& link : wide_links(config, statuses))
    carried = std::max(carried, link.most_rate);
  return std::min(ordered, carried);
}

// Only the leader knows that its window holds updates back, but all see whether it is outgrown.
std::optional<RateAdvice> advise_on_window(const ClusterConfig& config, const Statuses& statuses) {
  std::set<ServerId> witnesses;
  bool is_held = false;
  for (const auto& [id, status] : statuses) {
    if (wire::counter_of(status, wire::counters::kWindowOutgrown) == 0) continue;
    witnesses.insert(id);
    is_held = is_held || wire::counter_of(status, wire::counters::kWindowHeld) >= kLeastHeldPercent;
  }
  if (!is_held || !include_correct(config, witnesses)) return std::nullopt;
  const std::uint64_t ordered = reached(config, statuses, [](const wire::StatusReply& status) {
    return claimed_bits(wire::counter_of(status, wire::counters::kOrderedPerSecond));
  });
  const std::uint64_t stated = wire::BulkTimes(config).rate();
  const auto latency = missing_latency(config, statuses);
  const std::string held = fmt::format(
      "The leader's window holds updates back at {} while the links have no queue, because ",
      rough_rate(ordered));
  if (stated > rate_on_links(config, statuses, ordered)) {
    if (!latency) return std::nullopt;
    return RateAdvice{"window", "latency_too_low", held + "wide_latency is too low.",
                      command_to_state("", latency)};
  }
  return RateAdvice{"window", stated == 0 ? "missing" : "too_low",
                    held + what_is_stated(stated, "too low") +
                        ". State the real rate of the links, or try twice the present one.",
                    command_to_state(rough_rate(2 * ordered), latency)};
}

std::string table_of_links(const ClusterConfig& config, std::vector<WideLink> links) {
  if (links.empty()) return "";
  const std::size_t all = links.size();
  if (all > kMostLinkRows) {
    std::ranges::stable_sort(links, std::greater(), [](const WideLink& link) {
      return std::pair(link.full_percent, link.most_rate);
    });
    links.resize(kMostLinkRows);
  }
  const auto name = [&](const WideLink& link) {
    return config.sites[link.from].name + " to " + config.sites[link.to].name;
  };
  std::size_t width = 0;
  for (const WideLink& link : links) width = std::max(width, name(link).size());
  std::string text =
      fmt::format("\n{:<{}}  round trip     queue  full     carries  of stated\n", "link", width);
  for (const WideLink& link : links) {
    text += fmt::format(
        "{:<{}}  {:>7} ms  {:>5} ms  {:>3}%  {:>10}  {:>9}\n", name(link), width,
        link.round_trip_us / 1000, link.network_queue_us / 1000 + link.own_queue_us / 1000,
        link.full_percent, rough_rate(link.most_rate),
        link.stated_rate == 0 ? "-" : fmt::format("{}%", link.most_rate * 100 / link.stated_rate));
  }
  if (all > links.size())
    text += fmt::format("These are the fullest of {} links; --json has all.\n", all);
  return text;
}

}  // namespace

std::vector<WideLink> wide_links(const ClusterConfig& config, const Statuses& statuses) {
  std::vector<WideLink> links;
  for (SiteId from = 0; from < config.sites.size(); ++from) {
    for (SiteId to = 0; to < config.sites.size(); ++to) {
      if (from == to) continue;
      if (const auto link = measure_link(config, statuses, from, to)) links.push_back(*link);
    }
  }
  return links;
}

std::optional<RateAdvice> advise_on_rate(const ClusterConfig& config, const Statuses& statuses) {
  const Statuses linked = without_executors(config, statuses);
  auto advice = advise_on_full_link(config, linked);
  if (!advice) advice = advise_on_window(config, linked);
  if (advice && !config.topology.overrides.empty()) {
    advice->text += " Links with a [[link]] table keep the figures of that table.";
  }
  return advice;
}

std::string describe_wide_links(const ClusterConfig& config, const Statuses& statuses) {
  std::string text = table_of_links(config, wide_links(config, statuses));
  if (const auto advice = advise_on_rate(config, statuses)) {
    text += fmt::format("{} Run:\n    {}\n", advice->text, advice->command);
  }
  return text;
}

void add_wide_links(const ClusterConfig& config, const Statuses& statuses, nlohmann::json& out) {
  out["wide_links"] = nlohmann::json::array();
  for (const WideLink& link : wide_links(config, statuses)) {
    out["wide_links"].push_back({{"site", link.from},
                                 {"peer_site", link.to},
                                 {"round_trip_s", link_seconds(link.round_trip_us)},
                                 {"network_queue_s", link_seconds(link.network_queue_us)},
                                 {"own_queue_s", link_seconds(link.own_queue_us)},
                                 {"full_percent", link.full_percent},
                                 {"backlog_percent", link.backlog_percent},
                                 {"bits_per_s", link.most_rate},
                                 {"stated_bits_per_s", link.stated_rate}});
  }
  out["wide_rate_advice"] = nullptr;
  if (const auto advice = advise_on_rate(config, statuses)) {
    out["wide_rate_advice"] = {{"limit", advice->limit},
                               {"setting", advice->setting},
                               {"text", advice->text},
                               {"command", advice->command}};
  }
}

void add_peer_load(const wire::PeerStatus& peer, nlohmann::json& out) {
  out["load"] = out["bodies"] = nullptr;
  if (peer.has_load()) {
    const wire::PeerLoad& load = peer.load();
    out["load"] = {{"round_trip_s", link_seconds(load.round_trip_us())},
                   {"network_queue_s", link_seconds(load.network_queue_us())},
                   {"own_queue_s", link_seconds(load.own_queue_us())},
                   {"full_percent", load.full_percent()},
                   {"backlog_percent", load.backlog_percent()},
                   {"sent_bytes_per_s", load.sent_bytes_per_s()},
                   {"received_bytes_per_s", load.received_bytes_per_s()}};
  }
  if (peer.has_bodies()) {
    out["bodies"] = {{"delay_s", link_seconds(peer.bodies().delay_us())},
                     {"awaited_bytes", peer.bodies().awaited_bytes()},
                     {"offered_bytes", peer.bodies().offered_bytes()},
                     {"served_bytes", peer.bodies().served_bytes()},
                     {"dropped_frames", peer.bodies().dropped_frames()}};
  }
}

}  // namespace steward::cli
