#include "cli/snapshot/size_counter.h"

#include <algorithm>

#include "process/service_setup.h"
#include "server/state/page_keys.h"
#include "service/audit/state_layout.h"
#include "service/data/keyspace.h"
#include "wire/restore.pb.h"

namespace steward::cli {

SizeCounter::SizeCounter(const AccountabilityConfig& accountability,
                         const crypto::KeyDirectory& keys)
    : tree_of_values_(accountability.enabled ? audit::records_of_live(0) : 0),
      hash_key_(process::hash_key(keys)) {}

state::SnapshotWalk::Visitor SizeCounter::before(const state::SnapshotWalk::Visitor& next) {
  return {[this, then = next.piece](BytesView piece) {
            size_.bytes += sizeof(std::uint32_t) + piece.size();
            if (then) then(piece);
          },
          [this, then = next.page](PageKey key, BytesView content) {
            count_page(key, content);
            if (then) then(key, content);
          },
          [this, then = next.record](std::uint8_t tree, RecordKey key, std::uint64_t tag,
                                     BytesView value) {
            count_record(tree, key);
            if (then) then(tree, key, tag, value);
          }};
}

// The key-value store uses the first pages only for keys that have not moved to disk.
void SizeCounter::count_page(PageKey key, BytesView content) {
  if (key >= state::kServicePages && key - state::kServicePages < kv::Keyspace::kBuckets) {
    size_.keys.reset();
  }
  wire::RestoreProgress earlier;
  if (key == state::kRestorePage && earlier.ParseFromString(Bytes(content)) &&
      earlier.hash_key().size() == hash_key_.size()) {
    std::ranges::copy(earlier.hash_key(), hash_key_.begin());
  }
}

// No other service places its first record where the key-value store would.
void SizeCounter::count_record(std::uint8_t tree, RecordKey key) {
  if (tree != tree_of_values_ || !size_.keys) return;
  if (++*size_.keys > 1) return;
  if (kv::Keyspace(hash_key_).place_of(key.name).position != key.position) size_.keys.reset();
}

}  // namespace steward::cli
