// Makes trees equal to others' of which only the summary is known, from the root down. A range is
// *wanted* when its digest is known, from the node above, and is not that of what stands there. So
// each node is checked by itself, and only ranges that differ are fetched. The lowest are first,
// which keeps the wanted ones few. What has come is a tree all the time, a *draft*, from which a
// later fetch begins. The holes of what stands here (damage.h) are wanted too. Who is asked, and
// when, is the caller's. Not thread-safe.
#pragma once

#include <map>
#include <optional>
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

  struct Wanted {
    crypto::Digest digest;
    bool whole = false;  // nothing stands there
  };
  const std::map<Place, Wanted>& wanted() const { return wanted_; }

  // A wanted range is free unless it is reserved for a request.
  std::size_t free() const { return free_.size(); }
  bool is_free(Place place) const { return free_.contains(place); }
  std::set<Place> first_free(std::size_t most) const;
  void reserve(const std::set<Place>& places);
  std::set<Place> draw(std::size_t most);  // reserves the first free ones
  void give_back(const std::set<Place>& places);

  // The ranges are wanted. One where nothing stands is asked for with all below it. If
  // `whole_bytes` is given, that is done only within a unit, and up to about that size.
  static constexpr std::uint64_t kAnySize = ~std::uint64_t{0};
  Bytes request(const std::set<Place>& places, std::uint64_t whole_bytes = kAnySize) const;
  // Estimates what a wanted range adds to the answer, as if the records were spread evenly.
  std::uint64_t likely_bytes(Place place, std::uint64_t whole_bytes) const;
  // Servers that fetch together divide each tree into the same subtrees, called units. A larger
  // range is a unit by itself if it may be a large leaf, and otherwise belongs to none.
  std::optional<std::uint64_t> unit_of(Place place) const;

  // How many of its bytes were of use; nullopt: it is a lie, from some node on.
  std::optional<std::size_t> take(BytesView answer, const std::set<Place>& asked);

  // Answers another server's request from what has come so far.
  Bytes give(BytesView request, std::size_t max_bytes);

  // Fills the holes of all roots of the forest with what this tree has so far.
  void mend(std::uint8_t number);

  bool complete() const { return wanted_.empty(); }
  Pin pin(std::uint8_t number);  // once it is; it mends too

  // Of the trees that differ, and about how much of that lies in wanted ranges.
  std::uint64_t bytes() const;
  std::uint64_t missing_bytes() const;

 private:
  void compare(Place place, const Link& here, const crypto::Digest& there);
  bool take_node(Place place, BytesView content, BytesView chunks);
  void close_branches(Place place);
  bool wants_within(Place place) const;
  Held held_at(Place place);
  bool asks_whole(Place place, std::uint64_t whole_bytes) const;

  const std::shared_ptr<Forest> forest_;
  const Purpose purpose_;
  std::map<std::uint8_t, Tree> trees_;
  std::set<std::uint8_t> differing_;
  std::map<Place, Wanted> wanted_;
  std::set<Place> free_;
  // The contents of the branches above wanted ranges. The draft has other digests in them.
  std::map<Place, Bytes> open_;
};

}  // namespace steward::records
