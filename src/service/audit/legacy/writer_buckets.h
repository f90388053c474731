// The last writers of records in clusters without Feature::kRecords. They are hashed into sorted
// buckets, and each bucket is a page of the replicated state. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "service/audit/account.h"
#include "steward/state_machine.h"

namespace steward::audit {

// The last update that wrote or deleted a record.
struct LastWrite {
  static constexpr std::uint64_t kDeleted = std::uint64_t{1} << 63;

  std::uint64_t record = 0;  // its hash
  std::uint64_t by = 0;      // the update, with kDeleted if that deleted the record

  Node update() const { return by & ~kDeleted; }
  // A deletion that is settled need not be remembered.
  bool is_over(const Account& account) const {
    return (by & kDeleted) != 0 && account.is_settled(update());
  }
};

class WriterBuckets {
 public:
  static constexpr PageKey kPages = 4096;

  WriterBuckets() : buckets_(kPages) {}

  // Whether the bucket of this record holds anything.
  bool is_occupied(std::uint64_t record) const { return !buckets_[page_of(record)].empty(); }
  std::optional<LastWrite> find(std::uint64_t record) const;
  bool all_before(Node end) const;
  std::uint64_t encoded_bytes() const { return size_ * kEntryBytes; }

  // A new entry drops the settled deletions of its bucket.
  void put(const LastWrite& write, const Account& account);
  void erase(std::uint64_t record);
  void drop_settled(const Account& account);
  // Empties the first buckets until they have given at least `entries`, or all are empty.
  std::vector<LastWrite> take(std::uint64_t entries);
  void clear();

  PageChanges collect();
  void mark_all_changed();
  // Replaces one bucket without marking it as changed. It accepts only what `collect` writes.
  bool load(PageKey page, std::optional<BytesView> encoded);

 private:
  using Bucket = std::vector<LastWrite>;
  static constexpr std::size_t kEntryBytes = 16;

  static PageKey page_of(std::uint64_t record) { return record % kPages; }
  Bucket take_bucket(PageKey page);
  void drop_settled(PageKey page, const Account& account);

  std::vector<Bucket> buckets_;
  std::uint64_t size_ = 0;
  std::set<PageKey> dirty_;
};

}  // namespace steward::audit
