// Writes pieces into the cluster in batches, several of which are under way. A batch is two
// transactions. The first sets strings, and builds and counts collections under fresh names. The
// second renames the collections whose counts are right. A writer is unusable after an error.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "cli/import/fence.h"
#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// A position in the source, with the tally of the keys before it.
struct Bookmark {
  std::uint64_t position = 0;
  Tally tally;
};
using BookmarkPtr = std::shared_ptr<const Bookmark>;

// A batch ends between two keys once it has either size, and within a key at a multiple.
struct Batching {
  std::size_t members = 0;  // Each piece of a collection counts as two more.
  std::size_t bytes = 0;
  std::size_t under_way = 0;  // So many transactions of each kind go on while the next is filled.
};
// With the largest piece added, a batch stays within the limits on an update and on its work.
inline constexpr Batching kFastBatching{4096, 256 << 10, 4};
// For a store that has little room for second copies.
inline constexpr Batching kFrugalBatching{256, 8 << 10, 0};

class KeyWriter {
 public:
  // All three outlive it.
  KeyWriter(Source& source, Target& target, Fence& fence, Batching batching)
      : source_(source), target_(target), fence_(fence), batching_(batching) {}

  // `bookmark` is the last one before the piece's key.
  Status add(Piece piece, const BookmarkPtr& bookmark);
  Status finish();

  // After an error, all keys before this bookmark are complete.
  BookmarkPtr unfinished() const;

 private:
  struct Built {
    Key key;
    Bytes name;
    int count_reply = 0;
  };
  struct Batch {
    BookmarkPtr bookmark;
    std::vector<Built> built;
    Target::Pending pending;
  };
  struct OpenBatch : Batch {
    Commands commands;
    std::optional<std::size_t> mset;  // the command that takes the next string without a deadline
    std::size_t members = 0;
    std::size_t bytes = 0;
    bool follows_earlier = false;  // It has to be executed after the earlier batches.
  };

  void add_string(Piece& piece);
  void add_members(Piece& piece);
  Status send();
  // Each waits until at most so many transactions of its kind are under way.
  Status await_building(std::size_t most);
  Status await_renaming(std::size_t most);
  Result<Commands> renames_for(const Batch& batch, const kv::Response& response) const;

  Source& source_;
  Target& target_;
  Fence& fence_;
  const Batching batching_;
  Bytes name_;                   // of the collection that is being built
  bool is_partly_sent_ = false;  // An earlier batch has pieces of that collection.
  OpenBatch open_;
  std::deque<Batch> building_;
  std::deque<Batch> renaming_;
};

}  // namespace steward::cli::importing
