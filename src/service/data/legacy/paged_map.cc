#include "service/data/legacy/paged_map.h"

#include <optional>

#include "common/byte_reader.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr std::size_t kLengthBytes = 4;

std::size_t entry_bytes(std::size_t key_size, std::size_t value_size) {
  return 2 * kLengthBytes + key_size + value_size;
}

}  // namespace

PageKey PagedMap::page_of(BytesView key) const {
  return static_cast<PageKey>(hash_of(hash_key_, key) >> 48) % kPages;
}

const Bytes* PagedMap::find(BytesView key) const {
  const Page& entries = pages_[page_of(key)].entries;
  const auto it = entries.find(key);
  return it == entries.end() ? nullptr : &it->second;
}

bool PagedMap::put(std::span<const Pair> pairs) {
  std::map<PageKey, std::size_t> grown;  // as if nothing were replaced: at most too careful
  for (const auto& [key, value] : pairs) {
    const PageKey page = page_of(key);
    const Page& entries = pages_[page].entries;
    const auto it = entries.find(key);
    const std::size_t replaced =
        it == entries.end() || pairs.size() > 1 ? 0 : entry_bytes(key.size(), it->second.size());
    std::size_t& bytes = grown.try_emplace(page, pages_[page].bytes - replaced).first->second;
    bytes += entry_bytes(key.size(), value.size());
    if (bytes > kMaxPageBytes) return false;
  }
  for (const auto& [key, value] : pairs) change(key, Bytes(value));
  return true;
}

// In place: it costs what is added, not what is there.
bool PagedMap::append(BytesView key, BytesView suffix) {
  const PageKey page = page_of(key);
  Bucket& bucket = pages_[page];
  const auto it = bucket.entries.find(key);
  if (it == bucket.entries.end()) {
    const Pair pair{key, suffix};
    return put({&pair, 1});
  }
  if (bucket.bytes + suffix.size() > kMaxPageBytes) return false;
  if (undo_) {
    undo_->emplace_back([name = Bytes(key), size = it->second.size()](PagedMap& map) {
      std::optional<Bytes> value = map.exchange(name, std::nullopt);
      value->resize(size);
      if (value->capacity() > 2 * size) value->shrink_to_fit();
      map.exchange(name, std::move(value));
    });
  }
  it->second += suffix;
  bucket.bytes += suffix.size();
  used_ += suffix.size();
  dirty_.insert(page);
  return true;
}

// Gives what was there; nullopt is no value. A short value does not inherit a long one's memory.
std::optional<Bytes> PagedMap::exchange(BytesView key, std::optional<Bytes> value) {
  const PageKey page = page_of(key);
  Bucket& bucket = pages_[page];
  const auto it = bucket.entries.lower_bound(key);
  const bool present = it != bucket.entries.end() && it->first == key;
  if (!present && !value) return std::nullopt;
  dirty_.insert(page);
  if (value) {
    bucket.bytes += entry_bytes(key.size(), value->size());
    used_ += key.size() + value->size();
  }
  if (!present) {
    if (bucket.entries.empty()) occupied_.insert(page);
    bucket.entries.emplace_hint(it, key, std::move(*value));
    ++size_;
    return std::nullopt;
  }
  bucket.bytes -= entry_bytes(key.size(), it->second.size());
  used_ -= key.size() + it->second.size();
  if (value) {
    it->second.swap(*value);
    return value;
  }
  Bytes old = std::move(it->second);
  bucket.entries.erase(it);
  --size_;
  if (bucket.entries.empty()) occupied_.erase(page);
  return old;
}

PagedMap::Bucket PagedMap::exchange_bucket(PageKey page, Bucket bucket) {
  const auto used = [](const Bucket& of) {
    return of.bytes - of.entries.size() * entry_bytes(0, 0);
  };
  used_ = used_ - used(pages_[page]) + used(bucket);
  size_ = size_ - pages_[page].entries.size() + bucket.entries.size();
  if (bucket.entries.empty()) {
    occupied_.erase(page);
  } else {
    occupied_.insert(page);
  }
  return std::exchange(pages_[page], std::move(bucket));
}

// Whether the key was there.
bool PagedMap::change(BytesView key, std::optional<Bytes> value) {
  std::optional<Bytes> old = exchange(key, std::move(value));
  const bool present = old.has_value();
  if (undo_) {
    undo_->emplace_back([name = Bytes(key), kept = std::move(old)](PagedMap& map) mutable {
      map.exchange(name, std::move(kept));
    });
  }
  return present;
}

bool PagedMap::erase(BytesView key) { return change(key, std::nullopt); }

void PagedMap::clear() {
  while (!occupied_.empty()) {
    const PageKey page = *occupied_.begin();
    Bucket old = exchange_bucket(page, {});
    dirty_.insert(page);
    if (!undo_) continue;
    undo_->emplace_back([page, kept = std::move(old)](PagedMap& map) mutable {
      map.exchange_bucket(page, std::move(kept));
    });
  }
}

std::uint64_t PagedMap::encoded_bytes() const { return used_ + size_ * entry_bytes(0, 0); }

PagedMap::Page PagedMap::take_first() {
  const PageKey page = *occupied_.begin();
  dirty_.insert(page);
  return exchange_bucket(page, {}).entries;
}

void PagedMap::end_transaction(bool keep) {
  const auto ended = std::exchange(undo_, std::nullopt);
  if (keep) return;
  for (auto step = ended->rbegin(); step != ended->rend(); ++step) (*step)(*this);
}

void PagedMap::mark_all_changed() {
  for (PageKey page = 0; page < kPages; ++page) dirty_.insert(dirty_.end(), page);
}

PageChanges PagedMap::collect() {
  PageChanges changes;
  for (const PageKey page : dirty_) {
    const Bucket& bucket = pages_[page];
    std::optional<Bytes>& encoded = changes[page];
    if (bucket.entries.empty()) continue;
    encoded.emplace().reserve(bucket.bytes);
    for (const auto& [key, value] : bucket.entries) {
      append_framed(*encoded, key);
      append_framed(*encoded, value);
    }
  }
  dirty_.clear();
  return changes;
}

bool PagedMap::load(const std::map<PageKey, Bytes>& pages) {
  *this = PagedMap(hash_key_);
  for (const auto& [page, encoded] : pages) {
    if (page < kPages && !load_page(page, encoded)) return false;
  }
  return true;
}

bool PagedMap::load_changes(const PageChanges& pages) {
  for (const auto& [page, encoded] : pages) {
    if (page >= kPages) break;
    exchange_bucket(page, {});
    dirty_.erase(page);
    if (encoded && !load_page(page, *encoded)) return false;
  }
  return true;
}

// Accepts only what collect() writes: strictly ascending keys of this page, within the limits.
bool PagedMap::load_page(PageKey page, BytesView encoded) {
  if (encoded.empty() || encoded.size() > kMaxPageBytes) return false;
  Bucket bucket;
  bucket.bytes = encoded.size();
  for (ByteReader reader(encoded); !reader.at_end();) {
    const BytesView key = reader.framed();
    const BytesView value = reader.framed();
    if (!reader.ok() || key.size() > limits::kMaxKeyBytes || page_of(key) != page) return false;
    if (value.size() > limits::kMaxValueBytes) return false;
    if (!bucket.entries.empty() && key <= bucket.entries.rbegin()->first) return false;
    bucket.entries.emplace_hint(bucket.entries.end(), key, value);
  }
  exchange_bucket(page, std::move(bucket));
  return true;
}

}  // namespace steward::kv
