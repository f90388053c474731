// What the state of a server counts. `steward status` shows the keys that do not begin with
// "bytes." after "server.".
#pragma once

#include "common/metrics.h"

namespace steward::state::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kTooManyReads{{
    "state_too_many_reads", kMessages, "query: too many waiting",
    "A read that waited for a newer state was dropped to make room."}};
inline constexpr metrics::Counter kQuorumReadRefused{{
    "state_quorum_read_refused", kMessages, "query: cannot be linearizable here",
    "A linearizable read was dropped, for example because this server may not vote. "
    "Its client orders it if too few servers answer."}};
inline constexpr metrics::Counter kHeldBackByRestore{{
    "state_held_back_by_restore", kMessages, "request: a restore is under way",
    "A client's request was dropped because a restore is under way."}};
inline constexpr metrics::Counter kCommandsForbidden{{
    "state_commands_forbidden", kEvents, "permissions: command refused",
    "A command or subscription was refused by the rule of its client key or user."}};
inline constexpr metrics::Counter kSnapshotForbidden{{
    "state_snapshot_forbidden", kMessages, "permissions: snapshot refused",
    "An operator whose rule does not let it read everything has asked for a snapshot."}};
inline constexpr metrics::Counter kClockReports{{
    "state_clock_reports", kEvents, "clock: reported",
    "This server has reported its clock, because a deadline has passed or to finish an upgrade."}};
inline constexpr metrics::Counter kTransferForeignPeer{{
    "state_transfer_foreign_peer", kMessages, "transfer: not of this site",
    "A message of a state transfer came from a server that takes no part in it."}};
inline constexpr metrics::Counter kSnapshotUnknown{{
    "state_snapshot_unknown", kMessages, "transfer: no such snapshot",
    "A peer asked for a snapshot that this server lacks, or for records damaged here."}};
inline constexpr metrics::Counter kSnapshotGone{{
    "state_snapshot_gone", kEvents, "transfer: nobody has the snapshot",
    "A state transfer ended because no source had the snapshot."}};
inline constexpr metrics::Counter kAnswerUnasked{{
    "state_answer_unasked", kMessages, "transfer: not asked for",
    "A source sent a part that this server had not asked for."}};
inline constexpr metrics::Counter kSourceLacks{{
    "state_source_lacks", kMessages, "transfer: a source lacks the snapshot",
    "A source did not have the snapshot."}};
inline constexpr metrics::Counter kSourceLies{{
    "state_source_lies", kMessages, "transfer: a source lies",
    "A source sent a part that does not match its digest."}};
inline constexpr metrics::Gauge kRecordsCached{{
    "state_records_cached", kBytes, "bytes.records_cached",
    "The nodes of record trees that are cached in memory."}};
inline constexpr metrics::Gauge kRecordsOnDisk{{
    "state_records_on_disk", kBytes, "bytes.records_on_disk",
    "The size of the node log."}};
inline constexpr metrics::Counter kRecordsCompacted{{
    "state_records_compacted", kBytes, "bytes.records_compacted",
    "The nodes that compaction has copied."}};
inline constexpr metrics::Counter kRecordsWritten{{
    "state_records_written", kBytes, "bytes.records_written",
    "The nodes that were written to the node log."}};
// clang-format on

}  // namespace steward::state::counters
