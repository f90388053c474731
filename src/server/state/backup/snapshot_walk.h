// Goes through a snapshot in its one fixed order, and checks each piece against the digests before
// it (docs/protocols/storage.md#snapshots-for-backups). The pieces may come from servers or from a
// file, and are untrusted. It leaves out the client table, and keeps no contents. Not thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "server/state/page_set.h"
#include "storage/records/ranges.h"
#include "wire/state.pb.h"

namespace steward::state {

class SnapshotWalk {
 public:
  // Each function may be empty, and is called only with what has been checked. All pages come
  // before the first record.
  struct Visitor {
    std::function<void(BytesView piece)> piece = {};  // in the form that take() reads
    std::function<void(PageKey key, BytesView content)> page = {};
    std::function<void(std::uint8_t tree, RecordKey key, std::uint64_t tag, BytesView value)>
        record = {};
    // The walk skips each page that this refuses, and the records of which that page is the root.
    // Such a walk can only follow servers, because a file holds every piece.
    std::function<bool(PageKey key)> wants = {};
  };

  SnapshotWalk(const crypto::Digest& digest, Visitor visitor)
      : digest_(digest), visitor_(std::move(visitor)) {}

  bool is_complete() const { return has_list_ && !is_in_pages() && nodes_.empty(); }
  // The digest that the next piece must have, unless the walk is complete.
  const crypto::Digest& next_digest() const;
  // False, and nothing changes, unless this is the next piece.
  bool take(BytesView piece);

  // Asks a server for the next pieces, unless the walk is complete.
  wire::StateRequest request() const;
  // Takes pieces for as long as they are the next ones. False if there was none.
  bool take(const wire::StateAnswer& answer);

  // The bytes of the names and values of records. The total is known once all pages are.
  std::uint64_t record_bytes() const { return record_bytes_; }
  std::uint64_t total_record_bytes() const { return total_record_bytes_; }

 private:
  struct Expected {
    records::Place place;
    crypto::Digest digest;
  };

  bool is_in_pages() const { return !groups_.empty() || !pages_.empty(); }
  bool take_list(BytesView list);
  bool take_group(BytesView encoded);
  bool take_page(BytesView content);
  bool take_node(BytesView piece);
  void visit_leaf(std::uint8_t tree, const records::Node& leaf, const std::vector<Bytes>& chunks);
  std::size_t take_nodes(BytesView ranges);

  const crypto::Digest digest_;
  const Visitor visitor_;
  bool has_list_ = false;
  GroupDigests groups_;          // that are still to come
  PageDigests pages_;            // likewise
  std::vector<Expected> nodes_;  // a stack, with the next one last
  std::uint64_t record_bytes_ = 0;
  std::uint64_t total_record_bytes_ = 0;
};

}  // namespace steward::state
