#include "service/data/keyspace.h"

#include <algorithm>
#include <bit>
#include <ranges>

#include "common/check.h"
#include "common/split_mix.h"
#include "service/data/bounded_records.h"
#include "service/data/head.h"
#include "service/request/request_limits.h"

namespace steward::kv {
namespace {

// It follows the pages of the buckets. It holds the limit, and then the work factor unless that is
// 1. It is absent if neither is set.
constexpr PageKey kLimitPage = Keyspace::kBuckets;

PageKey bucket_at(std::uint64_t position) {
  return static_cast<PageKey>(position >> Keyspace::kBucketShift);
}

}  // namespace

std::optional<RecordKey> Keyspace::in_records(BytesView key) const {
  if (!trees_) return std::nullopt;
  const RecordKey place = place_of(key);
  if (buckets_.occupied().contains(bucket_at(place.position))) return std::nullopt;
  return place;
}

RecordKey Keyspace::place_of(BytesView key) const { return {std::rotl(hash(key), 4), key}; }

std::optional<Bytes> Keyspace::get(BytesView key, std::size_t offset, std::size_t count) const {
  return has_expired(key) ? std::nullopt : stored_value(key, offset, count);
}

std::optional<std::size_t> Keyspace::length(BytesView key) const {
  return has_expired(key) ? std::nullopt : stored_length(key);
}

std::optional<Bytes> Keyspace::stored_value(BytesView key, std::size_t offset,
                                            std::size_t count) const {
  if (const auto record = in_records(key)) return trees_->values.get(*record, offset, count);
  const Bytes* value = buckets_.find(key);
  if (value == nullptr) return std::nullopt;
  return value->substr(std::min(offset, value->size()), count);
}

std::optional<std::size_t> Keyspace::stored_length(BytesView key) const {
  if (const auto record = in_records(key)) return trees_->values.length(*record);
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
    if (trees_) trees_->values.scan(from, before_it);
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
    before_change(key);
    tell(Write::kBeforeStore, key);
    drop_collection(key, OldNodes::kDiscard);
    if (const auto record = in_records(key)) trees_->values.put(*record, value);
    if (has_expired(key)) trees_->deadlines.set(place_of(key), std::nullopt);
    note_write(Write::kPut, key, value);
  }
  return true;
}

bool Keyspace::append(BytesView key, BytesView suffix) {
  if (has_expired(key)) {
    const Pair pair{key, suffix};
    return put({&pair, 1});
  }
  const auto record = in_records(key);
  before_change(key);
  tell(Write::kBeforeStore, key);
  if (record) trees_->values.append(*record, suffix);
  if (!record && !buckets_.append(key, suffix)) return false;
  note_write(Write::kAppend, key);
  return true;
}

// An expired key stays, because its tag has to be passed on when it is removed.
bool Keyspace::erase(BytesView key, OldNodes old_nodes) {
  if (has_expired(key) || !erase_value(key, old_nodes)) return false;
  note_write(Write::kErase, key);
  return true;
}

bool Keyspace::erase_value(BytesView key, OldNodes old_nodes) {
  before_change(key);
  drop_collection(key, old_nodes);
  if (has_deadlines()) trees_->deadlines.set(place_of(key), std::nullopt);
  const auto record = in_records(key);
  return record ? trees_->values.erase(*record) : buckets_.erase(key);
}

void Keyspace::clear() {
  STEWARD_CHECK(!keeps_history());
  ++changes_;
  buckets_.clear();
  if (!trees_) return;
  trees_->values.clear();
  trees_->deadlines.clear();
  trees_->nodes.clear();
  trees_->collections = 0;
  tell(Write::kClear, {});
}

void Keyspace::before_change(BytesView key, bool is_of_value) const {
  if (history_of(key) == nullptr) return;
  STEWARD_CHECK(recorder_ != nullptr);
  recorder_->before_change(key, is_of_value);
}

void Keyspace::note_write(Write write, BytesView key, BytesView value) {
  tell(write, key, value);
  ++changes_;
  if (trees_ && trees_->versions.size() > 0) trees_->versions.erase(place_of(key));
}

std::uint64_t Keyspace::tag(BytesView key) const {
  const auto record = in_records(key);
  return record ? trees_->values.tag(*record) & kTagMask : 0;
}

bool Keyspace::set_tag(BytesView key, std::uint64_t tag) {
  const auto record = in_records(key);
  const auto type = static_cast<std::uint64_t>(stored_type(key));
  return record && trees_->values.set_tag(*record, type << kTagBits | tag);
}

void Keyspace::move_to_records(std::uint64_t bytes) {
  const std::uint64_t left = unmoved_bytes() - std::min(bytes, unmoved_bytes());
  while (unmoved_bytes() > left) {
    for (const auto& [key, value] : buckets_.take_first()) trees_->values.put(place_of(key), value);
  }
}

// --- collections

KeyType Keyspace::stored_type(BytesView key) const {
  if (!has_collections()) return KeyType::kString;
  return static_cast<KeyType>(trees_->values.tag(place_of(key)) >> kTagBits);
}

std::optional<KeyType> Keyspace::type(BytesView key) const {
  const KeyType stored = stored_type(key);
  const bool exists = stored == KeyType::kString ? length(key).has_value() : !has_expired(key);
  return exists ? std::optional(stored) : std::nullopt;
}

void Keyspace::put_collection(BytesView key, KeyType type, BytesView head, OldNodes old_nodes) {
  before_change(key);
  tell(Write::kBeforeStore, key);
  const RecordKey place = place_of(key);
  const bool had_expired = has_expired(key);
  if (had_expired) trees_->deadlines.set(place, std::nullopt);
  if (had_expired || old_nodes == OldNodes::kDiscard) drop_collection(key, OldNodes::kDiscard);
  trees_->values.put(place, head);
  const bool is_new = stored_type(key) == KeyType::kString;
  if (is_new) {
    ++trees_->collections;
    trees_->values.set_tag(place, static_cast<std::uint64_t>(type) << kTagBits | tag(key));
  }
  note_write(Write::kPutCollection, key, is_new ? type_name(type) : "");
}

// The head stays as a string, which the caller replaces or erases.
void Keyspace::drop_collection(BytesView key, OldNodes old_nodes) {
  const KeyType type = stored_type(key);
  if (type == KeyType::kString) return;
  if (type == KeyType::kStream) wake_readers(key);
  const RecordKey place = place_of(key);
  if (old_nodes == OldNodes::kDiscard) {
    std::vector<RecordNumber> below;
    Head::decode(*trees_->values.get(place)).root.add_references(below);
    trees_->nodes.discard(below);
  }
  trees_->values.set_tag(place, tag(key));
  --trees_->collections;
}

// --- deadlines

void Keyspace::advance_time(UnixMs now) { time_ = std::max(time_, now); }

bool Keyspace::has_expired(BytesView key) const {
  const auto end = deadline(key);
  if (!end) return false;
  if (*end < time_) return true;
  if (*end > own_.time) return false;
  own_.latest_hidden = std::max(own_.latest_hidden, *end);
  return true;
}

std::optional<UnixMs> Keyspace::deadline(BytesView key) const {
  return has_deadlines() ? trees_->deadlines.of(place_of(key)) : std::nullopt;
}

void Keyspace::set_deadline(BytesView key, std::optional<UnixMs> deadline) {
  if (!deadline && !has_deadlines()) return;
  before_change(key, /*is_of_value=*/false);
  trees_->deadlines.set(place_of(key), deadline);
  note_write(deadline ? Write::kSetDeadline : Write::kDropDeadline, key);
  // A reader may have missed the stream because the old deadline had passed by its own clock.
  if (observer_ != nullptr && stored_type(key) == KeyType::kStream) wake_readers(key);
}

// It is no write: the key has been missing since it expired.
std::uint64_t Keyspace::remove(BytesView expired) {
  const std::uint64_t last_tag = tag(expired);
  tell(Write::kExpire, expired);
  erase_value(expired, OldNodes::kDiscard);
  return last_tag;
}

// --- versions

// The lowest bit says whether the key exists, so that expiry and clear() change the version too.
std::uint64_t Keyspace::watch(BytesView key) {
  auto encoded = trees_->versions.get(place_of(key));
  if (!encoded) {
    append_u64(encoded.emplace(), ++versions_given_);
    put_bounded(trees_->versions, place_of(key), *encoded, kMaxWatched, mix(versions_given_));
  }
  return 2 * read_u64(*encoded, 0) + (length(key) ? 1 : 0);
}

bool Keyspace::has_version(BytesView key, std::uint64_t version) const {
  const auto encoded = trees_->versions.get(place_of(key));
  return encoded && version == 2 * read_u64(*encoded, 0) + (length(key) ? 1 : 0);
}

void Keyspace::continue_from(const Keyspace& live) {
  set_limit(live.limit_);
  set_work_factor(live.work_factor_);
  time_ = live.time_;
  versions_given_ = live.versions_given_;
  saved_counters_.reset();
  if (trees_) trees_->history = live.history();
}

Bytes Keyspace::lasting_state() const {
  Bytes lasting;
  append_u64(lasting, time_);
  append_u64(lasting, versions_given_);
  return lasting;
}

void Keyspace::continue_after_restore(BytesView lasting, RulesOf /*kept*/) {
  time_ = std::max(time_, read_u64(lasting, 0));
  versions_given_ = std::max(versions_given_, read_u64(lasting, sizeof time_));
  saved_counters_.reset();
  trees_->versions.clear();
}

// --- the limit

MemoryFigures Keyspace::memory() const {
  return {buckets_.used_bytes() + (trees_ ? trees_->values.bytes() + nodes().bytes() : 0), limit_};
}

void Keyspace::set_limit(std::uint64_t bytes) {
  limit_ = bytes;
  limit_changed_ = true;
}

void Keyspace::set_work_factor(std::uint32_t factor) {
  work_factor_ = factor;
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
  for (const auto& [key, value] : std::views::reverse(pairs)) {
    if (!later.insert(key).second) {
      replaced += key.size() + value.size();
    } else if (const auto old = length(key)) {
      replaced += key.size() + *old;
    }
  }
  return has_room(added - std::min(added, replaced));
}

void Keyspace::begin_transaction() {
  transaction_ = Before{memory().used, trees_};
  buckets_.begin_transaction();
}

bool Keyspace::end_transaction(bool keep) {
  const auto [used, limit] = memory();
  const bool fits = keep && (limit == 0 || used <= std::max(limit, transaction_->used) ||
                             used - limit <= transaction_->reserve);
  buckets_.end_transaction(fits);
  if (!fits) trees_ = transaction_->trees;
  transaction_.reset();
  return fits;
}

// --- pages

void Keyspace::adopt_hash_key(BytesView key) {
  hash_key_ = first_key_;
  if (key.size() == hash_key_.size()) std::ranges::copy(key, hash_key_.begin());
  buckets_ = PagedMap(hash_key_);
}

std::vector<Records*> Keyspace::records_of_state() {
  Deadlines& deadlines = trees_->deadlines;
  return {&trees_->values, &deadlines.attributes(), &deadlines.index(), &trees_->versions};
}

std::vector<Records*> Keyspace::records_by_key() {
  return {&trees_->values, &trees_->deadlines.attributes(), &trees_->versions};
}

PageChanges Keyspace::collect() {
  PageChanges changes = buckets_.collect();
  if (std::exchange(limit_changed_, false)) {
    std::optional<Bytes>& encoded = changes[kLimitPage];
    if (limit_ != 0 || work_factor_ > 1) append_u64(encoded.emplace(), limit_);
    if (work_factor_ > 1) append_u64(*encoded, work_factor_);
  }
  if (const Bytes now = counters_page(); std::exchange(saved_counters_, now) != now) {
    changes[kCountersPage] = now.empty() ? std::nullopt : std::optional(now);
  }
  // Once a store has this page, only a restore takes it away.
  if (const Bytes now = trees_ ? history().page() : ""; std::exchange(saved_history_, now) != now) {
    changes[kHistoryPage] = now;
  }
  return changes;
}

// It has none, two or all five of its numbers.
Bytes Keyspace::counters_page() const {
  const bool has_all = has_collections() || (trees_ && nodes().counters().records_made > 0);
  Bytes page;
  if (!has_all && time_ == 0 && versions_given_ == 0) return page;
  append_u64(page, time_);
  append_u64(page, versions_given_);
  if (!has_all) return page;
  append_u64(page, trees_->collections);
  append_u64(page, nodes().counters().records_made);
  append_u64(page, nodes().counters().garbage_lists);
  return page;
}

void Keyspace::mark_all_changed() {
  buckets_.mark_all_changed();
  limit_changed_ = true;
  saved_counters_.reset();
  saved_history_.clear();
}

bool Keyspace::load(const std::map<PageKey, Bytes>& pages) {
  const auto page = [&pages](PageKey key) {
    return pages.contains(key) ? std::optional<BytesView>(pages.at(key)) : std::nullopt;
  };
  return buckets_.load(pages) && load_counters(page(kCountersPage)) &&
         load_limit(page(kLimitPage)) && load_history(page(kHistoryPage));
}

bool Keyspace::load_changes(const PageChanges& pages) {
  if (!buckets_.load_changes(pages)) return false;
  if (pages.contains(kCountersPage) && !load_counters(pages.at(kCountersPage))) return false;
  if (pages.contains(kHistoryPage) && !load_history(pages.at(kHistoryPage))) return false;
  return !pages.contains(kLimitPage) || load_limit(pages.at(kLimitPage));
}

bool Keyspace::load_counters(std::optional<BytesView> encoded) {
  constexpr std::size_t kWidth = sizeof(std::uint64_t);
  const BytesView page = encoded.value_or("");
  if (encoded && page.size() != 2 * kWidth && (!trees_ || page.size() != 5 * kWidth)) return false;
  const auto number = [page](std::size_t index) {
    return index * kWidth < page.size() ? read_u64(page, index * kWidth) : 0;
  };
  time_ = number(0);
  versions_given_ = number(1);
  if (trees_) {
    trees_->collections = number(2);
    nodes().counters() = {.records_made = number(3), .garbage_lists = number(4)};
  }
  saved_counters_ = counters_page();
  return true;
}

bool Keyspace::load_history(std::optional<BytesView> encoded) {
  saved_history_ = encoded.value_or("");
  return trees_ ? history().load(saved_history_) : !encoded;
}

bool Keyspace::load_limit(std::optional<BytesView> encoded) {
  const BytesView page = encoded.value_or("");
  const bool has_factor = page.size() == 2 * sizeof limit_;
  const std::uint64_t factor = has_factor ? read_u64(page, sizeof limit_) : 1;
  if (has_factor && (factor < 2 || factor > kMaxWorkFactor)) return false;
  limit_ = has_factor || page.size() == sizeof limit_ ? read_u64(page, 0) : 0;
  work_factor_ = static_cast<std::uint32_t>(factor);
  limit_changed_ = false;
  return !encoded || has_factor || limit_ != 0;
}

}  // namespace steward::kv
