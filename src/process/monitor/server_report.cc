#include "process/monitor/server_report.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "common/features.h"
#include "process/monitor/counters.h"
#include "process/monitor/status_counters.h"
#include "protocol/epochs/peer_labels.h"
#include "server/runtime/waits.h"
#include "wire/catch_up.h"
#include "wire/founding_advice.h"
#include "wire/link_load.h"
#include "wire/site_silence.h"
#include "wire/slow_holder.h"

namespace steward::monitor {
namespace {

using epochs::Epoch;
using metrics::Samples;
using wire::StatusReply;

// So many fit into the floating-point number of a sample, and into its decimal form.
constexpr std::size_t kDigestBytes = 6;

bool is_up(const wire::PeerStatus& peer) { return peer.connected() && peer.hears(); }

// The other members of a site that order updates and that this server hears. One with another
// cluster file does not count, because the two cannot work together.
std::uint32_t voters_heard(const ClusterConfig& config, const StatusReply& status, SiteId site) {
  const auto counts = [&](const wire::PeerStatus& peer) {
    return peer.site() == site && !config.sites[site].is_executor(peer.server()) && is_up(peer) &&
           peer.differs().empty();
  };
  return static_cast<std::uint32_t>(std::ranges::count_if(status.peers(), counts));
}

bool hears_site_quorum(const ClusterConfig& config, const StatusReply& status) {
  std::uint32_t sites = 0;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const std::uint32_t needed = config.sites[site].quorums().one_correct();
    if (site == status.site() || voters_heard(config, status, site) >= needed) ++sites;
  }
  return sites >= config.quorums().quorum();
}

// Every server describes all sites, so the alert rules also know the quorum of a site that is down.
void add_config(const ClusterConfig& config, Samples& samples) {
  for (const SiteConfig& site : config.sites) {
    const auto add = [&](ServerIndex first, const Quorums& quorums, std::uint32_t needed) {
      const metrics::Labels labels = {{"for_site", site.name},
                                      {"for_role", role_name(site, first)}};
      samples.add(counters::kMembers, quorums.peers, labels);
      samples.add(counters::kQuorum, needed, labels);
      samples.add(counters::kWitnesses, quorums.one_correct(), labels);
    };
    add(0, site.quorums(), site.quorums().quorum());
    // Executors do not vote, so a site needs only enough of them for clients to accept an answer.
    if (site.has_executors())
      add(site.first_holder(), site.holders(), site.holders().one_correct());
  }
  samples.add(counters::kSites, config.sites.size());
  samples.add(counters::kSiteQuorum, config.quorums().quorum());
  samples.add(counters::kSiteWitnesses, config.quorums().one_correct());
}

void add_peers(const Epoch& epoch, const StatusReply& status, Samples& samples) {
  for (const wire::PeerStatus& peer : status.peers()) {
    const metrics::Labels labels = peer_labels(epoch.member({peer.site(), peer.server()}));
    samples.add_flag(counters::kPeerUp, is_up(peer), labels);
    samples.add_flag(counters::kPeerRunsTwice, peer.twin(), labels);
    samples.add_flag(counters::kPeerConfigDiffers, !peer.differs().empty(), labels);
    samples.add(counters::kPeerQueued, peer.queue_bytes(), labels);
    samples.add(counters::kPeerSent, peer.bytes_out(), labels);
    samples.add(counters::kPeerReceived, peer.bytes_in(), labels);
  }
}

void add_link(const ClusterConfig& config, const StatusReply& status, SiteId site,
              Samples& samples) {
  const metrics::Labels labels = {{"peer_site", config.sites[site].name}};
  const wire::PeerLoad load = wire::load_towards(status, site);
  samples.add(counters::kLinkRoundTrip, load.round_trip_us(), labels);
  samples.add(counters::kLinkNetworkQueue, load.network_queue_us(), labels);
  samples.add(counters::kLinkOwnQueue, load.own_queue_us(), labels);
  samples.add(counters::kLinkFull, load.full_percent(), labels);
  samples.add(counters::kLinkStated,
              config.topology.between(status.site(), site).rate_bits_per_s / 8, labels);
  const auto sum = [&](std::uint64_t (wire::PeerBodies::*figure)() const) {
    std::uint64_t total = 0;
    for (const wire::PeerStatus& peer : status.peers()) {
      if (peer.site() == site) total += (peer.bodies().*figure)();
    }
    return total;
  };
  samples.add(counters::kBodiesAwaited, sum(&wire::PeerBodies::awaited_bytes), labels);
  samples.add(counters::kBodiesOffered, sum(&wire::PeerBodies::offered_bytes), labels);
  samples.add(counters::kBodiesServed, sum(&wire::PeerBodies::served_bytes), labels);
  samples.add(counters::kOffersDropped, sum(&wire::PeerBodies::dropped_frames), labels);
}

// The labels follow the epoch, whatever numbers the evidence holds.
void add_accusations(const Epoch& epoch, const StatusReply& status, Samples& samples) {
  const ClusterConfig& config = epoch.config;
  for (ServerIndex member = 0; member < config.sites[status.site()].members(); ++member) {
    if (member == status.server()) continue;
    const auto accuses = [member](const wire::Evidence& evidence) {
      return !evidence.has_site() && evidence.server() == member;
    };
    samples.add_flag(counters::kEvidenceAgainstServer,
                     std::ranges::any_of(status.evidence(), accuses),
                     peer_labels(epoch.member({status.site(), member})));
  }
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (site == status.site()) continue;
    const auto accuses = [site](const wire::Evidence& evidence) {
      return evidence.has_site() && evidence.site() == site;
    };
    const metrics::Labels labels = {{"peer_site", config.sites[site].name}};
    samples.add_flag(counters::kEvidenceAgainstSite,
                     std::ranges::any_of(status.evidence(), accuses), labels);
    samples.add_flag(counters::kSiteStateDiffers,
                     std::ranges::count(status.fork().sites(), site) > 0, labels);
  }
}

void add_ordering(const ClusterConfig& config, const StatusReply& status, Samples& samples) {
  const metrics::Labels local = {{"level", "local"}};
  const metrics::Labels wide = {{"level", "wide"}};
  samples.add(counters::kView, status.local_view(), local);
  samples.add(counters::kView, status.wide_view(), wide);
  samples.add_flag(counters::kLeads,
                   !status.local_changing() && status.local_leader() == status.server(), local);
  samples.add_flag(counters::kLeads,
                   !status.wide_changing() && status.leader_site() == status.site(), wide);
  samples.add(counters::kQueuedEvents, status.queued_events());
  samples.add(counters::kStandstill, status.standstill_us());
  samples.add(counters::kShareEpoch, status.share_epoch());
  samples.add_flag(counters::kHearsSiteQuorum, hears_site_quorum(config, status));
}

// Every possible holder has a series from the start, so that its first replacement shows in a rate.
// A link counts for each of its ends, because large sites have too many pairs for that.
void add_replacements(const Epoch& epoch, const StatusReply& status, Samples& samples) {
  const ClusterConfig& config = epoch.config;
  std::map<ServerId, std::uint64_t> leaders;
  std::map<ServerId, std::uint64_t> link_ends;
  std::map<SiteId, std::uint64_t> leader_sites;
  for (const wire::SlowHolder& one : status.pace().replaced()) {
    if (one.role() == wire::ROLE_LEADER) leaders[{status.site(), one.server()}] += one.times();
    if (one.role() == wire::ROLE_LEADER_SITE) leader_sites[one.site()] += one.times();
    if (one.role() != wire::ROLE_LINK) continue;
    link_ends[{status.site(), one.server()}] += one.times();
    link_ends[{one.site(), one.peer()}] += one.times();
  }
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const std::string& name = config.sites[site].name;
    const bool is_own = site == status.site();
    const auto add_servers = [&](const char* role, std::map<ServerId, std::uint64_t>& times) {
      for (ServerId id{site, 0}; id.server < config.sites[site].servers.size(); ++id.server) {
        metrics::Labels labels = peer_labels(epoch.member(id));
        labels.emplace(labels.begin(), "held_role", role);
        samples.add(counters::kPaceReplacements, times[id], std::move(labels));
      }
    };
    if (is_own) add_servers(wire::to_string(wire::ROLE_LEADER), leaders);
    if (config.sites.size() == 1) return;
    add_servers(is_own ? "forwarder" : "peer", link_ends);
    samples.add(counters::kPaceReplacements, leader_sites[site],
                {{"held_role", wire::to_string(wire::ROLE_LEADER_SITE)}, {"peer_site", name}});
  }
}

void add_pace(const Epoch& epoch, const StatusReply& status, Samples& samples) {
  if (!status.has_pace()) return;
  samples.add(counters::kPaceBeat, status.pace().beat_us());
  for (const wire::RoleDebt& debt : status.pace().debts()) {
    const metrics::Labels labels = {{"held_role", wire::to_string(debt.role())},
                                    {"peer_site", epoch.config.sites[debt.site()].name}};
    samples.add(counters::kPaceDebt, debt.debt_us(), labels);
    samples.add(counters::kPaceBudget, debt.budget_us(), labels);
  }
  add_replacements(epoch, status, samples);
}

void add_recovery(const StatusReply& status, Samples& samples) {
  samples.add(counters::kTransferMissing, status.transfer().missing() * wire::kBytesOfShownPage);
  samples.add_flag(counters::kQuarantined, status.has_quarantine());
  samples.add_flag(counters::kNeedsReadmission, status.quarantine().needs_readmission());
  samples.add_flag(counters::kCatchingUp, wire::is_catching_up(status));
  samples.add(counters::kBacklogBatches, wire::batches_in_backlog(status));
  samples.add(counters::kBacklogBytes, status.backlog().bytes());
}

void add_waits(const Epoch& epoch, const StatusReply& status, Samples& samples) {
  const ClusterConfig& config = epoch.config;
  const SiteConfig& own = config.sites[status.site()];
  samples.add_flag(counters::kAwaitsFounding, status.quarantine().awaits_founding());
  samples.add_flag(counters::kLostState,
                   runtime::is_unadmitted(status) || status.site_silence() == wire::SITE_LEARNS);
  samples.add_flag(counters::kOutvoted, status.quarantine().reason() == wire::QUARANTINE_OUTVOTED);
  const bool can_spare_sites =
      runtime::waits_for_sites(status) && runtime::gone_helps_with_sites(config, status);
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (site == status.site()) continue;
    samples.add_flag(counters::kSiteAwaited,
                     can_spare_sites && std::ranges::count(status.wait().sites(), site) > 0,
                     {{"peer_site", config.sites[site].name}});
  }
  const bool can_spare_peers = runtime::gone_helps_with_servers(own, status);
  for (ServerIndex peer = 0; peer < own.servers.size(); ++peer) {
    if (peer == status.server()) continue;
    samples.add_flag(counters::kPeerAwaited,
                     can_spare_peers && std::ranges::count(status.wait().servers(), peer) > 0,
                     peer_labels(epoch.member({status.site(), peer})));
  }
}

void add_store_loss(const wire::StoreLoss& loss, Samples& samples) {
  const bool is_incomplete = loss.times() > 0 && !loss.is_repaired();
  samples.add(counters::kFilesRestored, loss.times() - (is_incomplete ? 1 : 0));
  samples.add_flag(counters::kFilesLost, is_incomplete);
}

void add_clock(const wire::ClockStatus& clock, Samples& samples) {
  samples.add(counters::kClock, clock.own_ms());
  samples.add(counters::kAgreedTime, clock.agreed_ms());
  samples.add(counters::kAgreedTimeLag, clock.lag_ms());
}

std::uint64_t number_of(BytesView digest) {
  std::uint64_t number = 0;
  for (const char byte : digest.substr(0, kDigestBytes)) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  return number;
}

void add_state(const StatusReply& status, Samples& samples) {
  samples.add(counters::kKeys, status.keys());
  samples.add(counters::kStored, status.stored_bytes());
  samples.add(counters::kStoredLimit, status.max_stored_bytes());
  samples.add(counters::kLastSnapshot, status.snapshot_ms());
  samples.add(counters::kPendingActions, status.open_actions());
  if (!status.state_digest().empty()) {
    samples.add(counters::kStateDigest, number_of(status.state_digest()));
  }
  if (!status.checkpoint_digest().empty()) {
    samples.add(counters::kCheckpointSequence, status.checkpoint_sequence());
    samples.add(counters::kCheckpointDigest, number_of(status.checkpoint_digest()));
  }
  if (!status.has_graph()) return;
  samples.add(counters::kGraphUpdates, status.graph().updates());
  samples.add(counters::kGraphTainted, status.graph().corrupt(), {{"taint", "corrupt"}});
  samples.add(counters::kGraphTainted, status.graph().suspect(), {{"taint", "suspect"}});
}

std::string why_unable(const ClusterConfig& config, const StatusReply& status) {
  const SiteConfig& site = config.sites[status.site()];
  if (status.quarantine().awaits_founding()) {
    return status.silent() + ": " + wire::advise_founding();
  }
  if (!status.silent().empty()) return status.silent();
  if (status.transfer().sequence() != 0) return "lags, and fetches the state of other servers";
  if (wire::is_catching_up(status)) return "belongs to a site that catches up";
  const std::uint32_t heard = voters_heard(config, status, status.site());
  if (site.is_executor(status.server())) return heard == 0 ? "hears no trusted node" : "";
  if (heard + 1 < site.quorums().quorum()) return "hears no quorum of its site";
  if (status.site_silence() != wire::SITE_VOTES) {
    return std::string("belongs to a site that ") + wire::to_string(status.site_silence());
  }
  const bool signs = config.sites.size() == 1 || status.own_share_epoch() == status.share_epoch();
  return signs ? "" : "has no current share of its site's key";
}

}  // namespace

const char* role_name(const SiteConfig& site, ServerIndex member) {
  if (site.is_executor(member)) return "executor";
  return site.is_trusted_node(member) ? "trusted" : "server";
}

// A server of a site that is cut off stays ready, because it still answers reads.
std::string why_not_ready(const ClusterConfig& config, const StatusReply& status) {
  std::string why = why_unable(config, status);
  if (!why.empty() || Rules(status.rules()).includes(Rules::newest())) return why;
  return "serves no client until its state has cluster version " + std::to_string(kNewestRules) +
         ", which takes a quorum of sites that run this release";
}

Report server_report(const Epoch& epoch, const StatusReply& status, Samples samples) {
  const ClusterConfig& config = epoch.config;
  const SiteConfig& site = config.sites[status.site()];
  samples.add(counters::kSequence, status.sequence());
  samples.add(counters::kUpdatesExecuted, status.updates_executed());
  samples.add(counters::kSessions, status.sessions());
  samples.add(counters::kClusterVersion, status.rules());
  samples.add_flag(counters::kChangePending, status.change_is_pending());
  samples.add_flag(counters::kChangeLacksApproval, status.change_lacks_approval());
  samples.add(counters::kResident, status.resident_bytes());
  samples.add_flag(counters::kTransferring, status.transfer().sequence() != 0);
  samples.add(counters::kTransferFetched, status.transfer().fetched_bytes());
  samples.add(counters::kTransferGiven, status.transfer().given_bytes());
  add_recovery(status, samples);
  add_store_loss(status.store_loss(), samples);
  if (site.holds_state(status.server())) add_state(status, samples);
  if (status.has_clock()) add_clock(status.clock(), samples);
  if (!site.is_executor(status.server())) {
    add_ordering(config, status, samples);
    add_waits(epoch, status, samples);
    add_accusations(epoch, status, samples);
    add_pace(epoch, status, samples);
    for (SiteId other = 0; other < config.sites.size(); ++other) {
      if (other != status.site()) add_link(config, status, other, samples);
    }
  }
  add_peers(epoch, status, samples);
  add_config(config, samples);
  add_status_counters(status, samples);
  return {std::move(samples), why_not_ready(config, status)};
}

// Every server lists all members, so that no single server or site decides what an alert calls one.
void add_epoch(const Epoch& current, Samples& samples) {
  samples.add(counters::kEpoch, current.number);
  for (const epochs::Member& member : current.members()) {
    samples.add(counters::kMemberInfo, 1, peer_labels(member));
  }
}

void add_disk_space(const std::string& folder, Samples& samples) {
  std::error_code failed;
  const std::filesystem::space_info space = std::filesystem::space(folder, failed);
  if (failed) return;
  samples.add(counters::kDiskSize, space.capacity);
  samples.add(counters::kDiskAvailable, space.available);
}

}  // namespace steward::monitor
