// Where a server keeps what in its store. One letter, then a big-endian key, so that scans come in
// order. Not the server's, but its host's: o and a (server/runtime/store_claim.h); and its
// forest's: t, u, U and T (storage/records/forest_store.cc, storage/memory_tape.h).
//   r <sequence:8> <kind:1>   records of the local protocol (agreement::Record), or an
//                             executor's deliveries (server/ordering/executor/delivery_log.h)
//   p <key:4>                 pages of the last snapshot
//   f <number:8> <key:4>      fetched pages: those of the number that the marker names stand over
//                             the pages under p; later numbers are of a fetch under way
//   s                         SnapshotMarker: which checkpoint the pages are
//   w                         SnapshotMarker of a wide checkpoint (stored_checkpoint.h)
//   w <key:4>                 a page of it, behind one byte; empty: it has no such page
//   W, W <key:4>              the same for a fetched one that is not installed (reported_state.h)
//   g, g <key:4>              the same for a checkpoint of the site that is older than s
//   G, G <key:4>              the same for another such checkpoint
//   x, x <key:4>              the same for a wide checkpoint that is older than w
//   X, X <key:4>              the same for another such checkpoint
//   e <server:4>              Evidence against a server of the site
//   E <site:4>                Evidence against another site
//   L                         <server:4> <site:4> of the last leaders
//                             (server/ordering/last_leaders.h)
//   I                         <view:8> whose leader this server has agreed to replace
//                             (server/ordering/pace/impatience.h)
//   i                         OwnLife: this server's run, and what it has forgotten (readmission.h)
//   l <server:4>              Life: the newest known of another server of the site
//   b <server:4>              SignedHeader: its word on when its memory began, if not at first
//   v                         StartRecord: the server waits after its start (start_wait.h)
//   y <slot:4>                <sequence:8> <digest:32> of a recent checkpoint (fork_watch.h)
//   c <epoch:4>               EpochLink that leads on from that epoch
//                             (server/replica/epoch/epoch_store.h)
//   C                         <epoch:4> of the log and the snapshot, unless that is the first
//   P <epoch:4>               <digest:32> of the change that a release before 0.6 witnessed in that
//                             epoch (server/replica/epoch/store_admission.h)
//   h <position:8> <key:4>    pages of a state that passes between epochs
//                             (server/state/stored_states.h)
//   Q                         Quarantine: the store's token, and whether it is admitted
//                             (server/replica/epoch/quarantine.h)
//   F                         Founding that the store has signed (server/replica/epoch/founder.h)
//   z                         ForkStatus: an alarm, or why the server has stopped (fork_watch.h)
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/result.h"
#include "protocol/agreement/core.h"
#include "steward/state_machine.h"
#include "storage/store.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"
#include "wire/state.pb.h"

namespace steward::step::layout {

struct Leaders {
  ServerIndex server = 0;  // of this server's site
  SiteId site = 0;
  bool operator==(const Leaders&) const = default;
};

Bytes record_key(Sequence sequence, std::uint8_t kind);
Bytes page_key(PageKey key);
Bytes fetched_key(std::uint64_t number, PageKey key);
Bytes snapshot_key();
Bytes agreement_key();
Bytes passed_key(Sequence position, PageKey key);

void put_record(const agreement::Record& record, storage::WriteBatch& batch);
// Erases the records of all sequences from 1 to `last`, those put into `batch` before included.
void truncate_records(Sequence last, storage::WriteBatch& batch);
void put_evidence(const wire::Evidence& evidence, storage::WriteBatch& batch);
void put_leaders(const Leaders& leaders, storage::WriteBatch& batch);
void put_agreement(View view, storage::WriteBatch& batch);
void put_own_life(const wire::OwnLife& life, storage::WriteBatch& batch);
void put_life(ServerIndex server, const wire::Life& life, storage::WriteBatch& batch);
void put_said(ServerIndex server, const Bytes& said, storage::WriteBatch& batch);
void put_start(const wire::StartRecord& record, storage::WriteBatch& batch);
void erase_start(storage::WriteBatch& batch);
void put_quarantine(const wire::Quarantine& record, storage::WriteBatch& batch);
void put_founding(const wire::Founding& founding, storage::WriteBatch& batch);
void put_digest(std::uint32_t slot, Sequence sequence, const crypto::Digest& digest,
                storage::WriteBatch& batch);
void put_fork(const wire::ForkStatus& fork, storage::WriteBatch& batch);
// Erases the fetched pages of this number, those put into `batch` before included.
void erase_fetched(std::uint64_t number, storage::WriteBatch& batch);
// `overlay`: the number of the fetched pages that stand over the stored ones; 0: none do.
void put_marker(Sequence sequence, const crypto::Digest& digest, std::uint64_t overlay,
                storage::WriteBatch& batch);
// The checkpoints that are stored beside the snapshot, as their differences from it.
enum class Beside : char {
  kWide = 'w',
  kReported = 'W',
  kOlderA = 'g',
  kOlderB = 'G',
  kOlderWideA = 'x',
  kOlderWideB = 'X',
};
constexpr bool is_wide(Beside which) {
  return which != Beside::kOlderA && which != Beside::kOlderB;
}
void put_beside_marker(Beside which, Sequence sequence, const crypto::Digest& digest,
                       storage::WriteBatch& batch);
void put_beside_page(Beside which, PageKey page, const std::optional<Bytes>& content,
                     storage::WriteBatch& batch);
void erase_beside(Beside which, storage::WriteBatch& batch);
void erase_passed(Sequence position, storage::WriteBatch& batch);
// Erases all that belongs to one epoch, which is everything but c, C, h, P, Q and others' keys.
void erase_epoch(storage::WriteBatch& batch);

struct Differences {
  wire::SnapshotMarker marker;
  PageChanges pages;
};

struct Stored {
  std::vector<agreement::Record> records;
  std::map<PageKey, Bytes> pages;  // those of the overlay included
  std::uint64_t overlay = 0;
  std::set<PageKey> overlaid;
  // Fetched pages of all other numbers; nothing was promised about them.
  std::map<std::uint64_t, std::map<PageKey, Bytes>> fetched;
  std::vector<wire::Evidence> evidence;
  Leaders leaders;
  std::optional<View> agreement;
  Sequence snapshot = 0;  // 0: none
  crypto::Digest snapshot_digest;
  Differences wide;
  Differences reported;
  std::array<Differences, 2> older;       // Beside::kOlderA and kOlderB
  std::array<Differences, 2> older_wide;  // Beside::kOlderWideA and kOlderWideB
  std::optional<wire::OwnLife> own_life;
  std::map<ServerIndex, wire::Life> lives;
  std::map<ServerIndex, Bytes> said;
  std::optional<wire::StartRecord> start;
  std::optional<wire::Quarantine> quarantine;
  std::optional<wire::Founding> founding;
  std::optional<wire::ForkStatus> fork;
  std::map<Sequence, Bytes> digests;
  std::map<Sequence, std::map<PageKey, Bytes>> passed;  // by position
};
Result<Stored> load(const storage::Store& store);
Result<wire::Quarantine> load_quarantine(const storage::Store& store);  // empty if there is none

}  // namespace steward::step::layout
