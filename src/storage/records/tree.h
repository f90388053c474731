// Records in a Merkle tree over ranges of positions: what steward::Records is. A range is a leaf if
// its records are few enough (leaf.h), and else is split in four, so the tree and its digest follow
// from the records alone. A change copies the way from the root to its leaf. Not thread-safe.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "storage/records/forest.h"
#include "storage/records/leaf.h"

namespace steward::records {

class Tree {
 public:
  explicit Tree(std::shared_ptr<Forest> forest, Root root = {});
  Tree(const Tree& other) : Tree(other.forest_, other.root_) {}
  Tree& operator=(const Tree& other);
  ~Tree() { forest_->trees_.erase(number_); }

  // --- as in steward::Records
  std::optional<Bytes> get(RecordKey key, std::size_t offset = 0,
                           std::size_t count = Bytes::npos) const;
  std::optional<std::size_t> length(RecordKey key) const;
  std::uint64_t tag(RecordKey key) const;
  using Visit = std::function<bool(RecordKey)>;
  void scan(std::uint64_t from, const Visit& visit) const { scan(root_.link, {}, from, visit); }
  void put(RecordKey key, BytesView value) { change({key, Change::kPut, value}); }
  void append(RecordKey key, BytesView suffix) { change({key, Change::kAppend, suffix}); }
  bool erase(RecordKey key);
  bool set_tag(RecordKey key, std::uint64_t tag);
  std::uint64_t size() const { return root_.records; }
  std::uint64_t bytes() const { return root_.bytes; }
  std::uint64_t stored_bytes() const { return root_.stored_bytes(); }
  // As in Forest, for the path to this position.
  void read_ahead(std::uint64_t position, const Asker& asker = {}) const {
    forest_->read_ahead(root_.link, {}, {.first = position, .last = position, .asker = asker});
  }

  // --- as a whole
  const Root& write();  // all of it is on the tape then
  void become(Root root) { root_ = std::move(root); }

  // The link of this range, all above which are branches, to be changed at will (range_fetch.h).
  Link& graft(Range range, std::size_t bytes);
  Node& open(Link& link, Range range);  // to be changed; a leaf, where there was nothing

 private:
  friend class Forest;

  struct Change {
    RecordKey key;
    enum { kPut, kAppend, kErase, kTag } kind;
    BytesView value;
    std::uint64_t tag = 0;
  };

  // This describes the changes since the last spill. Its sizes are estimates.
  struct Unwritten {
    std::size_t weight = 0;  // This is the bytes to be written, of which uncached ones count more.
    std::size_t memory = 0;
    std::size_t changes = 0;
    std::size_t rewrites = 0;  // So many of the changes found their leaf unwritten.
    std::uint64_t last_position = 0;

    void add(std::size_t bytes);
    void count_change(std::uint64_t position, bool is_rewrite);
    bool is_due() const;
  };

  std::shared_ptr<const Node> leaf_of(RecordKey key, Range& range) const;
  bool scan(const Link& link, Range range, std::uint64_t from, const Visit& visit) const;
  void change(const Change& change);
  bool change(Link& link, Range range, const Change& change);
  void change_leaf(Node& leaf, Range range, const Change& change);
  std::vector<Link> overwrite_chunks(std::span<const Link> old, BytesView& value);
  void split(Node& leaf, Range range);
  bool join(Link& link, Range range);
  void spill();
  void spill(Link& link, unsigned depth);

  std::shared_ptr<Forest> forest_;
  std::uint64_t number_;
  Root root_;
  Unwritten unwritten_;
};

}  // namespace steward::records
