// Everything that the simulator does not draw or does not demand stands here, and the code that
// applies an exemption calls it by its name. Each one cites what justifies it in
// docs/fault-model.md: a fault bound, or an entry of "Known gaps" by its first words. When a gap is
// closed, remove its exemption. Never add one to make a seed pass. The last section lists what only
// the simulator's own limits leave untested. "Old logs" marks what concerns only runs that serve
// clients at an older cluster version, which no real server does. Bounds that are missed outside
// the supported range need no exemption (supported_range.h).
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

// Bound f: a run with Byzantine servers may have f of them in each site. It therefore gets no
// lasting fault, no lost voter, no wrong clock and no lost key share.
inline bool has_room_for_lasting_fault(bool has_byzantine_servers) {
  return !has_byzantine_servers;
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
// that is Byzantine, in quarantine, or checking its memory at that time.
inline bool cluster_tolerates_site_loss(const ClusterConfig& config, std::size_t byzantine_sites,
                                        bool is_another_lost) {
  return byzantine_sites < config.site_faults && !is_another_lost;
}

// Bounds f and F: if one server loses its key share while another still recovers, their site cannot
// sign and counts among the F. The Steward protocol needs a majority of sites to recover the share,
// so this loss waits for the other server unless the cluster has a site to spare.
inline bool share_loss_waits_for_site(const ClusterConfig& config, bool is_any_lost) {
  return config.wide == WideProtocol::kSteward && (is_any_lost || config.site_faults == 0);
}

// Bound F: what a site takes from its links and acknowledges is not checked between the loss of its
// memory and its next vote.
inline bool links_are_checked(bool has_voted_since_any_loss) { return has_voted_since_any_loss; }

// Bound F: a site that waits for its readmission is lost. Its clients must still be served within
// the bound of progress, but their waits are compared with those of others only afterwards.
inline bool owes_fairness(bool awaits_readmission) { return !awaits_readmission; }

// Bounds f and F: a change of the configuration needs a quorum of two configurations, one after the
// other. Clients that may have to wait for one get the bound of progress for each.
inline bool may_wait_for_change(bool draws_changes, bool may_need_readmission) {
  return draws_changes || may_need_readmission;
}

// Bound F: a site counts among the F until it has caught up, and its clients wait meanwhile. So do
// all others if a quorum needs that site. The brake leaves a quarter of a link for the state, so
// any client may wait this much longer than the rest.
inline Duration time_to_fetch(const ClusterConfig& config, std::uint64_t state_bytes) {
  const std::uint64_t bytes_per_ms = config.topology.wide.rate_bits_per_s / 8000 / 4;
  if (config.sites.size() == 1 || bytes_per_ms == 0) return Duration(0);
  return 1ms * static_cast<std::int64_t>(state_bytes / bytes_per_ms);
}

// --- What no protocol can notice (docs/protocols/state-loss.md#limits)

// An undeclared copy is confirmed if k peers do not know better. Such peers have gone back with it,
// are Byzantine, or have recorded none of the votes that it lacks. One such copy counts among the f
// of a PBFT site. The operator declares any other, unless the other sites expose its whole site.
inline bool copy_is_exposed(const Quorums& site, std::size_t confirming_peers) {
  return confirming_peers < site.knowers();
}
inline bool must_declare_copy_of_server(const SiteConfig& site, bool is_exposed) {
  return !site.quorums().byzantine && !is_exposed;
}

// The same holds among sites. A site asks the others only if too few of its servers can assure the
// rest that it has kept running, and a Byzantine server could also divide its copies.
inline bool site_is_exposed(const ClusterConfig& config, std::size_t confirming_sites) {
  return config.site_faults > 0 && confirming_sites < config.quorums().knowers();
}
inline bool site_asks_others(const SiteConfig& site, std::size_t byzantine_servers,
                             std::size_t running_servers) {
  return byzantine_servers == 0 && running_servers < site.quorums().one_correct();
}

// The other sites know better once a quorum of a site has executed so many batches since its copy.
inline constexpr Sequence kNoticeableBatches = 4;
inline bool loss_is_noticed(const SiteConfig& site, std::size_t byzantine_servers,
                            std::size_t servers_beyond_copy) {
  return site_asks_others(site, byzantine_servers, 0) &&
         servers_beyond_copy >= site.quorums().quorum();
}

// A quorum that has gone back together orders its site's start event before any other site can
// contradict it. That forks the site's own order for the rest of the epoch, but no update's.
inline bool own_order_is_checked(bool has_site_gone_back) { return !has_site_gone_back; }

// Nobody can expose a server's copy that lacks only votes which never arrived. Such votes had no
// effect, so the checker forgets them too.
inline bool forgets_votes_since_copy(bool was_any_heard) { return !was_any_heard; }

// A copy that is exposed late drops the view change that it had begun meanwhile.
inline bool may_drop_view_change(bool is_copy, bool votes) { return is_copy && !votes; }

// A cluster that has lost every disk looks new, and only the operator's record of the first
// founding prevents a second one.
inline bool second_founding_may_list(std::size_t wiped_stores, std::size_t voters) {
  return wiped_stores < voters;
}

// --- Known gaps of membership

// "A change can leave a server behind": an executor of a removed site cannot retire once its
// trusted nodes have, and the operator gives the chain file to a server that knows no remaining
// member.
inline bool need_not_retire(bool is_executor, bool is_site_removed) {
  return is_executor && is_site_removed;
}
inline bool gets_chain_from_operator(bool knows_a_member) { return !knows_a_member; }

// A link admits no joining server whose ticket it lacks, and no server at all that has missed a
// link from before tickets. Otherwise the operator readmits only a site that has lost its disks, so
// that a run fails if any other stays in quarantine.
inline bool unlisted_store_needs_admission(bool joins, bool is_old_link) {
  return joins || is_old_link;
}

// "A change fails on a very slow cluster". The operator waits no longer for a site than the command
// does, but then repeats the step.
inline constexpr Duration kLongestPatienceWithSite = 20s;

// Old logs: a run draws a mechanism only if its first version can bear it, so such a mechanism is
// untested after a raise too. Changes of the configuration and leases wait for the raise instead.
inline bool is_drawn_under(Rules first, Feature needed) { return first.has(needed); }

// --- Known gaps of availability

// "A compromised server can flood the links between sites". Attackers therefore send
// large floods only within their site, and in a cluster of several sites no slow link lasts.
inline bool may_flood(ServerId from, ServerId to) { return from.site == to.site; }
inline bool slow_link_may_last(const ClusterConfig& config) { return config.sites.size() == 1; }

// The same gap: a server that passes on a signed detour, or a part of a state, may not alter it and
// does not read it. A faulty sender's padding thus crosses a second link, but gets no further.
inline bool may_carry_padding(bool is_detoured, bool is_relayed_state) {
  return is_detoured || is_relayed_state;
}

// "A faulty leader or forwarder can buy more time" under heavy load, so the check of pace stays
// below saturation. A batch holds its place in the window for up to four crossings, and the check's
// updates may use half of the window.
inline Duration pause_below_saturation(Duration crossing, std::uint32_t updates_in_window) {
  return 8 * crossing / updates_in_window;
}

// "A site can stay behind under load" if it orders more slowly than a quorum of the others. The
// check of pace therefore ends the updates of each site that has met the bound.
inline bool pace_updates_end(Duration best_mean, Duration bound) { return best_mean <= bound; }

// Old logs: below version 9, back-offs outlive their causes, and a server that has left its view
// alone stays there after a raise.
inline bool owes_quick_failover(Rules rules) { return rules.has(Feature::kEndingBackOffs); }

// "Outside the range": with a smaller window, a site gets messages more slowly than others make
// them.
inline std::uint32_t least_link_window(const OrderingConfig& ordering) {
  return 8 * ordering.wide_window;
}

// Old logs: a site whose `own` state is older keeps no backlog, and it may have missed the raise.
// Its rounds of fetching do not end if the others discard their states quickly, or if the updates
// fill the links. Such a site has to catch up only after the load has stopped, and only the bound
// of progress applies to its clients.
inline constexpr std::size_t kLinkFillingBytes = 32 << 10;  // of each update
inline bool may_stay_behind(const ClusterConfig& config, Rules own, std::size_t update_bytes) {
  constexpr Sequence kShortInterval = 16;
  const bool discards_quickly = config.ordering.wide_checkpoint_interval <= kShortInterval;
  return config.wide != WideProtocol::kSteward && !own.has(Feature::kBacklog) &&
         (discards_quickly || update_bytes >= kLinkFillingBytes);
}

// --- Limits of the simulator. The product has to bear these cases, but seeds do not test them.

// A site that has lost its disks may still count among the F, so no other site stays cut off in the
// second phase. Single servers could stay faulty, but are healed too. The third phase needs that
// site for a quorum (faults/lost_site.h).
inline bool faults_may_last(bool has_lost_site) { return !has_lost_site; }

// The acknowledgements of a site's former life have the same batch numbers as its new ones, so the
// checker cannot compare them for the rest of the epoch.
inline bool acknowledgements_are_compared(bool has_lost_memory) { return !has_lost_memory; }

// A server that joins while it is absent counts among the f, and only its quarantine lets the
// simulator see when that ends.
inline bool joining_server_may_be_absent(bool site_has_faulty_server) {
  return !site_has_faulty_server;
}

// A lost voter, a slow holder, a server that misses an installation, and the victims of a second
// failure or a lasting broken link are named in the first configuration.
inline bool knows_roles(bool draws_changes) { return !draws_changes; }

// A follower of the message log may stall for 25 s, and an abandoned one lapses after about 20 s.
// Servers report their clocks until then, so such a run has longer to come to rest. That is slow to
// simulate in a large cluster, whose followers therefore wake up and leave when the load ends.
// Followers and rules begin only after a restore, because their writers would end it.
inline constexpr Duration kTimeForFollowersToRest = 50s;
inline bool waits_for_lapses(const ClusterConfig& config) {
  std::size_t members = 0;
  for (const SiteConfig& site : config.sites) members += site.members();
  return members <= 5;
}

// Known gap "A blocking pop can lose its element": the servers may evict a result before the
// gateway learns it, and a gateway that stops may run out of patience. Either leaves the outcome of
// a pop or a return unknown, which excuses only the element of that request.
inline bool may_lose_its_element(bool is_outcome_unknown) { return is_outcome_unknown; }

// A site that has lost its chain depends on an offer, for which the real limits of admission always
// have room. With that room, a drawn limit on the total hardly binds.
inline bool admission_has_room_for_offer(bool key_folders_have_chain) {
  return !key_folders_have_chain;
}

// The network can only replace all links at once, so it could not restore links that differ.
inline bool links_may_differ_from_file(const ClusterConfig& config) {
  return config.topology.overrides.empty();
}

// A readmission waits for a restore, which the simulated operator cannot move to another site.
inline bool may_lose_disks(bool restores_snapshot) { return !restores_snapshot; }

// A run would take minutes if a peer lagged by more batches before a checkpoint vote is lost, or if
// a large state met a long outage. The first site never returns to a large state, because its
// failover would take most of the outage.
inline constexpr Sequence kLongestLagOfVoter = 100;
inline bool has_room_for_long_outage(bool has_large_state) { return !has_large_state; }
inline constexpr SiteId kFirstSiteToReturn = 1;

}  // namespace steward::sim::exemptions
