// Records in the order in which they came, as pages of the replicated state. A page is closed by
// the record that makes it kPageBytes long, and never changes again, so that what a checkpoint
// costs does not grow with the log.
//
// Full pages may be released: then they stay in the state, and this object, which cannot read them
// any more, does not hold them. Pages may be dropped, from the first on, released or not, which
// takes them out of the state. Keys are used again from 0 on when there are no more, so a log whose
// first pages are dropped never ends.
//
// A log that releases nothing may move its full pages to Records instead, from which it reads them
// as needed. Not thread-safe.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <optional>

#include "common/bytes.h"
#include "steward/state_machine.h"

namespace steward::audit {

class PagedLog {
 public:
  static constexpr std::size_t kPageBytes = 64 << 10;
  static constexpr PageKey kMaxPages = 1 << 22;

  explicit PagedLog(PageKey max_pages = kMaxPages) : max_pages_(max_pages) {}

  // Where a record begins, or will.
  struct Place {
    PageKey page = 0;  // counted without end
    std::size_t offset = 0;
  };

  // False when all pages are taken; the log is then as before.
  bool append(BytesView record);

  Place begin() const { return {first_held_ - moved_pages(), 0}; }
  Place end() const;

  // The record at `place`, which then stands behind it; nullopt at the end. What it gives is valid
  // until the log changes, or another few pages have been read.
  std::optional<BytesView> next(Place& place) const;

  // Whether a record begins there, or the log ends.
  bool is_between_records(const Place& place) const;

  void drop_before(const Place& place);  // whole pages
  void release_full();

  void use_records(const Records& empty) { moved_ = empty; }
  Records& records() { return *moved_; }
  void move_full_pages();  // a few of them, the oldest first

  // As in steward::StateMachine.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);

  // Of the pages that are held or moved.
  std::size_t bytes() const { return bytes_ + (moved_ ? moved_->bytes() : 0); }

 private:
  PageKey end_page() const { return first_held_ + static_cast<PageKey>(pages_.size()); }
  PageKey key_of(PageKey page) const { return page % max_pages_; }
  PageKey moved_pages() const { return moved_ ? static_cast<PageKey>(moved_->size()) : 0; }
  RecordKey record_of(PageKey page) const;
  BytesView content_of(PageKey page) const;
  void all_loaded();
  void all_saved();
  void pop_front();

  PageKey max_pages_;
  std::deque<Bytes> pages_;  // the last one grows
  PageKey first_held_ = 0;   // of pages_
  PageKey first_ = 0;        // in the state
  PageKey first_saved_ = 0;  // the same as of the last collect()
  PageKey unsaved_ = 0;      // pages from here on have changed since then
  std::size_t bytes_ = 0;
  std::optional<Records> moved_;                       // the pages just before first_held_
  mutable std::list<std::pair<PageKey, Bytes>> read_;  // of these, the last used first
};

}  // namespace steward::audit
