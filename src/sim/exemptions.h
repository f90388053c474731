// Everything that the simulator does not draw or does not demand stands here, and the code that
// applies an exemption calls it by its name. Each one cites what justifies it in
// docs/fault-model.md: a fault bound, or an entry of "Known gaps" by its first words. When a gap is
// closed, remove its exemption. Never add one to make a seed pass.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/features.h"
#include "common/ids.h"
#include "common/time.h"
#include "steward/cluster_config.h"

namespace steward::sim::exemptions {

// --- Fault bounds

// Bound f: a server that has lost state, or is in quarantine, is as faulty as a Byzantine one.
// Trusted nodes and executors each have their own bound.
inline bool site_tolerates(const SiteConfig& site, bool are_executors, std::size_t faulty) {
  return faulty <= (are_executors ? site.executor_faults : site.faults);
}

// Bound f: up to f servers that lose their disks recover within their site, and so count among its
// faulty ones. Only a loss of more than f keeps the whole site in quarantine.
inline bool site_survives_loss(const SiteConfig& site, std::size_t lost, std::size_t other_faulty) {
  return lost == 0 || lost > site.faults || lost + other_faulty <= site.faults;
}

// Bound f: a run with Byzantine servers may have f of them in each site. It therefore gets no
// lasting fault, no lost voter, no wrong clock and no lost key share.
inline bool has_room_for_lasting_fault(bool has_byzantine_servers) {
  return !has_byzantine_servers;
}

// Bound f: a server that joins while it is absent is in quarantine, and only epoch recovery lets
// the simulator see when that ends.
inline bool joining_server_may_be_absent(const ClusterConfig& config, bool site_has_faulty_server) {
  return config.epoch_recovery && !site_has_faulty_server;
}

// Bound f: a quorum that has acknowledged a batch may include faulty servers, whose disks lack it.
inline bool need_not_hold_batch(bool is_byzantine, bool has_lost_state) {
  return is_byzantine || has_lost_state;
}

// Bounds f and F: a fault plan names the servers of the first epoch, so no change replaces or adds
// servers in a site that is faulty as a whole, or is going to be.
inline bool may_change_members(bool is_byzantine, bool will_lose_disks) {
  return !is_byzantine && !will_lose_disks;
}

// Bound F: a Byzantine site can make others skip its own messages, by claiming that they were
// acknowledged before.
inline bool link_may_have_gaps(bool sender_is_byzantine) { return sender_is_byzantine; }

// Bound F: a site that loses its disks counts among the F until it votes again, and so does one
// that is Byzantine or in quarantine at that time.
inline bool cluster_tolerates_site_loss(const ClusterConfig& config, std::size_t byzantine_sites,
                                        bool is_another_lost) {
  return byzantine_sites < config.site_faults && !is_another_lost;
}

// Bound F: a site that waits for its readmission is lost. Its clients must still be served within
// the bound of progress, but their waits are compared with those of others only afterwards.
inline bool owes_fairness(bool awaits_readmission) { return !awaits_readmission; }

// Bound F: a site counts among the F until it has caught up, and its clients wait meanwhile. The
// brake leaves a quarter of a link for the state, so they may wait this much longer than others.
inline Duration time_to_fetch(const ClusterConfig& config, std::uint64_t state_bytes) {
  const std::uint64_t bytes_per_ms = config.topology.wide.rate_bits_per_s / 8000 / 4;
  if (config.sites.size() == 1 || bytes_per_ms == 0) return Duration(0);
  return 1ms * static_cast<std::int64_t>(state_bytes / bytes_per_ms);
}

// --- Known gaps of safety

// "Some disk copies go undetected" and "One surviving disk can roll a rebuilt site back". Unless it
// goes into quarantine at once, a site therefore loses all its disks or at most f, its copies are
// from one moment and lack this many batches, and none of its servers is Byzantine.
inline constexpr Sequence kNoticeableBatches = 4;
inline bool loss_is_noticed(const SiteConfig& site, std::size_t byzantine_servers,
                            std::size_t servers_beyond_copy) {
  return byzantine_servers == 0 && servers_beyond_copy >= site.quorums().quorum();
}

// "An undeclared restore can fork history": the operator declares the copy of a server that cannot
// be Byzantine, and that of a site unless recovery is strict.
inline bool must_declare_copy_of_server(const SiteConfig& site) {
  return !site.quorums().byzantine;
}
inline bool must_declare_copy_of_site(const ClusterConfig& config) {
  return !config.strict_recovery;
}

// "Some disk copies go undetected": nobody can expose a server's copy that lacks only votes which
// never arrived. Such votes had no effect, so the checker forgets them too.
inline bool forgets_votes_since_copy(bool was_any_heard) { return !was_any_heard; }

// The same gap: a copy that is exposed late drops the view change that it had begun meanwhile.
inline bool may_drop_view_change(bool is_copy, bool votes) { return is_copy && !votes; }

// "A site that once was the whole cluster": it may execute updates in epoch 0 again, so the checker
// does not believe it. No client may accept their results.
inline bool rebuilt_first_site_may_run_alone(bool key_folders_have_chain) {
  return !key_folders_have_chain;
}

// --- Known gaps of membership

// "A change can leave a server behind": an executor of a removed site cannot retire once its
// trusted nodes have, and the operator gives the chain file to a server that knows no remaining
// member.
inline bool need_not_retire(bool is_executor, bool is_site_removed) {
  return is_executor && is_site_removed;
}
inline bool gets_chain_from_operator(bool knows_a_member) { return !knows_a_member; }

// "An older cluster version keeps its faults": a run draws a mechanism only if its first version
// can bear it. Changes of the configuration and leases wait for the raise instead.
inline bool is_drawn_under(Rules first, Feature needed) { return first.has(needed); }

// --- Known gaps of availability

// "A compromised server can flood the links between sites". Attackers therefore send
// large floods only within their site, and in a cluster of several sites no slow link lasts.
inline bool may_flood(ServerId from, ServerId to) { return from.site == to.site; }
inline bool slow_link_may_last(const ClusterConfig& config) { return config.sites.size() == 1; }

// "Clients pause longer after an outage". Their own pauses do not count as unfairness of the
// servers, but the bound of progress includes them.
inline bool is_own_pause(bool has_asked_during_faults, Duration excess, Duration extra_delay) {
  return has_asked_during_faults || excess <= extra_delay;
}

// "Some sites may never catch up": with less, they get messages more slowly than others make them.
inline std::uint32_t least_link_window(const OrderingConfig& ordering) {
  return 8 * ordering.wide_window;
}

// The same gap: some sites keep no backlog, and fetch the state in rounds.
// `own` is the version of the site's own state, because a site that lags may have missed the raise.
inline bool keeps_backlog(const ClusterConfig& config, SiteId site, Rules own) {
  return config.wide != WideProtocol::kSteward && !config.sites[site].has_executors() &&
         own.has(Feature::kBacklog);
}

// The same gap. The rounds do not end if the others discard their states quickly, or if the updates
// fill the links. Such a site has to catch up only after the load has stopped, and only the bound
// of progress applies to its clients.
inline constexpr std::size_t kLinkFillingBytes = 32 << 10;  // of each update
inline bool may_stay_behind(const ClusterConfig& config, SiteId site, Rules own,
                            std::size_t update_bytes) {
  constexpr Sequence kShortInterval = 16;
  const bool discards_quickly = config.wide != WideProtocol::kSteward &&
                                config.ordering.wide_checkpoint_interval <= kShortInterval;
  return !keeps_backlog(config, site, own) &&
         (discards_quickly || update_bytes >= kLinkFillingBytes);
}

// "A site that starts late needs a readmission". Otherwise the operator readmits only a site
// that has lost its disks, so that a run fails if any other stays in quarantine.
inline bool late_site_needs_readmission(const ClusterConfig& config) {
  return config.epoch_recovery && config.wide == WideProtocol::kSteward;
}

}  // namespace steward::sim::exemptions
