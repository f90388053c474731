#include "service/audit/last_writers.h"

#include <algorithm>
#include <utility>

#include "common/split_mix.h"

namespace steward::audit {
namespace {

constexpr std::size_t kEntryBytes = 16;
constexpr PageKey kOfAllPage = LastWriters::kBuckets;
constexpr std::uint64_t kSettledForEach = 4;  // deletion

// Mixing is one to one, so the position stands for the hash.
RecordKey key_of_record(std::uint64_t record, BytesView name) { return {mix(record), name}; }

bool uses_tags(const Account& account) { return account.rules().has(Feature::kWriterBesideValue); }

}  // namespace

LastWriters::Bucket LastWriters::take_bucket(PageKey page) {
  in_buckets_ -= buckets_[page].size();
  if (!buckets_[page].empty()) dirty_.insert(page);
  return std::exchange(buckets_[page], {});
}

void LastWriters::note(const Touched& touched, Node update, const Account& account,
                       TraceableService& service) {
  NamesRecords* tags = uses_tags(account) ? dynamic_cast<NamesRecords*>(&service) : nullptr;
  if (touched.writes_all) {
    for (PageKey page = 0; in_buckets_ > 0; ++page) take_bucket(page);
    if (uses_records()) std::ranges::for_each(records_of_state(), &Records::clear);
    of_all_ = update;
    dirty_.insert(kOfAllPage);
  }
  // A record costs too much to be written twice.
  std::set<RecordId> done;
  if (uses_records()) done.insert(touched.deletes.begin(), touched.deletes.end());
  for (const RecordId& record : touched.writes) {
    if (!uses_records() || done.insert(record).second) note_one(record, update, account, tags);
  }
  if (uses_records() && !touched.deletes.empty()) {
    // The pieces of one update must not all look at the same deletions.
    const bool in_pieces = account.rules().has(Feature::kHistoryInRecords);
    const std::uint64_t from = mix(update + (in_pieces ? touched.deletes.front().hash : 0));
    settle_records(from, kSettledForEach * touched.deletes.size(), account);
  }
  for (const RecordId& record : touched.deletes) note_one(record, update | kDeleted, account, tags);
}

// A tag is the update's number plus 1, since 0 stands for none.
void LastWriters::note_one(const RecordId& record, std::uint64_t by, const Account& account,
                           NamesRecords* tags) {
  if (!record.name.empty()) {
    erase_unnamed(record.hash);
  } else if (!in_records(record.hash)) {
    return note_in_bucket(record.hash, by, account);
  }
  const std::uint64_t tag = (by & kDeleted) != 0 ? 0 : by + 1;
  if (tags == nullptr || !tags->set_tag(record, tag) || tag == 0) {
    return put_record({record.hash, by}, record.name);
  }
  present_->erase(key_of_record(record.hash, record.name));
  deleted_->erase(key_of_record(record.hash, record.name));
}

void LastWriters::erase_unnamed(std::uint64_t record) {
  if (in_records(record)) {
    if (!present_->erase(key_of_record(record, {}))) deleted_->erase(key_of_record(record, {}));
    return;
  }
  Bucket& bucket = buckets_[bucket_of(record)];
  const auto at = std::ranges::lower_bound(bucket, record, {}, &Written::record);
  if (at == bucket.end() || at->record != record) return;
  bucket.erase(at);
  --in_buckets_;
  dirty_.insert(bucket_of(record));
}

void LastWriters::note_in_bucket(std::uint64_t record, std::uint64_t by, const Account& account) {
  Bucket& bucket = buckets_[bucket_of(record)];
  const auto place = [&bucket, record] {
    return std::lower_bound(
        bucket.begin(), bucket.end(), record,
        [](const Written& one, std::uint64_t sought) { return one.record < sought; });
  };
  auto at = place();
  if (at != bucket.end() && at->record == record) {
    at->by = by;
  } else {
    const auto over = [&account](const Written& one) { return is_over(one, account); };
    in_buckets_ -= std::erase_if(bucket, over);
    bucket.insert(place(), {record, by});
    ++in_buckets_;
  }
  dirty_.insert(bucket_of(record));
}

bool LastWriters::is_over(const Written& one, const Account& account) {
  return (one.by & kDeleted) != 0 && account.is_settled(one.update());
}

void LastWriters::settle(const Account& account) {
  for (PageKey page = 0; page < kBuckets; ++page) {
    const auto over = [&account](const Written& one) { return is_over(one, account); };
    const std::size_t gone = std::erase_if(buckets_[page], over);
    in_buckets_ -= gone;
    if (gone > 0) dirty_.insert(page);
  }
  if (uses_records()) settle_records(0, deleted_->size(), account);
}

void LastWriters::put_record(const Written& one, BytesView name) {
  const bool deletes = (one.by & kDeleted) != 0;
  Bytes value;
  append_u64(value, one.by);
  (deletes ? present_ : deleted_)->erase(key_of_record(one.record, name));
  (deletes ? deleted_ : present_)->put(key_of_record(one.record, name), value);
}

void LastWriters::settle_records(std::uint64_t from, std::uint64_t most, const Account& account) {
  std::vector<std::pair<std::uint64_t, Bytes>> over;
  deleted_->scan(from, [&](RecordKey key) {
    if (is_over({0, read_u64(*deleted_->get(key), 0)}, account))
      over.emplace_back(key.position, key.name);
    return --most > 0;
  });
  for (const auto& [position, name] : over) deleted_->erase({position, name});
}

std::uint64_t LastWriters::unmoved_bytes() const { return in_buckets_ * kEntryBytes; }

// A bucket is spread over all positions, so each entry costs a leaf.
void LastWriters::move_to_records(std::uint64_t bytes) {
  constexpr std::uint64_t kCostOfEntry = 128;
  std::uint64_t cost = 0;
  for (PageKey page = 0; in_buckets_ > 0 && cost < bytes; ++page) {
    cost += buckets_[page].size() * kCostOfEntry;
    for (const Written& one : take_bucket(page)) put_record(one);
  }
}

std::optional<LastWriters::Written> LastWriters::find_record(std::uint64_t record,
                                                             BytesView name) const {
  auto value = present_->get(key_of_record(record, name));
  if (!value) value = deleted_->get(key_of_record(record, name));
  return value ? std::optional(Written{record, read_u64(*value, 0)}) : std::nullopt;
}

std::optional<LastWriters::Written> LastWriters::find(const RecordId& id) const {
  const std::uint64_t record = id.hash;
  if (!id.name.empty()) {
    if (const auto named = find_record(record, id.name)) return named;
  }
  if (in_records(record)) return find_record(record, {});
  const Bucket& bucket = buckets_[bucket_of(record)];
  const auto at = std::lower_bound(
      bucket.begin(), bucket.end(), record,
      [](const Written& one, std::uint64_t sought) { return one.record < sought; });
  return at != bucket.end() && at->record == record ? std::optional(*at) : std::nullopt;
}

// One that is over may have gone already.
std::optional<Node> LastWriters::writer(const RecordId& record, const Account& account,
                                        const NamesRecords* tags) const {
  if (const std::uint64_t tag = tags == nullptr ? 0 : tags->tag_of(record); tag != 0) {
    return std::max<Node>(tag - 1, of_all_.value_or(0));
  }
  const std::optional<Written> one = find(record);
  return one && !is_over(*one, account) ? one->update() : of_all_;
}

std::vector<Node> LastWriters::writers(const std::vector<RecordId>& records, const Account& account,
                                       const TraceableService& service) const {
  if (records.empty()) return {};
  const auto* tags = uses_tags(account) ? dynamic_cast<const NamesRecords*>(&service) : nullptr;
  std::vector<Node> found;
  for (const RecordId& record : records) {
    const auto update = writer(record, account, tags);
    if (update || account.past()) found.push_back(update ? *update : *account.past());
  }
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

bool LastWriters::all_before(Node end) const {
  if (of_all_ && *of_all_ >= end) return false;
  return std::all_of(buckets_.begin(), buckets_.end(), [end](const Bucket& bucket) {
    return std::all_of(bucket.begin(), bucket.end(),
                       [end](const Written& one) { return one.update() < end; });
  });
}

PageChanges LastWriters::collect() {
  PageChanges changes;
  for (const PageKey page : dirty_) {
    std::optional<Bytes>& encoded = changes[page];
    if (page == kOfAllPage) {
      if (of_all_) append_u64(encoded.emplace(), *of_all_);
      continue;
    }
    const Bucket& bucket = buckets_[page];
    if (bucket.empty()) continue;
    encoded.emplace().reserve(bucket.size() * kEntryBytes);
    for (const Written& one : bucket) {
      append_u64(*encoded, one.record);
      append_u64(*encoded, one.by);
    }
  }
  dirty_.clear();
  return changes;
}

void LastWriters::mark_all_changed() {
  for (PageKey page = 0; page < kPages; ++page) dirty_.insert(dirty_.end(), page);
}

bool LastWriters::load(const std::map<PageKey, Bytes>& pages) {
  for (PageKey page = 0; in_buckets_ > 0; ++page) take_bucket(page);
  of_all_.reset();
  dirty_.clear();
  return std::all_of(pages.begin(), pages.end(),
                     [this](const auto& page) { return load_page(page.first, page.second); });
}

bool LastWriters::load_changes(const PageChanges& pages) {
  for (const auto& [page, encoded] : pages) {
    if (page >= kPages) return false;
    if (page == kOfAllPage) {
      of_all_.reset();
    } else {
      take_bucket(page);
    }
    dirty_.erase(page);
    if (encoded && !load_page(page, *encoded)) return false;
  }
  return true;
}

// Accepts only what collect() writes.
bool LastWriters::load_page(PageKey page, BytesView encoded) {
  if (page == kOfAllPage && encoded.size() == 8) {
    of_all_ = read_u64(encoded, 0);
    return true;
  }
  if (page >= kBuckets || encoded.empty() || encoded.size() % kEntryBytes != 0) return false;
  Bucket& bucket = buckets_[page];
  bucket.reserve(encoded.size() / kEntryBytes);
  for (std::size_t at = 0; at < encoded.size(); at += kEntryBytes) {
    const Written one{read_u64(encoded, at), read_u64(encoded, at + 8)};
    if (bucket_of(one.record) != page) return false;
    if (!bucket.empty() && one.record <= bucket.back().record) return false;
    bucket.push_back(one);
    ++in_buckets_;
  }
  return true;
}

}  // namespace steward::audit
