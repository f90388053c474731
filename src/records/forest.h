// All trees of records of one server, and the tape that they lie on (docs/protocols/records.md). A
// node that is written never changes, so a root is a snapshot. The tape is kept from the oldest
// node on that a root leads to, and trees move their old nodes to its end as they go.
//
// Where a node lies differs from server to server, and no result depends on it. Not thread-safe.
#pragma once

#include <map>
#include <memory>

#include "records/node_cache.h"
#include "storage/store.h"

namespace steward::records {

inline constexpr std::size_t kDefaultCacheBytes = 64 << 20;

class Forest;
class Tree;

struct Root {
  Link link;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;      // of their names and values
  std::uint64_t compacted = 0;  // up to this position, in this round

  // What is equal at all servers: digest, records and bytes. The second has a link to nowhere.
  Bytes summary() const;
  static Root of(BytesView summary);
};

// Stays readable, also after a restart, while somebody holds it. Not to be read beyond its forest.
struct Snapshot {
  Forest& forest;
  Root root;
};
using Pin = std::shared_ptr<const Snapshot>;

// Thrown where a node cannot be read: that is deep within a service, which has no way to fail.
// Nothing of that step may be said, and nothing more is done.
struct Unreadable {
  Error error;
  storage::WriteBatch note;  // for the store, so that the next start looks there first
};

class Forest {
 public:
  // In memory, until it is opened.
  explicit Forest(std::size_t cache_bytes = kDefaultCacheBytes);

  // --- in the store
  // Before anything is written. Its snapshots are held until the next checkpoint is saved.
  Status open(const storage::Store& store);
  // With `batch` all snapshots and drafts are durable, and what nobody needs is dropped.
  void save_checkpoint(storage::WriteBatch& batch);
  void save(storage::WriteBatch& batch);  // between two: those of the last one stay
  std::uint64_t unsaved_bytes() const { return end_ - saved_.end; }

  // --- snapshots
  Pin pin(const Root& root);
  Pin find(BytesView summary) const;  // null: nobody holds such a one
  // Trees that are being fetched, as far as they have come, by their numbers.
  std::map<std::uint8_t, Root>& drafts() { return drafts_; }

  // Moves about as much as was written since the last call, if enough of the tape is waste.
  void compact();
  // An old snapshot holds all that was written since: by now so much that it should be let go.
  bool is_overfull() const;

  struct Figures {
    std::uint64_t on_tape = 0;
    std::uint64_t cached = 0;
    std::uint64_t written = 0;    // in this run, for changes
    std::uint64_t compacted = 0;  // and for moving
  };
  Figures figures() const {
    return {end_ - saved_.first, cache_.bytes() + recent_.bytes(), written_, compacted_};
  }

  // --- nodes
  enum class Use { kAgain, kOnce };
  std::shared_ptr<const Node> read(const Link& link, Use use);

 private:
  friend class Tree;

  std::shared_ptr<Node> read_tape(const Link& link);
  Node& unwrite(Link& link);  // nobody else has it then
  void write(Link& link);     // and all below it; on the tape after flush()
  void flush();
  std::uint64_t live_bytes() const;
  bool load_roots(BytesView encoded);
  void check(const Link& link, std::int64_t& budget);

  std::shared_ptr<storage::Tape> tape_;
  std::uint64_t end_ = 0;  // with what is in `out_`
  storage::TapeSpan saved_;
  bool noted_ = false;  // the store has the note of an Unreadable
  NodeCache cache_;
  NodeCache recent_;  // what that has not admitted: a command looks at its key more than once
  Bytes out_;
  Bytes scratch_;

  std::map<std::uint64_t, Tree*> trees_;  // by when they were made
  std::uint64_t trees_made_ = 0;
  std::map<Bytes, std::weak_ptr<Snapshot>, std::less<>> snapshots_;  // by summary
  std::vector<Pin> of_checkpoint_;
  std::map<std::uint8_t, Root> drafts_;

  std::uint64_t written_ = 0;
  std::uint64_t compacted_ = 0;
  std::uint64_t written_at_compaction_ = 0;
  std::uint64_t erased_ = 0;  // since then
};

Unreadable unreadable(Error error, const Link& link);

}  // namespace steward::records
