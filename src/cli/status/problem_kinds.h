// Every kind of problem that `steward status` reports. tools/reference writes
// docs/reference/status.md#problem-codes from these rows.
#pragma once

#include <array>
#include <string_view>

namespace steward::cli {

struct ProblemKind {
  std::string_view code;      // Programs rely on it, so a released code never changes.
  std::string_view sentence;  // Each pair of braces takes one value.
  std::string_view excerpt;   // The manual quotes this part of the sentence.
  std::string_view remedy;    // This is Markdown, with links relative to docs/operations.md.
};

inline constexpr auto kProblemKinds = std::to_array<ProblemKind>({
    // Servers and links are down.
    {.code = "no_server_answers",
     .sentence = "no server answers: start the servers, or check the network from here and the "
                 "addresses in the cluster file",
     .excerpt = "no server answers",
     .remedy = "Start the servers, or check the network from here."},
    {.code = "servers_absent",
     .sentence = "site {}: {} of {} servers answer{}",
     .excerpt = "site {}: {} of {} servers answer",
     .remedy = "[Start the others](recovery.md#a-server-has-crashed), and read their logs. If the "
               "line blames `the way from here`, check the network."},
    {.code = "sites_disconnected",
     .sentence = "{} not heard each other for {}",
     .excerpt = "not heard each other",
     .remedy = "Check the network, the firewalls and the servers' addresses. See [a site that is "
               "cut off](recovery.md#a-site-is-cut-off)."},
    {.code = "server_disconnected",
     .sentence = "server {} and {} have not heard each other for {}",
     .excerpt = "server {} and {} have not heard each other",
     .remedy = "Check the network, the firewalls and the servers' addresses."},
    {.code = "server_does_not_hear",
     .sentence = "server {} has not heard {} for {}",
     .excerpt = "server {} has not heard",
     .remedy = "Check the network, the firewalls and the servers' addresses."},
    {.code = "server_not_heard",
     .sentence = "server {} has not been heard by {} for {}",
     .excerpt = "has not been heard by",
     .remedy = "Check the network, the firewalls and the servers' addresses."},
    {.code = "clients_refused",
     .sentence = "{}{} {} no room for further connections of {} ({} are open): {}",
     .excerpt = "no room for further connections",
     .remedy =
         "Follow the advice in the line, and see [many gateways](keys.md#run-many-gateways)."},

    // Updates are not ordered or not answered.
    {.code = "site_cannot_order",
     .sentence = "site {} cannot order updates: too few {}{}{}",
     .excerpt = "cannot order updates",
     .remedy = "Bring back a quorum of the site's servers."},
    {.code = "site_cannot_execute",
     .sentence = "site {} cannot execute updates: fewer than {} of its executors have the state "
                 "and hear a trusted node",
     .excerpt = "cannot execute updates",
     .remedy = "Bring back f+1 of the site's executors."},
    {.code = "leader_gone",
     .sentence = "site {}: its leader is gone, another takes over",
     .excerpt = "its leader is gone",
     .remedy = "Wait."},
    {.code = "leader_site_gone",
     .sentence = "site {} leads, and another takes over",
     .excerpt = "site {} leads, and another takes over",
     .remedy = "Wait."},
    {.code = "updates_stalled",
     .sentence = "updates wait, and none has been executed for {}, say {}",
     .excerpt = "none has been executed",
     .remedy = "Read the servers' logs."},
    {.code = "clients_unanswered",
     .sentence = "site {}: its clients have had no answer to a write for {}",
     .excerpt = "no answer to a write",
     .remedy = "If no other line gives the cause, check for overloaded machines."},
    {.code = "restore_under_way",
     .sentence = "a restore is under way, and clients wait for it: if `steward restore` has "
                 "stopped, run it again, or with --cancel",
     .excerpt = "a restore is under way",
     .remedy =
         "Let [the restore](recovery.md#restore-a-snapshot) finish, run it again or cancel it."},
    {.code = "store_full",
     .sentence = "maxmemory is full: writes that add more than {} bytes are refused. Delete keys, "
                 "or raise it with `steward maxmemory`",
     .excerpt = "maxmemory is full",
     .remedy = "Delete keys, or [raise the limit](#limit-how-much-clients-store)."},
    {.code = "stuck_in_step",
     .sentence =
         "{}{} {} been stuck in one step for {}, in a slow update, a long replay of the log or a "
         "hanging disk, so {} figures are old. If that goes on, check the disks. A restart repeats "
         "a slow update: to get the data back, see docs/recovery.md#servers-are-stuck-in-one-step",
     .excerpt = "stuck in one step",
     .remedy = "Stop no other server of the site, and see [stuck servers](#stuck-servers)."},
    {.code = "stuck_in_task",
     .sentence = "server {} has been stuck in {} for {}, and counts as lost: check its disks and "
                 "load before you stop another server; see docs/operations.md#stuck-servers",
     .excerpt = "has been stuck in {} for {}, and counts as lost",
     .remedy = "Stop no other server of the site, and see [stuck servers](#stuck-servers)."},
    {.code = "votes_missing",
     .sentence = "server {} answers, but its {} have not arrived for {}, so it counts as lost: {} "
                 "before you stop another server; see docs/operations.md#which-servers-count",
     .excerpt = "have not arrived",
     .remedy = "Stop no other server of the site, and check the disk, load and log of the server, "
               "which [does not count](#which-servers-count)."},

    // Servers and sites catch up.
    {.code = "site_behind",
     .sentence = "site {}: updates wait there until it has caught up with the others",
     .excerpt = "until it has caught up",
     .remedy = "Wait."},
    {.code = "site_catching_up",
     .sentence = "site {} catches up, and does not vote until it has: {}",
     .excerpt = "catches up",
     .remedy = "Wait."},
    {.code = "site_fetch_stalled",
     .sentence = "{}; the fetch has not advanced for {}: check its links to the other sites, and "
                 "read its servers' logs",
     .excerpt = "the fetch has not advanced",
     .remedy = "Check the site's links, and read its servers' logs."},
    {.code = "site_backlog_stalled",
     .sentence = "{}; the backlog has not shrunk for {}: reduce the load, or check the site's "
                 "disks and processors",
     .excerpt = "the backlog has not shrunk",
     .remedy = "Reduce the load, or check the site's disks and processors."},
    {.code = "server_fetch_stalled",
     .sentence = "server {} fetches the state, and has made no progress for {}",
     .excerpt = "has made no progress",
     .remedy = "Read the servers' logs."},

    // State is damaged, or may have been lost.
    {.code = "records_damaged",
     .sentence = "server {} has damaged records in {} range{}, {}",
     .excerpt = "has damaged records",
     .remedy = "See [damaged records](recovery.md#a-servers-records-are-damaged)."},
    {.code = "files_lost",
     .sentence = "server {} has lost files of its store, such as {}, {} ago, and has not written "
                 "them again: do not stop or kill it, and read its log",
     .excerpt = "has not written them again",
     .remedy = "Keep the server running, and see [deleted "
               "files](recovery.md#files-of-a-running-server-are-deleted)."},
    {.code = "files_restored",
     .sentence = "server {} has lost files of its store, such as {}, {} ago, and has written them "
                 "again: find what deletes or replaces files in its data directory",
     .excerpt = "has written them again",
     .remedy = "Stop [what deletes them](recovery.md#files-of-a-running-server-are-deleted)."},
    {.code = "server_not_voting",
     .sentence = "server {} does not vote: it {}",
     .excerpt = "server {} does not vote",
     .remedy = "Start what is down, and wait while the [server "
               "recovers](recovery.md#a-server-has-lost-its-disk). If `it takes no updates`, see "
               "[lost logs](recovery.md#the-trusted-nodes-have-lost-their-log)."},
    {.code = "site_not_voting",
     .sentence = "site {} does not vote: it {}",
     .excerpt = "site {} does not vote",
     .remedy = "If it lasts, another line says [whom the site waits "
               "for](recovery.md#servers-wait-for-a-site-or-a-server), or how to readmit it."},
    {.code = "awaits_founding",
     .sentence = "the cluster waits for its founding: {}",
     .excerpt = "waits for its founding",
     .remedy = "[Found a new cluster](installing.md#found-the-cluster). If this cluster has ever "
               "run, [find its disks instead](recovery.md#the-cluster-has-stopped)."},
    {.code = "site_awaited",
     .sentence = "site {} waits for site {}: {}",
     .excerpt = "waits for site",
     .remedy =
         "Start the peer, or [declare it gone](recovery.md#servers-wait-for-a-site-or-a-server)."},
    {.code = "server_awaited",
     .sentence = "server {} is awaited by {}: {}",
     .excerpt = "is awaited by",
     .remedy =
         "Start the peer, or [declare it gone](recovery.md#servers-wait-for-a-site-or-a-server)."},
    {.code = "site_lost_state",
     .sentence = "site {} cannot regain its vote by itself, because {} may have lost state: {}",
     .excerpt = "cannot regain its vote",
     .remedy = "Run the command in the line, which [readmits the "
               "site](recovery.md#a-whole-site-has-lost-its-disks)."},
    {.code = "recovery_blocked",
     .sentence = "site {}: {} cannot recover without {}; start what is down, and if that is lost "
                 "for good, {}",
     .excerpt = "cannot recover without",
     .remedy = "Start the servers that [the recovery](recovery.md#a-server-has-lost-its-disk) "
               "needs, or follow the line."},
    {.code = "recovery_overdue",
     .sentence = "site {}: the recovery of {} is overdue; start what is down, and if that does not "
                 "help, {}",
     .excerpt = "is overdue",
     .remedy = "Run the command in the line, which [readmits the "
               "site](recovery.md#a-whole-site-has-lost-its-disks)."},
    {.code = "server_outvoted",
     .sentence = "server {} says that its peers vote on older copies of their disks, so it may "
                 "hold the only copy of acknowledged writes: before any change, stop it and rescue "
                 "its data with `steward backup --data DIR`; see "
                 "docs/recovery.md#a-server-is-outvoted",
     .excerpt = "may hold the only copy",
     .remedy = "Do not erase it, and [rescue its data](recovery.md#a-server-is-outvoted)."},
    {.code = "cluster_stopped",
     .sentence = "the cluster has stopped, because no quorum is left without the state of {}. "
                 "Erase nothing, and find the original disks. If they are lost, {}, and restore "
                 "that into a cluster with new keys: see docs/recovery.md#the-cluster-has-stopped",
     .excerpt = "the cluster has stopped",
     .remedy = "[Find the disks, or rescue the data](recovery.md#the-cluster-has-stopped)."},

    // The configuration needs attention.
    {.code = "epoch_behind",
     .sentence =
         "{} {} still in epoch {} instead of {}: if that lasts, check the network and the logs",
     .excerpt = "still in epoch",
     .remedy = "If it lasts, check the server's network and log."},
    {.code = "epoch_unproven",
     .sentence = "{} {} epoch {}, but the last proven epoch is {}: if that lasts, check the logs",
     .excerpt = "the last proven epoch",
     .remedy = "If it lasts, check the server's network and log."},
    {.code = "upgrade_unfinished",
     .sentence = "the upgrade to cluster version {} is not finished on {}, so no client is served "
                 "there: start enough servers of this release, and let them catch up",
     .excerpt = "the upgrade to cluster version {} is not finished",
     .remedy = "Start the other servers with this release, and follow the other lines. The servers "
               "finish the upgrade by themselves once they can order updates."},
    {.code = "duplicate_server",
     .sentence = "two servers run as {}, say {}: stop the one that does not belong there; the logs "
                 "of the others say from where both are connected",
     .excerpt = "two servers run as",
     .remedy = "[Stop the duplicate](recovery.md#two-servers-run-with-the-same-key)."},
    {.code = "cluster_file_differs",
     .sentence = "server {} runs with another cluster file than {}: {} differ{}; give all the "
                 "same, and start again those that had another",
     .excerpt = "runs with another cluster file",
     .remedy = "Give it the others' file, and restart it."},

    // The module of the chain words these two warnings.
    {.code = "chain_nearly_full",
     .sentence = "{}",
     .excerpt = "the chain file has",
     .remedy = "See [the chain file](changing.md#the-chain-file)."},

    // Servers or sites contradict each other.
    {.code = "server_diverged",
     .sentence = "server {} holds another state than {} others at sequence {}; {}",
     .excerpt = "holds another state",
     .remedy = "See [Byzantine servers](recovery.md#a-server-is-byzantine)."},
    {.code = "server_faulty",
     .sentence = "server {} is faulty, say {} others: it {}; {}",
     .excerpt = "is faulty",
     .remedy = "See [Byzantine servers](recovery.md#a-server-is-byzantine)."},
    {.code = "server_ignored",
     .sentence = "server {} is ignored by its site until you replace it; if the site has no quorum "
                 "without it, restart the other servers with --hear-convicted",
     .excerpt = "is ignored by its site",
     .remedy = "See [Byzantine servers](recovery.md#a-server-is-byzantine)."},
    {.code = "server_ignores_peer",
     .sentence =
         "server {} says that it ignores a convicted peer, which `steward status --json` names; if "
         "the site has no quorum without that peer, restart this server with --hear-convicted",
     .excerpt = "ignores a convicted peer",
     .remedy = "See [Byzantine servers](recovery.md#a-server-is-byzantine)."},
    {.code = "site_faulty",
     .sentence = "site {} lies, by the word of {} other site{}: it {}; more of its servers are in "
                 "the wrong hands than it tolerates",
     .excerpt = "site {} lies",
     .remedy = "See [Byzantine sites](recovery.md#a-site-is-byzantine)."},
    {.code = "sites_forked",
     .sentence = "sites {} and {} hold different states at the same checkpoint. Steward cannot "
                 "tell which is right: see \"Sites hold different states\" in docs/recovery.md",
     .excerpt = "hold different states",
     .remedy = "[Decide which data to keep](recovery.md#sites-hold-different-states)."},
    {.code = "site_stopped",
     .sentence = "site {} has stopped answering and keeps its data, which may hold acknowledged "
                 "writes that the others lack",
     .excerpt = "has stopped answering",
     .remedy = "[Decide which data to keep](recovery.md#sites-hold-different-states)."},

    // Key shares do not match.
    {.code = "share_outdated",
     .sentence = "server {} holds a key share of epoch {}, its site is at {}: it does not sign",
     .excerpt = "key share of epoch",
     .remedy = "See [share renewal](keys.md#renew-key-shares)."},
    {.code = "dealings_differ",
     .sentence = "the servers of site {} hold key shares of different dealings ({}), which do not "
                 "combine: give all of them cluster.pub and site.share from one run of 'steward "
                 "keys redeal', and restart them",
     .excerpt = "different dealings",
     .remedy = "See [share renewal](keys.md#renew-key-shares)."},
    {.code = "renewals_paused",
     .sentence = "site {} has paused its key renewals for a server without a current share: bring "
                 "that server back, or resume without it with 'steward keys refresh --site {}'",
     .excerpt = "paused its key renewals",
     .remedy = "See [share renewal](keys.md#renew-key-shares)."},

    // Time is wrong.
    {.code = "clock_wrong",
     .sentence = "the clock of server {} is at least {} {} most others, which counts as a fault "
                 "when keys expire: synchronise it, for example with NTP",
     .excerpt = "the clock of server",
     .remedy = "[Synchronise the clock](#clocks)."},
    {.code = "agreed_time_lags",
     .sentence = "agreed time lags by {} at {}, so keys expire late: bring back what is down or "
                 "cut off, and check the servers' clocks",
     .excerpt = "agreed time lags",
     .remedy = "Bring back what is down or cut off, and check the [clocks](#clocks)."},
});

}  // namespace steward::cli
