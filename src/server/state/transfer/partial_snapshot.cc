#include "server/state/transfer/partial_snapshot.h"

#include <algorithm>

#include "common/check.h"
#include "wire/limits.h"

namespace steward::state {
namespace {

constexpr std::size_t kBytesOfPageDigest = 1 + sizeof(crypto::Digest);
constexpr std::size_t kLikelyPagesOfNewGroup = 128;
constexpr std::uint64_t kLeastPageBytes = 256;

template <class Map, class Visit>
void visit_entries(const Map& map, bool backwards, const Visit& visit) {
  const auto stops = [&visit](const auto& entry) { return !visit(entry.first, entry.second); };
  if (backwards) {
    (void)std::any_of(map.rbegin(), map.rend(), stops);
  } else {
    (void)std::any_of(map.begin(), map.end(), stops);
  }
}

}  // namespace

void PartialSnapshot::Part::add(const Piece& piece) {
  if (step == Step::kRanges) {
    places.insert(piece.place);
  } else {
    keys.insert(piece.key);
  }
  bytes += piece.bytes;
}

bool PartialSnapshot::Part::is_full() const {
  return places.size() >= limits::kMaxRangesPerMessage ||
         keys.size() >=
             (step == Step::kGroups ? limits::kMaxGroupsPerMessage : limits::kMaxPagesPerMessage);
}

void PartialSnapshot::reset(Bytes digest) {
  digest_ = std::move(digest);
  list_.reset();
  encoded_list_.clear();
  done_.clear();
  unknown_.clear();
  encoded_groups_.clear();
  building_.clear();
  missing_.clear();
  free_groups_.clear();
  free_pages_.clear();
  ranges_.reset();
  differing_ = 0;
}

// --- what is missing

PartialSnapshot::Step PartialSnapshot::step() const {
  if (!list_) return Step::kList;
  if (ranges_) return Step::kRanges;
  return unknown_.empty() ? Step::kPages : Step::kGroups;
}

void PartialSnapshot::visit(bool backwards, std::uint64_t whole_bytes,
                            const std::function<bool(const Piece&)>& visit) const {
  if (ranges_) {
    return visit_entries(ranges_->wanted(), backwards, [&](records::Place place, const auto&) {
      return visit({0, place, ranges_->unit_of(place), ranges_->likely_bytes(place, whole_bytes),
                    ranges_->is_free(place)});
    });
  }
  if (!unknown_.empty()) {
    return visit_entries(unknown_, backwards, [&](GroupKey key, std::size_t bytes) {
      return visit({key, {}, key, bytes, free_groups_.contains(key)});
    });
  }
  visit_entries(missing_, backwards, [&](PageKey key, const Missing& page) {
    const std::uint64_t bytes = page.older_bytes > 0 ? page.older_bytes : new_page_bytes_;
    return visit({key, {}, key, std::max(bytes, kLeastPageBytes), free_pages_.contains(key)});
  });
}

PartialSnapshot::Part PartialSnapshot::first_free(std::size_t sources, std::size_t most) const {
  const auto share_of = [&](std::size_t free) {
    return std::min((free + sources - 1) / sources, most);
  };
  if (ranges_) {
    Part part{Step::kRanges};
    part.places =
        ranges_->first_free(std::min(share_of(ranges_->free()), limits::kMaxRangesPerMessage));
    return part;
  }
  Part part{free_groups_.empty() ? Step::kPages : Step::kGroups};
  const std::set<std::uint32_t>& free = free_groups_.empty() ? free_pages_ : free_groups_;
  for (auto key = free.begin(); part.keys.size() < share_of(free.size()) && !part.is_full();) {
    part.keys.insert(*key++);
  }
  return part;
}

void PartialSnapshot::reserve(const Part& part) {
  if (part.step == Step::kRanges) ranges_->reserve(part.places);
  for (const std::uint32_t key : part.keys) {
    (part.step == Step::kGroups ? free_groups_ : free_pages_).erase(key);
  }
}

bool PartialSnapshot::give_back(const Part& part) {
  const auto free = [this] {
    return free_groups_.size() + free_pages_.size() + (ranges_ ? ranges_->free() : 0);
  };
  const std::size_t before = free();
  if (part.step == Step::kRanges) ranges_->give_back(part.places);
  for (const std::uint32_t key : part.keys) {
    if (part.step == Step::kGroups && unknown_.contains(key)) free_groups_.insert(key);
    if (part.step == Step::kPages && missing_.contains(key)) free_pages_.insert(key);
  }
  return free() > before;
}

wire::StateRequest PartialSnapshot::request(const Part& part) const {
  wire::StateRequest request;
  for (const std::uint32_t key : part.keys) {
    part.step == Step::kGroups ? request.add_groups(key) : request.add_pages(key);
  }
  if (part.step == Step::kRanges) {
    request.set_ranges(ranges_->request(part.places, part.whole_bytes));
  }
  return request;
}

// --- what arrives

bool PartialSnapshot::take(const Part& part, const wire::StateAnswer& answer, const Pages& own,
                           PageMap& fetched) {
  bool matches = false;
  switch (part.step) {
    case Step::kList:
      matches = list_ ? answer.list() == encoded_list_ : take_list(answer, own);
      break;
    case Step::kGroups:
      matches = take_groups(part, answer, own);
      break;
    case Step::kPages:
      matches = take_pages(part, answer, fetched);
      break;
    case Step::kRanges:
      matches = take_ranges(part, answer);
      break;
  }
  want_records(own);
  return matches;
}

bool PartialSnapshot::take_list(const wire::StateAnswer& answer, const Pages& own) {
  auto list = decode_groups(answer.list());
  if (!list || groups_root(*list).view() != digest_) return false;
  list_ = std::move(*list);
  encoded_list_ = answer.list();
  for (const auto& [group, digest] : *list_) {
    const auto mine = own.find(group);
    const bool damaged = group == kRecordsGroup && !forest_->suspects().empty();
    if (mine != own.end() && mine->second->digest == digest && !damaged) {
      done_.emplace(group, mine->second);
      continue;
    }
    const std::size_t pages =
        mine != own.end() ? mine->second->pages.size() : kLikelyPagesOfNewGroup;
    unknown_.emplace(group, pages * kBytesOfPageDigest);
    free_groups_.insert(group);
  }
  return true;
}

bool PartialSnapshot::take_groups(const Part& part, const wire::StateAnswer& answer,
                                  const Pages& own) {
  std::set<GroupKey> seen;
  for (const wire::PageGroup& group : answer.groups()) {
    if (!part.keys.contains(group.key()) || !seen.insert(group.key()).second) return false;
    if (!unknown_.contains(group.key())) continue;  // another source was quicker
    if (group_digest(group.key(), group.pages()) != list_->at(group.key())) return false;
    const auto digests = decode_group(group.key(), group.pages());
    if (!digests) return false;
    encoded_groups_[group.key()] = group.pages();
    take_group(group.key(), *digests, own);
  }
  return !seen.empty();
}

void PartialSnapshot::take_group(GroupKey group, const PageDigests& digests, const Pages& own) {
  unknown_.erase(group);
  free_groups_.erase(group);
  PageMap& pages = building_[group];
  for (const auto& [key, digest] : digests) {
    const StoredPage* mine = find_page(own, key);
    if (mine != nullptr && mine->digest == digest) {
      pages[key] = *mine;
      continue;
    }
    ++differing_;
    const auto fetched = fetched_.find(key);
    if (fetched != fetched_.end() && fetched->second.digest == digest) {
      pages[key] = fetched->second;
      continue;
    }
    missing_[key] = {digest, mine != nullptr ? mine->content->size() : 0};
    free_pages_.insert(key);
  }
}

bool PartialSnapshot::take_pages(const Part& part, const wire::StateAnswer& answer,
                                 PageMap& fetched) {
  std::set<PageKey> seen;
  for (const wire::Page& page : answer.pages()) {
    const PageKey key = page.key();
    if (!part.keys.contains(key) || !seen.insert(key).second) return false;
    const auto missing = missing_.find(key);
    if (missing == missing_.end()) continue;  // another source was quicker
    if (page_digest(page.content()) != missing->second.digest) return false;
    const StoredPage stored{std::make_shared<const Bytes>(page.content()), missing->second.digest};
    bytes_ += page.content().size();
    if (missing->second.older_bytes == 0) {
      new_page_bytes_ = (7 * new_page_bytes_ + page.content().size()) / 8;
    }
    building_[group_of(key)][key] = stored;
    fetched_[key] = stored;
    fetched[key] = stored;
    missing_.erase(missing);
    free_pages_.erase(key);
  }
  return !seen.empty();
}

void PartialSnapshot::want_records(const Pages& own) {
  if (ranges_ || !list_ || !unknown_.empty() || !missing_.empty()) return;
  ranges_.emplace(forest_);
  if (!building_.contains(kRecordsGroup)) return;
  for (const auto& [key, page] : building_.at(kRecordsGroup)) {
    const auto number = static_cast<std::uint8_t>(key);
    ranges_->want(number, *page.content, find_records(own, number));
  }
}

bool PartialSnapshot::take_ranges(const Part& part, const wire::StateAnswer& answer) {
  const auto bytes = ranges_->take(answer.ranges(), part.places);
  bytes_ += bytes.value_or(0);
  return bytes.has_value();
}

// --- what peers are given

void PartialSnapshot::give(const wire::StateRequest& request, std::size_t max_bytes,
                           wire::StateAnswer& answer) {
  if (request.groups_size() > 0) {
    give_groups(request, answer);
  } else if (request.pages_size() > 0) {
    give_pages(request, max_bytes, answer);
  } else if (request.ranges().empty()) {
    answer.set_list(encoded_list_);
  } else if (ranges_) {
    answer.set_ranges(ranges_->give(request.ranges(), max_bytes));
  }
  answer.set_lacking(answer.groups().empty() && answer.pages().empty() && answer.list().empty() &&
                     answer.ranges().empty());
}

void PartialSnapshot::give_groups(const wire::StateRequest& request,
                                  wire::StateAnswer& answer) const {
  std::size_t count = 0;
  for (const GroupKey key : request.groups()) {
    if (++count > limits::kMaxGroupsPerMessage) return;
    const auto had = done_.find(key);
    if (had == done_.end() && !encoded_groups_.contains(key)) continue;
    wire::PageGroup* one = answer.add_groups();
    one->set_key(key);
    one->set_pages(had != done_.end() ? encode_group(had->second->pages) : encoded_groups_.at(key));
  }
}

void PartialSnapshot::give_pages(const wire::StateRequest& request, std::size_t max_bytes,
                                 wire::StateAnswer& answer) const {
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const PageKey key : request.pages()) {
    if (++count > limits::kMaxPagesPerMessage || bytes > max_bytes) return;
    const StoredPage* page = find(key);
    if (page == nullptr) continue;
    wire::Page* one = answer.add_pages();
    one->set_key(key);
    one->set_content(*page->content);
    bytes += page->content->size();
  }
}

const StoredPage* PartialSnapshot::find(PageKey key) const {
  const auto group = building_.find(group_of(key));
  if (group == building_.end()) return find_page(done_, key);
  const auto page = group->second.find(key);
  return page == group->second.end() ? nullptr : &page->second;
}

// --- the end

Pages PartialSnapshot::finish() {
  Pages all = std::move(done_);
  for (auto& [group, pages] : building_) {
    for (auto& [key, page] : pages) {
      if (group != kRecordsGroup) break;
      page.records = ranges_->pin(static_cast<std::uint8_t>(key));
      STEWARD_CHECK(page.records->root.summary() == *page.content);
    }
    const auto whole = make_group(group, std::move(pages));
    STEWARD_CHECK(whole->digest == list_->at(group));
    all[group] = whole;
  }
  return all;
}

PartialSnapshot::Progress PartialSnapshot::progress() const {
  Progress progress{differing_, missing_.size(),
                    list_ && unknown_.empty() && (ranges_ || !building_.contains(kRecordsGroup))};
  if (!ranges_) return progress;
  progress.pages += (ranges_->bytes() + kShownAsPage - 1) / kShownAsPage;
  progress.missing += (ranges_->missing_bytes() + kShownAsPage - 1) / kShownAsPage;
  return progress;
}

}  // namespace steward::state
