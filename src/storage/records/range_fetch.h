// Makes trees equal to others' of which only the summary is known, from the root down. A range is
// *wanted* when its digest is known, from the node above, and is not that of what stands there. So
// each node is checked by itself, and only ranges that differ are fetched. The lowest are first,
// which keeps the wanted ones few. What has come is a tree all the time, a *draft*, from which a
// later fetch begins. The holes of what stands here (damage.h) are wanted too. Who is asked, and
// when, is the caller's. Not thread-safe.
#pragma once

#include <map>
#include <set>

#include "storage/records/ranges.h"
#include "storage/records/tree.h"

namespace steward::records {

class RangeFetch {
 public:
  // A repair keeps no drafts. Its sources may answer from other snapshots, so it passes over nodes
  // that do not match.
  enum class Purpose { kTransfer, kRepair };
  explicit RangeFetch(std::shared_ptr<Forest> forest, Purpose purpose = Purpose::kTransfer);

  // `summary` is certified. `own`: what this server has under that number, if anything.
  void want(std::uint8_t number, BytesView summary, const Pin& own);

  // Wanted ranges that nobody is asked for.
  std::size_t free() const { return free_.size(); }
  std::set<Place> draw(std::size_t most);
  void give_back(const std::set<Place>& places);
  Bytes request(const std::set<Place>& places) const;  // just drawn

  // How many of its bytes were of use; nullopt: it is a lie, from some node on.
  std::optional<std::size_t> take(BytesView answer, const std::set<Place>& asked);

  // Fills the holes of all roots of the forest with what this tree has so far.
  void mend(std::uint8_t number);

  bool complete() const { return wanted_.empty(); }
  Pin pin(std::uint8_t number);  // once it is; it mends too

  // Of the trees that differ, and about how much of that lies in wanted ranges.
  std::uint64_t bytes() const;
  std::uint64_t missing_bytes() const;

 private:
  struct Wanted {
    crypto::Digest digest;
    bool whole = false;  // nothing stands there
  };

  void compare(Place place, const Link& here, const crypto::Digest& there);
  bool take_node(Place place, BytesView content, BytesView chunks);

  const std::shared_ptr<Forest> forest_;
  const Purpose purpose_;
  std::map<std::uint8_t, Tree> trees_;
  std::set<std::uint8_t> differing_;
  std::map<Place, Wanted> wanted_;
  std::set<Place> free_;
};

}  // namespace steward::records
