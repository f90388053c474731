// A tree as a map from keys to values, in the order of the keys. It is a view, which the tree and
// the draft outlive. No argument may point into the tree. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "common/check.h"
#include "service/data/ordered_tree.h"

namespace steward::kv {

class SortedMap {
 public:
  SortedMap(OrderedTree& tree, Draft& draft) : tree_(&tree), draft_(&draft) {}

  // Places, cells and their texts are valid until the tree changes.
  OrderedTree::Place place_of(BytesView key) const {
    draft_->charge(key.size());
    return tree_->find(key);
  }
  std::optional<Cell> find(BytesView key) const { return place_of(key).entry; }
  std::optional<Cell> at(std::uint64_t rank) const { return tree_->at(rank).entry; }
  BytesView whole(const Text& text) const { return draft_->whole(text); }
  void walk(Ranks ranks, const OrderedTree::Visit& visit) const { tree_->walk(ranks, visit); }

  std::uint64_t size() const { return tree_->size(); }
  std::uint64_t levels() const { return tree_->root().level() + 1U; }
  std::uint64_t count_below(BytesView key) const { return tree_->rank_of(place_of(key)); }
  // The prefix begins with a byte below 0xff.
  Ranks beginning_with(Bytes prefix) const {
    const std::uint64_t first = count_below(prefix);
    while (prefix.ends_with('\xff')) prefix.pop_back();
    STEWARD_CHECK(!prefix.empty());
    prefix.back() = static_cast<char>(static_cast<std::uint8_t>(prefix.back()) + 1);
    return {first, count_below(prefix) - first};
  }

  // Returns whether the key is new.
  bool put(BytesView key, BytesView value) { return put(place_of(key), key, value); }
  bool put(const OrderedTree::Place& place, BytesView key, BytesView value) {
    place.entry ? tree_->set_value(place, value) : tree_->insert(place, key, value);
    return !place.entry;
  }
  // Returns whether the key was there.
  bool erase(BytesView key) {
    const OrderedTree::Place place = place_of(key);
    if (place.entry) tree_->erase({tree_->rank_of(place), 1});
    return place.entry.has_value();
  }
  void erase(Ranks ranks) { tree_->erase(ranks); }

 private:
  OrderedTree* tree_;
  Draft* draft_;
};

}  // namespace steward::kv
