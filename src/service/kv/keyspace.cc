#include "service/kv/keyspace.h"

#include <algorithm>
#include <bit>

namespace steward::kv {
namespace {

// It follows the pages of the buckets, and is absent without a limit.
constexpr PageKey kLimitPage = Keyspace::kBuckets;

PageKey bucket_at(std::uint64_t position) {
  return static_cast<PageKey>(position >> Keyspace::kBucketShift);
}

}  // namespace

std::optional<RecordKey> Keyspace::in_records(BytesView key) const {
  if (!records_) return std::nullopt;
  const std::uint64_t position = std::rotl(hash(key), 4);
  if (buckets_.occupied().contains(bucket_at(position))) return std::nullopt;
  return RecordKey{position, key};
}

std::optional<Bytes> Keyspace::get(BytesView key) const {
  if (const auto record = in_records(key)) return records_->get(*record);
  const Bytes* value = buckets_.find(key);
  return value == nullptr ? std::nullopt : std::optional(*value);
}

std::optional<std::size_t> Keyspace::length(BytesView key) const {
  if (const auto record = in_records(key)) return records_->length(*record);
  const Bytes* value = buckets_.find(key);
  return value == nullptr ? std::nullopt : std::optional(value->size());
}

void Keyspace::scan(std::uint64_t from, const std::function<bool(RecordKey)>& visit) const {
  const std::set<PageKey>& occupied = buckets_.occupied();
  for (auto bucket = occupied.lower_bound(bucket_at(from));; ++bucket) {
    const PageKey end = bucket == occupied.end() ? PagedMap::kPages : *bucket;
    bool goes_on = true;
    const auto before_it = [&](RecordKey key) {
      return bucket_at(key.position) < end && (goes_on = visit(key));
    };
    if (records_) records_->scan(from, before_it);
    if (!goes_on || bucket == occupied.end()) return;
    from = std::uint64_t{*bucket} << kBucketShift;
    for (const auto& [key, value] : buckets_.page(*bucket)) {
      if (!visit({from, key})) return;
    }
  }
}

// Buckets first: only they refuse anything.
bool Keyspace::put(std::span<const Pair> pairs) {
  std::vector<Pair> in_buckets;
  std::ranges::copy_if(pairs, std::back_inserter(in_buckets),
                       [this](const Pair& pair) { return !in_records(pair.first); });
  if (!buckets_.put(in_buckets)) return false;
  for (const auto& [key, value] : pairs) {
    if (const auto record = in_records(key)) records_->put(*record, value);
  }
  return true;
}

bool Keyspace::append(BytesView key, BytesView suffix) {
  const auto record = in_records(key);
  if (record) records_->append(*record, suffix);
  return record || buckets_.append(key, suffix);
}

bool Keyspace::erase(BytesView key) {
  const auto record = in_records(key);
  return record ? records_->erase(*record) : buckets_.erase(key);
}

void Keyspace::clear() {
  buckets_.clear();
  if (records_) records_->clear();
}

std::uint64_t Keyspace::tag(BytesView key) const {
  const auto record = in_records(key);
  return record ? records_->tag(*record) : 0;
}

bool Keyspace::set_tag(BytesView key, std::uint64_t tag) {
  const auto record = in_records(key);
  return record && records_->set_tag(*record, tag);
}

void Keyspace::move_to_records(std::uint64_t bytes) {
  const std::uint64_t left = unmoved_bytes() - std::min(bytes, unmoved_bytes());
  while (unmoved_bytes() > left) {
    for (const auto& [key, value] : buckets_.take_first()) records_->put(*in_records(key), value);
  }
}

// --- the limit

MemoryFigures Keyspace::memory() const {
  return {buckets_.used_bytes() + (records_ ? records_->bytes() : 0), limit_};
}

void Keyspace::set_limit(std::uint64_t bytes) {
  limit_ = bytes;
  limit_changed_ = true;
}

bool Keyspace::has_room(std::uint64_t more) const {
  const auto [used, limit] = memory();
  return limit == 0 || transaction_ || more == 0 || used + more <= limit;
}

bool Keyspace::has_room(std::span<const Pair> pairs) const {
  std::uint64_t added = 0;
  for (const auto& [key, value] : pairs) added += key.size() + value.size();
  if (has_room(added)) return true;
  std::uint64_t replaced = 0;
  std::set<BytesView> later;
  for (auto it = pairs.rbegin(); it != pairs.rend(); ++it) {
    const auto& [key, value] = *it;
    if (!later.insert(key).second) {
      replaced += key.size() + value.size();
    } else if (const auto old = length(key)) {
      replaced += key.size() + *old;
    }
  }
  return has_room(added - std::min(added, replaced));
}

void Keyspace::begin_transaction() {
  transaction_ = Before{memory().used, records_};
  buckets_.begin_transaction();
}

bool Keyspace::end_transaction(bool keep) {
  const auto [used, limit] = memory();
  const bool fits = keep && (limit == 0 || used <= std::max(limit, transaction_->used));
  buckets_.end_transaction(fits);
  if (!fits) records_ = transaction_->records;
  transaction_.reset();
  return fits;
}

// --- pages

void Keyspace::adopt_hash_key(BytesView key) {
  hash_key_ = first_key_;
  if (key.size() == hash_key_.size()) std::ranges::copy(key, hash_key_.begin());
  buckets_ = PagedMap(hash_key_);
}

PageChanges Keyspace::collect() {
  PageChanges changes = buckets_.collect();
  if (std::exchange(limit_changed_, false)) {
    std::optional<Bytes>& encoded = changes[kLimitPage];
    if (limit_ != 0) append_u64(encoded.emplace(), limit_);
  }
  return changes;
}

void Keyspace::mark_all_changed() {
  buckets_.mark_all_changed();
  limit_changed_ = true;
}

bool Keyspace::load(const std::map<PageKey, Bytes>& pages) {
  limit_ = 0;
  limit_changed_ = false;
  if (!buckets_.load(pages) || pages.upper_bound(kLimitPage) != pages.end()) return false;
  return !pages.contains(kLimitPage) || load_limit(pages.at(kLimitPage));
}

bool Keyspace::load_changes(const PageChanges& pages) {
  if (!buckets_.load_changes(pages) || pages.upper_bound(kLimitPage) != pages.end()) return false;
  const auto limit = pages.find(kLimitPage);
  if (limit == pages.end()) return true;
  limit_ = 0;
  limit_changed_ = false;
  return !limit->second || load_limit(*limit->second);
}

bool Keyspace::load_limit(BytesView encoded) {
  limit_ = encoded.size() == sizeof limit_ ? read_u64(encoded, 0) : 0;
  return limit_ != 0;
}

}  // namespace steward::kv
