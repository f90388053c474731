// What is affected, as somebody needs it who has to repair it: in which products, by which ways,
// and in which order to build again. Items are given by their own nodes; where a catalogue has no
// facts, ways lead through gates, too.
//
// Making it is O(nodes + dependencies). Not thread-safe.
#pragma once

#include <vector>

#include "accountability/verdicts.h"

namespace steward::accountability {

class Impact {
 public:
  // Both outlive it.
  Impact(const Catalogue& catalogue, const Verdicts& verdicts);

  // The affected ones of those that files are of. Where none says what it is of: the affected items
  // on which no other one rests.
  const std::vector<ItemIndex>& products() const { return products_; }
  bool are_products_declared() const { return are_products_declared_; }

  // The affected items. Each rests on those of lower levels only, and on its own circle.
  const std::vector<std::vector<ItemIndex>>& levels() const { return levels_; }

  // By what it is affected directly, the nearest to something corrupt first.
  const std::vector<Node>& rests_on(Node node) const { return rests_on_[node]; }

  using Way = std::vector<Node>;  // from an item to a corrupt one, through none twice
  struct Ways {
    std::vector<Way> ways;  // in the order of rests_on(), and then the shortest first
    bool are_all = true;
  };
  // The shortest through each of rests_on(), and others until there are `most`: their number may
  // double with each item.
  // All calls together give so many steps at most.
  static constexpr std::size_t kMostSteps = 4 << 20;
  Ways ways(ItemIndex item, std::size_t most) const;

 private:
  static constexpr std::uint32_t kFar = ~std::uint32_t{0};

  bool is_corrupt(Node node) const { return labels_.label(node) == Label::kCorrupt; }
  std::vector<Node> causes_of(Node node) const;  // in the graph
  void link_packages();
  void link_nodes();
  void measure();
  void find_levels();
  void find_products();
  bool may_list(std::size_t steps) const;
  bool walk(Node from, std::size_t most, std::vector<Way>& found) const;

  const Catalogue& catalogue_;
  const Verdicts& verdicts_;
  const Classification& labels_;
  std::vector<ItemIndex> affected_;
  std::vector<std::vector<Node>> rests_on_;  // by node
  std::vector<std::uint32_t> distance_;      // to something corrupt
  std::vector<ItemIndex> products_;
  bool are_products_declared_ = false;
  std::vector<std::vector<ItemIndex>> levels_;
  mutable std::vector<bool> is_on_way_;
  mutable std::size_t steps_left_ = kMostSteps;
};

}  // namespace steward::accountability
