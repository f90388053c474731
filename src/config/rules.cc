#include "config/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "config/address.h"
#include "config/units.h"
#include "wire/limits.h"
#include "wire/wide_limits.h"

namespace steward::config {
namespace {

using Check = std::optional<Violation>;

constexpr std::size_t kMaxNameBytes = 64;
constexpr std::size_t kMaxLabelBytes = 63;             // of a host name
constexpr std::uint64_t kMaxEpoch = (1ULL << 63) - 1;  // TOML's integers are signed
constexpr std::uint64_t kMaxHistory = 1ULL << 30;
constexpr std::uint64_t kMinAccountMemory = 16ULL << 20;
constexpr std::uint64_t kMaxAccountMemory = 64ULL << 30;
constexpr Duration kMaxLatency = 60s;
constexpr Duration kMinTimeout = 1ms;
constexpr Duration kMaxTimeout = 3600s;
constexpr std::uint64_t kMinTransferRate = 8'000'000;
constexpr Duration kMinRefreshInterval = 1s;
constexpr Duration kMaxRefreshInterval = 366 * 24 * 3600s;

// Names and hosts appear in logs, status lines and file names: plain characters only.
bool is_plain(const std::string& text, std::string_view also) {
  if (text.empty()) return false;
  for (const char c : text) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (!letter && also.find(c) == std::string_view::npos) return false;
  }
  return true;
}

Check check_name(std::string key, const std::string& name) {
  if (name.size() <= kMaxNameBytes && is_plain(name, "-_.")) return std::nullopt;
  return Violation{std::move(key),
                   fmt::format("must be 1 to {} letters, digits, '-', '_' or '.'", kMaxNameBytes)};
}

bool has_long_label(const std::string& host) {
  std::size_t length = 0;
  for (const char c : host) {
    length = c == '.' ? 0 : length + 1;
    if (length > kMaxLabelBytes) return true;
  }
  return false;
}

Check check_host(std::string key, const std::string& host) {
  if (const auto reason = why_too_long(host)) return Violation{std::move(key), *reason};
  if (!is_plain(host, "-.:")) {
    return Violation{std::move(key), fmt::format("'{}' is not a host name or address", host)};
  }
  // Earlier releases accepted a name that is a single label of 64 characters.
  if (host.size() <= kMaxNameBytes || !has_long_label(host)) return std::nullopt;
  return Violation{
      std::move(key),
      fmt::format("'{}' is not a host name: it has more than {} characters without a dot", host,
                  kMaxLabelBytes)};
}

template <class Number>
Check check_range(std::string key, Number value, Number low, Number high) {
  if (value >= low && value <= high) return std::nullopt;
  return Violation{std::move(key), fmt::format("{} is not in {} to {}", value, low, high)};
}

Check check_range(std::string key, Duration value, Duration low, Duration high) {
  if (value >= low && value <= high) return std::nullopt;
  const std::string shown = value < Duration(0) ? "a negative time" : format_duration(value);
  return Violation{std::move(key), fmt::format("{} is not in {} to {}", shown, format_duration(low),
                                               format_duration(high))};
}

Check check_scheme(const std::string& key, const std::string& scheme) {
  for (const char* known : {"auto", "rsa-shoup", "bls12-381", "ed25519-multi"}) {
    if (scheme == known) return std::nullopt;
  }
  return Violation{key, fmt::format("'{}' is not known; there are 'auto', 'rsa-shoup', 'bls12-381' "
                                    "and 'ed25519-multi'",
                                    scheme)};
}

Check check_site_size(const SiteConfig& site, const std::string& path) {
  const std::size_t n = site.servers.size();
  const std::size_t f = site.faults;
  if (n == 0 || n > limits::kMaxServersPerSite) {
    return check_range<std::size_t>(path + ".servers", n, 1, limits::kMaxServersPerSite);
  }
  if (site.protocol == LocalProtocol::kSingle) {
    if (n != 1) {
      return Violation{path + ".servers",
                       fmt::format("a single site is one server, this one has {}", n)};
    }
    if (f != 0) {
      return Violation{path + ".faults",
                       "a single site cannot lose its only server: faults must be 0"};
    }
    return std::nullopt;
  }
  const bool lies = site.protocol == LocalProtocol::kPbft;
  const std::size_t need = (lies ? 3 : 2) * f + 1;
  if (n >= need) return std::nullopt;
  return Violation{
      path + ".servers",
      fmt::format("{} servers cannot tolerate {} {}: a {} site needs at least {}f+1 = {}", n, f,
                  lies ? "that lie" : "that crash", to_string(site.protocol), lies ? 3 : 2, need)};
}

Check check_executors(const ClusterConfig& config, const SiteConfig& site,
                      const std::string& path) {
  if (site.protocol != LocalProtocol::kTrusted) {
    if (!site.has_executors() && site.executor_faults == 0) return std::nullopt;
    return Violation{path + (site.has_executors() ? ".executors" : ".executor_faults"),
                     "only a site with protocol = \"trusted\" has executors"};
  }
  if (config.wide == WideProtocol::kSteward) {
    return Violation{path + ".protocol",
                     "the Steward protocol has Byzantine agreement in every site built in, so it "
                     "cannot use trusted nodes: choose wide = \"paxos\" or \"pbft\""};
  }
  if (!site.has_executors()) {
    return Violation{path + ".executors",
                     "a trusted site needs executors, which run the service: give their number or "
                     "a list of their addresses"};
  }
  const std::size_t need = 2 * std::size_t{site.executor_faults} + 1;
  if (site.executors.size() < need) {
    return Violation{path + ".executors",
                     fmt::format("{} executors cannot tolerate {} that lie: a trusted site needs "
                                 "at least 2f+1 = {}",
                                 site.executors.size(), site.executor_faults, need)};
  }
  if (site.members() > limits::kMaxServersPerSite) {
    return Violation{path + ".executors",
                     fmt::format("a site has at most {} trusted nodes and executors together",
                                 limits::kMaxServersPerSite)};
  }
  if (site.faults > 0 || config.site_faults > 0) return std::nullopt;
  return Violation{path + ".faults",
                   "the loss of one trusted node would end the cluster: give the site three with "
                   "faults = 1, or add sites and set site_faults"};
}

Check check_sites(const ClusterConfig& config) {
  const std::size_t count = config.sites.size();
  if (auto bad = check_range<std::size_t>("site", count, 1, limits::kMaxSites)) return bad;
  std::set<std::string> names;
  for (std::size_t i = 0; i < count; ++i) {
    const SiteConfig& site = config.sites[i];
    const std::string path = fmt::format("site[{}]", i);
    if (auto bad = check_name(path + ".name", site.name)) return bad;
    if (!names.insert(site.name).second) {
      return Violation{path + ".name", fmt::format("'{}' names another site already", site.name)};
    }
    if (auto bad = check_site_size(site, path)) return bad;
    if (auto bad = check_executors(config, site, path)) return bad;
    if (site.scheme.empty()) continue;
    if (auto bad = check_scheme(path + ".scheme", site.scheme)) return bad;
    if (site.protocol != LocalProtocol::kPbft) {
      return Violation{path + ".scheme",
                       fmt::format("only pbft sites have one: servers of a {} site do not lie, and "
                                   "share one plain key",
                                   to_string(site.protocol))};
    }
  }
  const std::size_t faults = config.site_faults;
  const bool lies = config.wide == WideProtocol::kPbft;
  const std::size_t need = (lies ? 3 : 2) * faults + 1;
  if (count >= need) return std::nullopt;
  return Violation{"site_faults",
                   fmt::format("{} sites cannot tolerate {} {}: wide {} needs at least {}F+1 = {}",
                               count, faults, lies ? "that lie" : "that fail",
                               to_string(config.wide), lies ? 3 : 2, need)};
}

std::string key_of_member(const SiteConfig& site, const std::string& path, ServerIndex member) {
  return site.is_executor(member)
             ? fmt::format("{}.executors[{}]", path, member - site.first_holder())
             : fmt::format("{}.servers[{}]", path, member);
}

// One process listens on each address. Port 0 (a cluster that is only simulated) never clashes.
Check check_endpoints(const ClusterConfig& config) {
  std::map<std::pair<std::string, std::uint16_t>, std::string> used;
  const auto claim = [&used](const std::string& key, const std::string& host, std::uint16_t port,
                             const std::string& who) -> Check {
    if (auto bad = check_host(key, host)) return bad;
    if (port == 0) return std::nullopt;
    const auto [at, fresh] = used.emplace(std::pair(host, port), who);
    if (fresh) return std::nullopt;
    return Violation{
        key, fmt::format("{} would listen on {}:{}, which is the address of {} already", who, host,
                         port, at->second)};
  };
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    const SiteConfig& site = config.sites[i];
    const std::string path = fmt::format("site[{}]", i);
    for (ServerIndex s = 0; s < site.members(); ++s) {
      const ServerConfig& server = site.member(s);
      const std::string who = fmt::format("server {} of site '{}'", s, site.name);
      if (auto bad = claim(key_of_member(site, path, s), server.host, server.port, who)) return bad;
    }
    const std::string who = fmt::format("the gateway of site '{}'", site.name);
    if (auto bad = claim(path + ".gateway_port", site.gateway_host, site.gateway_port, who)) {
      return bad;
    }
  }
  return std::nullopt;
}

Check check_link(const std::string& prefix, const LinkConfig& link) {
  if (auto bad = check_range(prefix + "latency", link.latency, Duration(0), kMaxLatency)) {
    return bad;
  }
  if (link.loss >= 0 && link.loss < 1) return std::nullopt;
  return Violation{prefix + "loss",
                   fmt::format("{} is not a fraction of at least 0 and below 1", link.loss)};
}

Check check_topology(const ClusterConfig& config) {
  const TopologyConfig& topology = config.topology;
  if (auto bad = check_link("topology.wide_", topology.wide)) return bad;
  if (auto bad = check_link("topology.local_", topology.local)) return bad;
  std::set<std::pair<SiteId, SiteId>> seen;
  for (std::size_t i = 0; i < topology.overrides.size(); ++i) {
    const LinkOverride& link = topology.overrides[i];
    const std::string path = fmt::format("link[{}]", i);
    if (link.from >= config.sites.size()) return Violation{path + ".from", "no such site"};
    if (link.to >= config.sites.size()) return Violation{path + ".to", "no such site"};
    if (link.from == link.to) {
      return Violation{path + ".to", "a wide link joins two different sites"};
    }
    if (!seen.emplace(link.from, link.to).second) {
      return Violation{path + ".to", "an earlier [[link]] describes this direction already"};
    }
    if (auto bad = check_link(path + ".", link.link)) return bad;
  }
  return std::nullopt;
}

// Renewing shares takes some rounds in the site, and is no help more often than servers are
// cleaned.
Check check_refresh(const ClusterConfig& config) {
  const Duration interval = config.crypto.refresh_interval;
  if (interval == Duration(0)) return std::nullopt;
  const std::string key = "crypto.refresh_interval";
  if (auto bad = check_range(key, interval, kMinRefreshInterval, kMaxRefreshInterval)) return bad;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (site_scheme(config, site) == "bls12-381") return std::nullopt;
  }
  return Violation{key,
                   "only shares of scheme 'bls12-381' are renewed, and no site has it: leave this "
                   "out, or set 'scheme'"};
}

Check check_crypto(const ClusterConfig& config) {
  const CryptoConfig& crypto = config.crypto;
  if (auto bad = check_scheme("crypto.scheme", crypto.scheme)) return bad;
  if (crypto.rsa_bits != 2048 && crypto.rsa_bits != 3072 && crypto.rsa_bits != 4096) {
    return Violation{"crypto.rsa_bits",
                     fmt::format("{} is not 2048, 3072 or 4096", crypto.rsa_bits)};
  }
  return check_refresh(config);
}

Check check_timeouts(const TimeoutConfig& timeouts) {
  const std::pair<const char*, Duration> all[] = {
      {"status_interval", timeouts.status_interval},
      {"idle_status_interval", timeouts.idle_status_interval},
      {"acknowledge", timeouts.acknowledge},
      {"link", timeouts.link},
      {"retransmit", timeouts.retransmit},
      {"client_retry", timeouts.client_retry},
      {"view_change", timeouts.view_change},
      {"view_change_cap", timeouts.view_change_cap},
      {"fair", timeouts.fair}};
  for (const auto& [name, value] : all) {
    const std::string key = std::string("timeouts.") + name;
    if (auto bad = check_range(key, value, kMinTimeout, kMaxTimeout)) return bad;
  }
  // What was lost is sent again within a status interval, and who is behind hears of it within an
  // idle one; before that nobody is to blame.
  const Duration least = std::max(2 * timeouts.status_interval, timeouts.idle_status_interval);
  if (auto bad = check_range("timeouts.view_change", timeouts.view_change, least, kMaxTimeout)) {
    return bad;
  }
  if (timeouts.leader_term != Duration(0)) {
    if (auto bad = check_range("timeouts.leader_term", timeouts.leader_term, timeouts.view_change,
                               kMaxTimeout)) {
      return bad;
    }
  }
  return check_range("timeouts.view_change_cap", timeouts.view_change_cap, timeouts.view_change,
                     kMaxTimeout);
}

// A leader site is not to blame for what three round trips take, nor for a change of its own
// leader.
Check check_wide_timeouts(const ClusterConfig& config) {
  const TimeoutConfig& timeouts = config.timeouts;
  if (timeouts.wide_view_change != Duration(0)) {
    bool leaders = false;
    for (const SiteConfig& site : config.sites) leaders = leaders || site.servers.size() > 1;
    const Duration least =
        std::max(leaders ? timeouts.view_change : kMinTimeout, 6 * longest_latency(config));
    if (auto bad = check_range("timeouts.wide_view_change", timeouts.wide_view_change, least,
                               kMaxTimeout)) {
      return bad;
    }
  }
  return check_range("timeouts.wide_view_change_cap", timeouts.wide_view_change_cap,
                     std::max(timeouts.wide_view_change, kMinTimeout), kMaxTimeout);
}

std::size_t longest_site_signature(const ClusterConfig& config) {
  std::size_t signature = limits::kPlainSignatureBytes;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const std::string scheme = site_scheme(config, site);
    const std::size_t quorum = config.sites[site].quorums().quorum();
    if (scheme == "rsa-shoup")
      signature = std::max<std::size_t>(signature, config.crypto.rsa_bits / 8);
    if (scheme == "ed25519-multi") {
      signature = std::max(signature, quorum * limits::kPlainSignatureBytes);
    }
  }
  return signature;
}

Violation wide_interval_too_long(const ClusterConfig& config) {
  return {"ordering.wide_checkpoint_interval",
          fmt::format("{} is too long for {} sites", config.ordering.wide_checkpoint_interval,
                      config.sites.size())};
}

// The same among the sites: one output of a site, with signatures of sites for proofs.
Check check_wide_view_changes(const ClusterConfig& config) {
  if (config.wide != WideProtocol::kPbft) return std::nullopt;
  const std::size_t most = limits::max_wide_view_change_bytes(
      config.quorums().quorum(), config.ordering.wide_checkpoint_interval,
      longest_site_signature(config));
  return most <= limits::kMaxSiteDataBytes ? Check() : wide_interval_too_long(config);
}

// The integrated protocol: sites of servers that may lie, keys whose shares stay, time-outs that
// follow from that of a representative, and reports on a whole window in one message.
Check check_steward(const ClusterConfig& config) {
  if (config.wide != WideProtocol::kSteward) return std::nullopt;
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    const SiteConfig& site = config.sites[i];
    if (site.protocol != LocalProtocol::kPbft) {
      return Violation{fmt::format("site[{}].protocol", i),
                       fmt::format("wide steward takes sites of pbft, this one is {}",
                                   to_string(site.protocol))};
    }
    const std::size_t quorum = site.quorums().quorum();
    const std::size_t most =
        limits::max_report_bytes(quorum, config.sites.size(), config.ordering.wide_window);
    if (quorum * most <= limits::kMaxReportsBytes) continue;
    return Violation{"ordering.wide_window",
                     fmt::format("{} is too long for the {} servers of site '{}'",
                                 config.ordering.wide_window, site.servers.size(), site.name)};
  }
  if (config.timeouts.wide_view_change != Duration(0)) {
    return Violation{"timeouts.wide_view_change",
                     "under wide steward it follows from view_change: leave this out"};
  }
  // Three round trips.
  return check_range("timeouts.view_change", config.timeouts.view_change,
                     6 * longest_latency(config), kMaxTimeout);
}

// A change of view shows what is prepared in two checkpoint intervals, in one message.
Check check_view_changes(const ClusterConfig& config) {
  for (const SiteConfig& site : config.sites) {
    if (site.protocol != LocalProtocol::kPbft) continue;
    const std::uint32_t quorum = site.quorums().quorum();
    const std::uint32_t interval = config.ordering.checkpoint_interval;
    if (limits::max_view_change_bytes(quorum, interval) <= limits::kMaxFrameBytes / 2) continue;
    return Violation{"ordering.checkpoint_interval",
                     fmt::format("{} is too long for the {} servers of site '{}'", interval,
                                 site.servers.size(), site.name)};
  }
  return std::nullopt;
}

Check check_ordering(const OrderingConfig& ordering) {
  struct Bound {
    const char* name;
    std::uint64_t value, low, high;
  };
  const Bound bounds[] = {
      {"local_window", ordering.local_window, 1, limits::kStatusWindow},
      {"wide_window", ordering.wide_window, 1, limits::kStatusWindow},
      {"max_batch_items", ordering.max_batch_items, 1, limits::kMaxBatchItems},
      {"max_proposal_items", ordering.max_proposal_items, 0, limits::kMaxBatchItems},
      {"checkpoint_interval", ordering.checkpoint_interval, 1, 1U << 20},
      {"wide_checkpoint_interval", ordering.wide_checkpoint_interval, 1, 1U << 20},
      {"link_window", ordering.link_window, 1, limits::kMaxLeavesPerBatch}};
  for (const Bound& bound : bounds) {
    const std::string key = std::string("ordering.") + bound.name;
    if (auto bad = check_range(key, bound.value, bound.low, bound.high)) return bad;
  }
  if (ordering.transfer_rate_bits_per_s != 0 &&
      ordering.transfer_rate_bits_per_s < kMinTransferRate) {
    return Violation{
        "ordering.transfer_rate",
        fmt::format("{} is less than {}", format_rate(ordering.transfer_rate_bits_per_s),
                    format_rate(kMinTransferRate))};
  }
  const Bound sizes[] = {
      {"max_batch_bytes", ordering.max_batch_bytes, 1 << 10, limits::kMaxBatchBytes},
      {"link_queue_bytes", ordering.link_queue_bytes, 1 << 20, 4ULL << 30}};
  for (const Bound& size : sizes) {
    if (size.value >= size.low && size.value <= size.high) continue;
    return Violation{std::string("ordering.") + size.name,
                     fmt::format("{} is not in {} to {}", format_size(size.value),
                                 format_size(size.low), format_size(size.high))};
  }
  return std::nullopt;
}

Check check_addresses(const ClusterConfig& config, bool only_unusable) {
  const auto counts = [only_unusable](const std::string& host) {
    return !only_unusable || !is_usable(host);
  };
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    const SiteConfig& site = config.sites[i];
    const std::string path = fmt::format("site[{}]", i);
    for (ServerIndex s = 0; s < site.members(); ++s) {
      const std::string& host = site.member(s).host;
      const auto reason = why_unreachable(host);
      if (reason && counts(host)) return Violation{key_of_member(site, path, s), *reason};
    }
    const auto reason = why_malformed(site.gateway_host);
    if (reason && counts(site.gateway_host)) return Violation{path + ".gateway_host", *reason};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Violation> find_violation(const ClusterConfig& config) {
  if (auto bad = check_name("name", config.name)) return bad;
  if (auto bad = check_range<std::uint64_t>("epoch", config.epoch, 0, kMaxEpoch)) return bad;
  if (auto bad = check_range<std::uint64_t>("accountability_history", config.accountability.history,
                                            1, kMaxHistory)) {
    return bad;
  }
  const std::uint64_t memory = config.accountability.memory_bytes;
  if (memory < kMinAccountMemory || memory > kMaxAccountMemory) {
    return Violation{"accountability_memory",
                     fmt::format("{} is not in {} to {}", format_size(memory),
                                 format_size(kMinAccountMemory), format_size(kMaxAccountMemory))};
  }
  if (auto bad = check_sites(config)) return bad;
  if (config.cross_site_answers && config.wide != WideProtocol::kPbft) {
    return Violation{"cross_site_answers",
                     "only wide pbft survives a Byzantine site, so other sites could not confirm "
                     "an answer: leave this out"};
  }
  if (auto bad = check_endpoints(config)) return bad;
  if (auto bad = check_topology(config)) return bad;
  if (auto bad = check_crypto(config)) return bad;
  if (auto bad = check_timeouts(config.timeouts)) return bad;
  if (auto bad = check_wide_timeouts(config)) return bad;
  if (auto bad = check_ordering(config.ordering)) return bad;
  if (auto bad = check_wide_view_changes(config)) return bad;
  if (auto bad = check_steward(config)) return bad;
  return check_view_changes(config);
}

std::optional<Violation> find_bad_address(const ClusterConfig& config) {
  return check_addresses(config, /*only_unusable=*/false);
}

std::optional<Violation> find_unusable_address(const ClusterConfig& config) {
  return check_addresses(config, /*only_unusable=*/true);
}

std::optional<Violation> find_oversized_view_change(const ClusterConfig& config) {
  if (config.wide != WideProtocol::kPbft) return std::nullopt;
  constexpr std::size_t kCandidateBytes = 96;
  const std::size_t vote = limits::max_wide_vote_bytes(longest_site_signature(config));
  const std::size_t candidates = std::size_t{2} * config.ordering.wide_checkpoint_interval;
  const std::size_t births = config.sites.size() * 2 * vote;
  const std::size_t most = limits::max_wide_certificate_bytes(config) + births +
                           candidates * (config.quorums().quorum() * vote + kCandidateBytes);
  return most <= limits::kMaxWideViewChangeBytes ? Check() : wide_interval_too_long(config);
}

std::optional<Violation> find_risky_setting(const ClusterConfig& config) {
  if (auto bad = find_bad_address(config)) return bad;
  return find_oversized_view_change(config);
}

}  // namespace steward::config
