#include "service/audit/legacy/writer_buckets.h"

#include <algorithm>
#include <utility>

namespace steward::audit {

std::optional<LastWrite> WriterBuckets::find(std::uint64_t record) const {
  const Bucket& bucket = buckets_[page_of(record)];
  const auto at = std::ranges::lower_bound(bucket, record, {}, &LastWrite::record);
  return at != bucket.end() && at->record == record ? std::optional(*at) : std::nullopt;
}

bool WriterBuckets::all_before(Node end) const {
  return std::ranges::all_of(buckets_, [end](const Bucket& bucket) {
    return std::ranges::all_of(bucket, [end](const LastWrite& one) { return one.update() < end; });
  });
}

void WriterBuckets::put(const LastWrite& write, const Account& account) {
  const PageKey page = page_of(write.record);
  Bucket& bucket = buckets_[page];
  const auto place = [&] {
    return std::ranges::lower_bound(bucket, write.record, {}, &LastWrite::record);
  };
  dirty_.insert(page);
  if (const auto at = place(); at != bucket.end() && at->record == write.record) {
    at->by = write.by;
    return;
  }
  drop_settled(page, account);
  bucket.insert(place(), write);
  ++size_;
}

void WriterBuckets::erase(std::uint64_t record) {
  Bucket& bucket = buckets_[page_of(record)];
  const auto at = std::ranges::lower_bound(bucket, record, {}, &LastWrite::record);
  if (at == bucket.end() || at->record != record) return;
  bucket.erase(at);
  --size_;
  dirty_.insert(page_of(record));
}

void WriterBuckets::drop_settled(const Account& account) {
  for (PageKey page = 0; page < kPages; ++page) drop_settled(page, account);
}

void WriterBuckets::drop_settled(PageKey page, const Account& account) {
  const std::size_t dropped =
      std::erase_if(buckets_[page], [&](const LastWrite& one) { return one.is_over(account); });
  size_ -= dropped;
  if (dropped > 0) dirty_.insert(page);
}

std::vector<LastWrite> WriterBuckets::take(std::uint64_t entries) {
  std::vector<LastWrite> taken;
  for (PageKey page = 0; size_ > 0 && taken.size() < entries; ++page) {
    const Bucket bucket = take_bucket(page);
    taken.insert(taken.end(), bucket.begin(), bucket.end());
  }
  return taken;
}

void WriterBuckets::clear() {
  for (PageKey page = 0; size_ > 0; ++page) take_bucket(page);
}

WriterBuckets::Bucket WriterBuckets::take_bucket(PageKey page) {
  size_ -= buckets_[page].size();
  if (!buckets_[page].empty()) dirty_.insert(page);
  return std::exchange(buckets_[page], {});
}

PageChanges WriterBuckets::collect() {
  PageChanges changes;
  for (const PageKey page : std::exchange(dirty_, {})) {
    std::optional<Bytes>& encoded = changes[page];
    const Bucket& bucket = buckets_[page];
    if (bucket.empty()) continue;
    encoded.emplace().reserve(bucket.size() * kEntryBytes);
    for (const LastWrite& one : bucket) {
      append_u64(*encoded, one.record);
      append_u64(*encoded, one.by);
    }
  }
  return changes;
}

void WriterBuckets::mark_all_changed() {
  for (PageKey page = 0; page < kPages; ++page) dirty_.insert(dirty_.end(), page);
}

bool WriterBuckets::load(PageKey page, std::optional<BytesView> encoded) {
  if (page >= kPages) return false;
  take_bucket(page);
  dirty_.erase(page);
  if (!encoded) return true;
  if (encoded->empty() || encoded->size() % kEntryBytes != 0) return false;
  Bucket& bucket = buckets_[page];
  bucket.reserve(encoded->size() / kEntryBytes);
  for (std::size_t at = 0; at < encoded->size(); at += kEntryBytes) {
    const LastWrite one{read_u64(*encoded, at), read_u64(*encoded, at + 8)};
    if (page_of(one.record) != page) return false;
    if (!bucket.empty() && one.record <= bucket.back().record) return false;
    bucket.push_back(one);
    ++size_;
  }
  return true;
}

}  // namespace steward::audit
