// What a server has of a snapshot that it fetches, and what is still missing. The pieces come in
// four steps, each checked against the one before, so that no source need be trusted: the list of
// groups against the certified digest, the page digests of a group against the list, contents
// against those, and ranges of records against the pages that sum them up. What the server has
// already is not missing. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "server/state/page_set.h"
#include "storage/records/range_fetch.h"
#include "wire/state.pb.h"

namespace steward::state {

class PartialSnapshot {
 public:
  enum class Step { kList, kGroups, kPages, kRanges };

  // A missing group, page or range.
  struct Piece {
    std::uint32_t key = 0;
    records::Place place;
    // The pieces of a unit have one owner (sharing.h). Nullopt: every server needs it early.
    std::optional<std::uint64_t> unit;
    std::uint64_t bytes = 0;  // an estimate of what it adds to an answer
    bool is_free = false;     // No request has reserved it.
  };

  // The pieces of one request.
  struct Part {
    Step step = Step::kList;
    std::uint64_t whole_bytes = records::RangeFetch::kAnySize;  // as in RangeFetch::request
    std::set<std::uint32_t> keys = {};
    std::set<records::Place> places = {};
    std::uint64_t bytes = 0;  // the sum of the estimates that `add` has seen

    void add(const Piece& piece);
    bool empty() const { return keys.empty() && places.empty(); }
    bool is_full() const;  // A message can name no more.
  };

  struct Progress {
    std::size_t pages = 0;    // known to differ from what this server had; a KiB of records is one
    std::size_t missing = 0;  // of them
    bool all_known = false;   // no more of them will turn up
  };
  static constexpr std::uint64_t kShownAsPage = 1 << 10;

  explicit PartialSnapshot(std::shared_ptr<records::Forest> forest) : forest_(std::move(forest)) {}

  // Fetched pages outlast `reset`, and are used wherever they fit the next snapshot.
  void reset(Bytes digest = {});
  void set_fetched(PageMap fetched) { fetched_ = std::move(fetched); }

  // The first step of which something is missing, and its pieces. `visit` returns false to stop.
  Step step() const;
  void visit(bool backwards, std::uint64_t whole_bytes,
             const std::function<bool(const Piece&)>& visit) const;
  // The first free pieces: an equal share for each of `sources`, and at most `most`.
  Part first_free(std::size_t sources, std::size_t most) const;
  void reserve(const Part& part);
  bool give_back(const Part& part);  // true if some of it is still missing
  wire::StateRequest request(const Part& part) const;

  // False: the answer does not match what is certified. New pages are added to `fetched`.
  bool take(const Part& part, const wire::StateAnswer& answer, const Pages& own, PageMap& fetched);
  // Adds to `answer` what is here of the pieces that a peer asks for, or sets `lacking`.
  void give(const wire::StateRequest& request, std::size_t max_bytes, wire::StateAnswer& answer);

  bool is_complete() const { return ranges_ && ranges_->complete(); }
  Pages finish();  // once it is; `reset` has to follow

  Progress progress() const;
  std::uint64_t bytes() const { return bytes_; }  // of contents taken, for all snapshots

 private:
  struct Missing {
    crypto::Digest digest;
    std::size_t older_bytes = 0;  // of the version that this server has; 0: it has none
  };

  bool take_list(const wire::StateAnswer& answer, const Pages& own);
  bool take_groups(const Part& part, const wire::StateAnswer& answer, const Pages& own);
  void take_group(GroupKey group, const PageDigests& digests, const Pages& own);
  bool take_pages(const Part& part, const wire::StateAnswer& answer, PageMap& fetched);
  void want_records(const Pages& own);
  bool take_ranges(const Part& part, const wire::StateAnswer& answer);
  void give_groups(const wire::StateRequest& request, wire::StateAnswer& answer) const;
  void give_pages(const wire::StateRequest& request, std::size_t max_bytes,
                  wire::StateAnswer& answer) const;
  const StoredPage* find(PageKey key) const;

  static constexpr std::uint64_t kFirstNewPageBytes = 16 << 10;

  const std::shared_ptr<records::Forest> forest_;
  Bytes digest_;
  std::optional<GroupDigests> list_;
  Bytes encoded_list_;
  Pages done_;                                 // groups that this server had
  std::map<GroupKey, std::size_t> unknown_;    // whose digests are to come, with their likely bytes
  std::map<GroupKey, Bytes> encoded_groups_;   // whose digests have come
  std::map<GroupKey, PageMap> building_;       // the pages of those that are here
  std::map<PageKey, Missing> missing_;         // and the others
  std::set<std::uint32_t> free_groups_;        // unknown, and not reserved
  std::set<std::uint32_t> free_pages_;         // missing, and not reserved
  std::optional<records::RangeFetch> ranges_;  // once all pages are here
  std::size_t differing_ = 0;                  // pages that were missing at first
  PageMap fetched_;                            // for this snapshot and earlier ones
  std::uint64_t new_page_bytes_ = kFirstNewPageBytes;  // a moving average
  std::uint64_t bytes_ = 0;
};

}  // namespace steward::state
