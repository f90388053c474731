// The service's data below rules 4: keys and values hashed into 4096 buckets. A bucket is a page of
// the replicated state, held sorted, so that equal contents give equal bytes. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "service/request/key_hash.h"
#include "steward/state_machine.h"

namespace steward::kv {

class PagedMap {
 public:
  using Page = std::map<Bytes, Bytes, std::less<>>;
  using Pair = std::pair<BytesView, BytesView>;
  static constexpr PageKey kPages = 4096;
  // A page must fit into one message of a state transfer, and its keys into one reply of SCAN.
  static constexpr std::size_t kMaxPageBytes = 7 << 20;

  explicit PagedMap(const HashKey& hash_key) : hash_key_(hash_key), pages_(kPages) {}

  const Bytes* find(BytesView key) const;

  // Stores all pairs, later ones winning, or nothing: false when a page would grow too large.
  [[nodiscard]] bool put(std::span<const Pair> pairs);
  [[nodiscard]] bool append(BytesView key, BytesView suffix);  // likewise
  bool erase(BytesView key);                                   // whether it was there
  void clear();

  Page take_first();  // of the occupied ones

  std::uint64_t used_bytes() const { return used_; }  // of keys and values
  std::uint64_t encoded_bytes() const;

  void begin_transaction() { undo_.emplace(); }
  void end_transaction(bool keep);

  const Page& page(PageKey key) const { return pages_[key].entries; }
  const std::set<PageKey>& occupied() const { return occupied_; }  // pages that are not empty
  std::uint64_t size() const { return size_; }

  // As in steward::StateMachine. Loading ignores the pages from kPages on.
  PageChanges collect();
  void mark_all_changed();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);

 private:
  struct Bucket {
    Page entries;
    std::size_t bytes = 0;  // of the encoding
  };

  PageKey page_of(BytesView key) const;
  std::optional<Bytes> exchange(BytesView key, std::optional<Bytes> value);
  Bucket exchange_bucket(PageKey page, Bucket bucket);
  bool change(BytesView key, std::optional<Bytes> value);
  bool load_page(PageKey page, BytesView encoded);

  HashKey hash_key_;
  std::vector<Bucket> pages_;
  std::set<PageKey> dirty_;
  std::set<PageKey> occupied_;
  std::uint64_t size_ = 0;
  std::uint64_t used_ = 0;
  // It is present within a transaction. Old values are moved here, and never copied.
  std::optional<std::vector<std::function<void(PagedMap&)>>> undo_;
};

}  // namespace steward::kv
