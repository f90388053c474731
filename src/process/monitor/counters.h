// The metrics of a process as a whole, and those that come from the fields of a server's status
// or from its cluster file. They are not among the counters of a status, and so have no key there.
#pragma once

#include "common/metrics.h"

namespace steward::monitor::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Gauge kInfo{{
    "info", kBoolean, "",
    "Always 1. The labels say what this process is."}};
inline constexpr metrics::Gauge kHealthy{{
    "healthy", kBoolean, "",
    "Whether /health succeeds."}};
inline constexpr metrics::Gauge kReady{{
    "ready", kBoolean, "",
    "Whether /ready succeeds."}};
inline constexpr metrics::Gauge kStuckStep{{
    "stuck", kMicroseconds, "",
    "For how long a server has been stuck in a step, a disk write or other work. Otherwise 0."}};
inline constexpr metrics::Gauge kStartTime{{
    "start_time", kSeconds, "",
    "When this process started, in Unix time."}};
inline constexpr metrics::Counter kCpu{{
    "cpu", kMicroseconds, "",
    "The processor time that this process has used."}};
inline constexpr metrics::Gauge kResident{{
    "resident_memory", kBytes, "",
    "The resident memory of this process."}};
inline constexpr metrics::Gauge kDiskSize{{
    "disk_size", kBytes, "",
    "The size of the file system that holds the data directory."}};
inline constexpr metrics::Gauge kDiskAvailable{{
    "disk_available", kBytes, "",
    "The space that this process can still use on the file system of the data directory."}};
inline constexpr metrics::Counter kFilesRestored{{
    "state_files_restored", kEvents, "",
    "Files of the data directory were deleted or replaced while in use, and were written again."}};
inline constexpr metrics::Gauge kFilesLost{{
    "state_files_lost", kBoolean, "",
    "Whether the data directory lacks files that this server has not written again."}};
inline constexpr metrics::Gauge kSequence{{
    "sequence", kObjects, "",
    "The sequence number of the last batch that was executed."}};
inline constexpr metrics::Gauge kUpdatesExecuted{{
    "executed_updates", kUpdates, "",
    "The updates that the state includes, since the cluster was created."}};
inline constexpr metrics::Gauge kStateDigest{{
    "state_digest", kObjects, "",
    "The first 48 bits of the state's digest. It is absent while the state keeps changing."}};
inline constexpr metrics::Gauge kCheckpointSequence{{
    "checkpoint_sequence", kObjects, "",
    "The sequence number of the last checkpoint that all sites take, counted within the epoch."}};
inline constexpr metrics::Gauge kCheckpointDigest{{
    "checkpoint_digest", kObjects, "",
    "The first 48 bits of that checkpoint's digest. Both are absent until a run has taken one."}};
inline constexpr metrics::Gauge kSessions{{
    "sessions", kObjects, "",
    "The open sessions of clients."}};
inline constexpr metrics::Gauge kKeys{{
    "keys", kObjects, "",
    "The keys that the service holds."}};
inline constexpr metrics::Gauge kStored{{
    "stored", kBytes, "",
    "The data that clients have stored."}};
inline constexpr metrics::Gauge kStoredLimit{{
    "stored_limit", kBytes, "",
    "The most that clients may store (maxmemory), or 0 if there is no limit."}};
inline constexpr metrics::Gauge kLastSnapshot{{
    "last_snapshot", kMilliseconds, "",
    "When the last complete snapshot began, in Unix time by its taker's clock, or 0 if none has."}};
inline constexpr metrics::Gauge kPendingActions{{
    "pending_actions", kObjects, "",
    "The actions that wait for the approval of further operators."}};
inline constexpr metrics::Gauge kClock{{
    "clock", kMilliseconds, "",
    "This server's time of day when it last updated its metrics, in Unix time."}};
inline constexpr metrics::Gauge kAgreedTime{{
    "agreed_time", kMilliseconds, "",
    "The time by which keys expire, in Unix time. It advances every second once clients write."}};
inline constexpr metrics::Gauge kAgreedTimeLag{{
    "agreed_time_lag", kMilliseconds, "",
    "For how long a deadline has passed by this server's clock, but not by agreed time."}};
inline constexpr metrics::Gauge kClusterVersion{{
    "cluster_version", kObjects, "",
    "The cluster version that the state follows."}};
inline constexpr metrics::Gauge kEpoch{{
    "epoch", kObjects, "",
    "The epoch of the configuration that this process follows. Each change adds one."}};
inline constexpr metrics::Gauge kChangePending{{
    "change_pending", kBoolean, "",
    "Whether a change of the configuration has been proposed, and is not yet in force."}};
inline constexpr metrics::Gauge kChangeLacksApproval{{
    "change_lacks_approval", kBoolean, "",
    "Whether a change is pending, and every pending change needs further operators."}};
inline constexpr metrics::Gauge kMemberInfo{{
    "member_info", kBoolean, "",
    "Always 1. The labels describe one member of the current epoch."}};
inline constexpr metrics::Gauge kQueuedEvents{{
    "queued_events", kEvents, "",
    "The updates and other events that wait to be ordered."}};
inline constexpr metrics::Gauge kStandstill{{
    "standstill", kMicroseconds, "",
    "For how long updates have waited while none was executed. It is 0 in an idle cluster."}};
inline constexpr metrics::Gauge kView{{
    "view", kObjects, "",
    "The view of the protocol within the site (local), or of that between sites (wide)."}};
inline constexpr metrics::Gauge kLeads{{
    "leads", kBoolean, "",
    "Whether this server leads its site (local), or its site leads the others (wide)."}};
inline constexpr metrics::Gauge kShareEpoch{{
    "key_share_epoch", kObjects, "",
    "The epoch of the site's key shares."}};
inline constexpr metrics::Gauge kTransferring{{
    "transfer_running", kBoolean, "",
    "Whether this server is fetching a snapshot."}};
inline constexpr metrics::Counter kTransferFetched{{
    "transfer_fetched", kBytes, "",
    "The contents of snapshots that this server has fetched."}};
inline constexpr metrics::Counter kTransferGiven{{
    "transfer_given", kBytes, "",
    "The parts of snapshots that this server has sent to others."}};
inline constexpr metrics::Gauge kTransferMissing{{
    "transfer_missing", kBytes, "",
    "About how much of the snapshot that this server is fetching is known to be missing."}};
inline constexpr metrics::Gauge kQuarantined{{
    "quarantined", kBoolean, "",
    "Whether this server is in quarantine, because its store may have lost promises."}};
inline constexpr metrics::Gauge kNeedsReadmission{{
    "needs_readmission", kBoolean, "",
    "Whether this server is in a quarantine that its site cannot end."}};
inline constexpr metrics::Gauge kAwaitsFounding{{
    "awaits_founding", kBoolean, "",
    "Whether this server's store is unused, and no other server has said that its own is not."}};
inline constexpr metrics::Gauge kLostState{{
    "lost_state", kBoolean, "",
    "Whether this server is in quarantine, recovers, or belongs to a contradicted site."}};
inline constexpr metrics::Gauge kOutvoted{{
    "outvoted", kBoolean, "",
    "Whether this server keeps its state from peers that vote on older copies of their disks."}};
inline constexpr metrics::Gauge kSiteAwaited{{
    "site_awaited", kBoolean, "",
    "Whether this server waits for the other site, and `steward gone` could replace that site."}};
inline constexpr metrics::Gauge kPeerAwaited{{
    "peer_awaited", kBoolean, "",
    "Whether this server waits for the peer, and `steward gone` could replace that peer."}};
inline constexpr metrics::Gauge kCatchingUp{{
    "catching_up", kBoolean, "",
    "Whether this server's site fetches the state of other sites, or executes its backlog."}};
inline constexpr metrics::Gauge kBacklogBatches{{
    "backlog_batches", kObjects, "",
    "The batches that the site has kept while it catches up, and has yet to execute."}};
inline constexpr metrics::Gauge kBacklogBytes{{
    "backlog", kBytes, "",
    "The size of the site's backlog."}};
inline constexpr metrics::Gauge kEvidenceAgainstServer{{
    "evidence_against_server", kBoolean, "",
    "Whether this server holds evidence that another one of its site is faulty."}};
inline constexpr metrics::Gauge kEvidenceAgainstSite{{
    "evidence_against_site", kBoolean, "",
    "Whether this server holds evidence that another site is faulty."}};
inline constexpr metrics::Gauge kSiteStateDiffers{{
    "site_state_differs", kBoolean, "",
    "Whether another site holds a different state at the same checkpoint."}};
inline constexpr metrics::Counter kPaceReplacements{{
    "pace_replacements", kEvents, "",
    "How often the peer, or the leader site, was replaced for being slow in this epoch. "
    "A link counts for its forwarder and for its peer."}};
inline constexpr metrics::Gauge kPaceDebt{{
    "pace_debt", kMicroseconds, "",
    "The lateness that this server holds against the present holder of the role."}};
inline constexpr metrics::Gauge kPaceBudget{{
    "pace_budget", kMicroseconds, "",
    "The debt at which this server asks for another holder of the role."}};
inline constexpr metrics::Gauge kPaceBeat{{
    "pace_beat", kMicroseconds, "",
    "The length of a beat, in which allowances are counted. It grows on slow or busy machines."}};
inline constexpr metrics::Gauge kHearsSiteQuorum{{
    "hears_site_quorum", kBoolean, "",
    "Whether the sites that this server hears, with its own, are a quorum."}};
inline constexpr metrics::Gauge kLinkRoundTrip{{
    "link_round_trip", kMicroseconds, "",
    "The round trip to the other site without queues, including emulated delay."}};
inline constexpr metrics::Gauge kLinkNetworkQueue{{
    "link_network_queue", kMicroseconds, "",
    "The delay that queues in the network add to the round trip to the other site."}};
inline constexpr metrics::Gauge kLinkOwnQueue{{
    "link_own_queue", kMicroseconds, "",
    "How long a frame waits in this server for the link to the other site."}};
inline constexpr metrics::Gauge kLinkFull{{
    "link_full", kPercent, "",
    "The share of the last ten seconds in which this server's frames queued for the link."}};
inline constexpr metrics::Gauge kLinkStated{{
    "link_stated_each_second", kBytes, "",
    "What the link carries in a second according to the configuration, or 0 if it does not say."}};
inline constexpr metrics::Gauge kBodiesAwaited{{
    "link_bodies_awaited", kBytes, "",
    "The frames from the other site that wait for their bodies."}};
inline constexpr metrics::Counter kBodiesOffered{{
    "link_bodies_offered", kBytes, "",
    "The bodies that were replaced with digests for the other site."}};
inline constexpr metrics::Counter kBodiesServed{{
    "link_bodies_served", kBytes, "",
    "The offered bodies that the other site has asked for."}};
inline constexpr metrics::Counter kOffersDropped{{
    "link_offers_dropped", kMessages, "",
    "A frame of the exchange of bodies was malformed, beyond a limit, or never completed."}};
inline constexpr metrics::Gauge kPeerUp{{
    "peer_up", kBoolean, "",
    "Whether this server is connected to the peer and hears it."}};
inline constexpr metrics::Gauge kPeerRunsTwice{{
    "peer_runs_twice", kBoolean, "",
    "Whether two processes are connected with the peer's key."}};
inline constexpr metrics::Gauge kPeerConfigDiffers{{
    "peer_config_differs", kBoolean, "",
    "Whether the peer's cluster file differs in a setting that must be equal."}};
inline constexpr metrics::Gauge kPeerQueued{{
    "peer_queued", kBytes, "",
    "The frames that wait to be sent to the peer."}};
inline constexpr metrics::Counter kPeerSent{{
    "peer_sent", kBytes, "",
    "The data that was sent to the peer."}};
inline constexpr metrics::Counter kPeerReceived{{
    "peer_received", kBytes, "",
    "The data that was received from the peer."}};
inline constexpr metrics::Gauge kGraphUpdates{{
    "graph_updates", kUpdates, "",
    "The updates in the Accountability Graph."}};
inline constexpr metrics::Gauge kGraphTainted{{
    "graph_tainted_updates", kUpdates, "",
    "The updates that the Accountability Graph labels as corrupt or as suspect."}};
inline constexpr metrics::Gauge kMembers{{
    "config_members", kObjects, "",
    "How many members of this role the site has."}};
inline constexpr metrics::Gauge kQuorum{{
    "config_quorum", kObjects, "",
    "How many members of this role the site needs in order to work."}};
inline constexpr metrics::Gauge kWitnesses{{
    "config_witnesses", kObjects, "",
    "How many members of this role are sure to include a correct one."}};
inline constexpr metrics::Gauge kSites{{
    "config_sites", kObjects, "",
    "How many sites the cluster has."}};
inline constexpr metrics::Gauge kSiteQuorum{{
    "config_site_quorum", kObjects, "",
    "How many sites the cluster needs in order to work."}};
inline constexpr metrics::Gauge kSiteWitnesses{{
    "config_site_witnesses", kObjects, "",
    "How many sites are sure to include a correct one."}};
// clang-format on

}  // namespace steward::monitor::counters
