// All trees of records of one server, and the tape that they lie on
// (docs/protocols/storage.md#records). A node that is written never changes, so a root is a
// snapshot. The tape is kept from the oldest node on that a root leads to, and old nodes are moved
// to its end as trees change.
//
// Where a node lies differs from server to server, and no result depends on it. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "storage/background_reads.h"
#include "storage/records/compactor.h"
#include "storage/records/node_cache.h"
#include "storage/records/read_ahead.h"
#include "storage/store.h"

namespace steward::records {

inline constexpr std::size_t kDefaultCacheBytes = 64 << 20;
// The tape may be so much longer than its records need before snapshots are compacted too.
inline constexpr std::uint64_t kDefaultSlackBytes = 128 << 20;

class Forest;
class Tree;

struct Root {
  Link link;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;  // of their names and values

  std::uint64_t stored_bytes() const;  // about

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
// Nothing of that step may be said, and nothing more is done. If the error is kCorrupt, the server
// can be opened again from its store and repair the range.
struct Unreadable {
  Error error;
  Range range;
};

class Forest {
 public:
  // In memory, until it is opened.
  explicit Forest(std::size_t cache_bytes = kDefaultCacheBytes,
                  std::uint64_t slack_bytes = kDefaultSlackBytes);

  // --- in the store
  // Before anything is written. The stored snapshots are held until forget_loaded().
  Status open(const storage::Store& store);
  void forget_loaded() { loaded_.clear(); }
  // With `batch` all snapshots and drafts are durable, and what nobody needs is dropped. The caller
  // holds every snapshot that the store refers to.
  void save(storage::WriteBatch& batch);
  void save_unsynced(storage::WriteBatch& batch);  // the same for a batch that drops nothing yet
  std::uint64_t unsaved_bytes() const { return end_ - saved_.end; }
  bool should_save() const;  // that would drop much of the tape

  // --- snapshots
  Pin pin(const Root& root);
  Pin find(BytesView summary) const;  // null: nobody holds such a one
  // Trees that are being fetched, as far as they have come, by their numbers.
  std::map<std::uint8_t, Root>& drafts() { return drafts_; }

  enum class Scope { kTrees, kAll };  // all: snapshots and drafts too
  std::vector<Root*> roots(Scope scope);

  // --- disk space; not while a tree is being read or changed
  // Moves old nodes, in proportion to what was written. A large write takes several calls.
  void compact();
  // Returns whether compact() has yet to pay for written bytes, which may precede its last call.
  bool has_written() const { return written_ != written_at_compaction_; }
  // One pass over all roots, `bytes` at a time, after which the tape holds no waste. True: done.
  void begin_full_pass();
  bool continue_full_pass(std::uint64_t bytes);
  bool trim() { return tape_->trim(); }
  std::uint64_t live_bytes() const;  // of the trees, about

  struct Figures {
    std::uint64_t on_tape = 0;
    std::uint64_t cached = 0;
    std::uint64_t written = 0;    // in this run, for changes
    std::uint64_t compacted = 0;  // and for moving
    std::uint64_t changed = 0;    // These were changed in memory, whether or not they are written.
  };
  Figures figures() const {
    return {end_ - saved_.first, cache_.bytes() + recent_.bytes(), written_, compacted_, changed_};
  }

  // --- damage (damage.h)
  std::set<Range>& suspects() { return suspects_; }
  // The ranges at which the last few runs had to abandon a step. They are suspects at the start.
  const std::vector<Range>& failures() const { return failures_; }
  // Makes them suspects again, even if they are forgotten by now: the damage may be in a draft.
  void suspect_failures() { suspects_.insert(loaded_failures_.begin(), loaded_failures_.end()); }
  void note_failure(Range range, storage::WriteBatch& batch);
  void forget_failures(storage::WriteBatch& batch);

  // --- nodes. `range` is that of the node, or of a chunk's leaf. Where the node is damaged, the
  // functions that try return nothing and the others throw; other errors always throw.
  enum class Use { kAgain, kOnce, kFromDisk };
  std::shared_ptr<const Node> read(const Link& link, Range range, Use use);
  std::shared_ptr<const Node> try_read(const Link& link, Range range, Use use);
  std::optional<Link> link_at(const Root& root, Range range);  // tries; empty: no such node
  Node& unwrite(Link& link, Range range);                      // nobody else has it then
  Node* try_unwrite(Link& link, Range range);
  void write(Link& link);  // and all below it; on the tape after flush()
  void flush();

  // --- reading ahead, which changes no result and never throws
  bool is_cold() const { return background_ != nullptr && background_->is_cold(); }
  // Has the wanted nodes from `link` downwards read in the background. Call it only while cold.
  void read_ahead(const Link& link, Range range, const Wanted& wanted);

 private:
  friend class Tree;

  std::shared_ptr<Node> read_tape(const Link& link, Range range);
  std::vector<Link*> root_links(Scope scope);
  bool move_nodes(Scope scope, Compactor::Young young, std::int64_t& budget);
  void write_roots();
  bool load_roots(BytesView encoded);

  const std::uint64_t slack_bytes_;
  std::shared_ptr<storage::Tape> tape_;
  storage::BackgroundReads* background_ = nullptr;  // This is the tape, if it offers them.
  std::uint64_t end_ = 0;                           // with what is in `out_`
  storage::TapeSpan saved_;
  std::uint64_t dropped_ = 0;  // all before it, by a save that is synced
  storage::TapeSpan needed_;   // when the roots were last written
  NodeCache cache_;
  NodeCache recent_;  // what that has not admitted: a command looks at its key more than once
  Bytes out_;
  Bytes scratch_;

  std::map<std::uint64_t, Tree*> trees_;  // by when they were made
  std::uint64_t trees_made_ = 0;
  std::map<Bytes, std::weak_ptr<Snapshot>, std::less<>> snapshots_;  // by summary
  std::vector<Pin> loaded_;
  std::map<std::uint8_t, Root> drafts_;

  std::uint64_t written_ = 0;
  std::uint64_t compacted_ = 0;
  std::uint64_t changed_ = 0;
  std::uint64_t written_at_compaction_ = 0;
  std::uint64_t erased_ = 0;  // since then
  std::int64_t owed_ = 0;     // bytes to be moved
  std::uint64_t pause_ = 0;   // bytes to be written first, for what compaction has skipped
  Compactor compactor_;
  Lookahead lookahead_;
  bool in_full_pass_ = false;  // compact() shares its cursor, and must skip no snapshot then

  std::set<Range> suspects_;
  std::vector<Range> failures_;
  std::vector<Range> loaded_failures_;
};

}  // namespace steward::records
