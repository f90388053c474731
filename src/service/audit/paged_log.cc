#include "service/audit/paged_log.h"

#include <algorithm>

#include "common/byte_reader.h"
#include "common/split_mix.h"

namespace steward::audit {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr int kPagesMovedAtOnce = 4;       // part of Feature::kHistoryInRecords
constexpr std::size_t kPagesKeptRead = 6;  // one for each who reads the log at the same time

// Whether `page` is records and nothing else.
bool is_whole(BytesView page) {
  ByteReader reader(page);
  while (reader.ok() && !reader.at_end()) reader.framed();
  return !page.empty() && reader.ok();
}

}  // namespace

bool PagedLog::append(BytesView record) {
  if (pages_.empty() || pages_.back().size() >= kPageBytes) {
    if (end_page() - first_ + moved_pages() >= max_pages_) return false;
    pages_.emplace_back();
  }
  append_framed(pages_.back(), record);
  bytes_ += kLengthBytes + record.size();
  unsaved_ = std::min(unsaved_, end_page() - 1);
  return true;
}

PagedLog::Place PagedLog::end() const {
  if (pages_.empty()) return {first_held_, 0};
  return {end_page() - 1, pages_.back().size()};
}

RecordKey PagedLog::record_of(PageKey page) const { return {mix(key_of(page)), {}}; }

BytesView PagedLog::content_of(PageKey page) const {
  if (page >= first_held_) return pages_[page - first_held_];
  const auto known = std::ranges::find(read_, page, &std::pair<PageKey, Bytes>::first);
  if (known != read_.end()) {
    read_.splice(read_.begin(), read_, known);
  } else {
    read_.emplace_front(page, moved_->get(record_of(page)).value_or(Bytes()));
    if (read_.size() > kPagesKeptRead) read_.pop_back();
  }
  return read_.front().second;
}

void PagedLog::move_full_pages() {
  for (int i = 0; moved_ && i < kPagesMovedAtOnce && pages_.size() > 1; ++i) {
    moved_->put(record_of(first_held_), pages_.front());
    pop_front();
    ++first_;
  }
}

std::optional<BytesView> PagedLog::next(Place& place) const {
  while (place.page >= begin().page && place.page < end_page()) {
    const BytesView page = content_of(place.page);
    if (place.offset < page.size()) {
      const BytesView record =
          page.substr(place.offset + kLengthBytes, read_u32(page, place.offset));
      place.offset += kLengthBytes + record.size();
      return record;
    }
    if (place.page + 1 == end_page()) return std::nullopt;
    place = {place.page + 1, 0};
  }
  return std::nullopt;
}

bool PagedLog::is_between_records(const Place& place) const {
  if (pages_.empty()) return place.page == first_held_ && place.offset == 0;
  if (place.page < first_held_ || place.page >= end_page()) return false;
  const BytesView page = pages_[place.page - first_held_];
  std::size_t at = 0;
  while (at < place.offset && at < page.size()) at += kLengthBytes + read_u32(page, at);
  return at == place.offset;
}

void PagedLog::pop_front() {
  bytes_ -= pages_.front().size();
  pages_.pop_front();
  ++first_held_;
}

void PagedLog::drop_before(const Place& place) {
  while (moved_pages() > 0 && begin().page < place.page && moved_->erase(record_of(begin().page))) {
  }
  while (first_ < place.page && first_ + 1 < end_page()) {
    if (first_ == first_held_) pop_front();
    ++first_;
  }
}

void PagedLog::release_full() {
  while (pages_.size() > 1 && first_held_ < unsaved_) pop_front();
}

PageChanges PagedLog::collect() {
  PageChanges changes;
  for (PageKey page = first_saved_; page < first_; ++page) changes[key_of(page)] = std::nullopt;
  for (PageKey page = std::max(unsaved_, first_held_); page < end_page(); ++page) {
    changes[key_of(page)] = pages_[page - first_held_];
  }
  all_saved();
  return changes;
}

void PagedLog::all_saved() {
  first_saved_ = first_;
  unsaved_ = end_page();
}

// A key tells a page's number only up to max_pages_, and the moved pages need numbers before it.
void PagedLog::all_loaded() {
  if (first_held_ < moved_pages()) first_ = first_held_ += max_pages_;
  read_.clear();
  all_saved();
}

bool PagedLog::load(const std::map<PageKey, Bytes>& pages) {
  pages_.clear();
  first_ = first_held_ = 0;
  bytes_ = 0;
  if (pages.empty()) {
    all_loaded();
    return moved_pages() == 0;
  }
  // Where keys were used again the log begins after the gap.
  PageKey first = pages.begin()->first;
  if (first == 0 && pages.contains(max_pages_ - 1)) {
    first = max_pages_ - 1;
    while (first > 0 && pages.contains(first - 1)) --first;
  }
  first_ = first_held_ = first;
  for (std::size_t i = 0; i < pages.size(); ++i) {
    const auto page = pages.find(key_of(end_page()));
    if (page == pages.end() || !is_whole(page->second)) return false;
    pages_.push_back(page->second);
    bytes_ += page->second.size();
  }
  all_loaded();
  return true;
}

// They come in order: what is gone at the front, the last page with more in it, new ones. Where
// keys were used again they do not, and load() has to do.
bool PagedLog::load_changes(const PageChanges& pages) {
  for (const auto& [key, content] : pages) {
    if (!content) {
      if (pages_.empty() || key != key_of(first_)) return false;
      if (first_ == first_held_) pop_front();
      ++first_;
      continue;
    }
    if (key >= max_pages_ || !is_whole(*content)) return false;
    if (pages_.empty()) first_ = first_held_ = key;
    if (key == key_of(end_page() - 1) && !pages_.empty()) {
      bytes_ -= pages_.back().size();
      pages_.back() = *content;
    } else if (key == key_of(end_page())) {
      pages_.push_back(*content);
    } else {
      return false;
    }
    bytes_ += content->size();
  }
  all_loaded();
  return true;
}

}  // namespace steward::audit
