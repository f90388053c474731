// What all verbs say of the items of a catalogue under a set of marks: the labels of a
// Classification, with circles as wholes and the second degree where there is one. And a third
// answer beside affected and not affected: an item is *unknown* if it would be tainted, were all
// incomplete items bad, and all that are marked as doubtful. The parts of a corrupt item are
// corrupt, and those of a doubtful one are doubtful.
//
// Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "accountability/catalogue.h"

namespace steward::accountability {

// Of a cluster's client by this name: whether it is one user (Classification::Remembers).
bool is_one_user(std::string_view client);

// The own nodes of those that are.
std::vector<Node> incomplete_nodes(const Catalogue& catalogue);

class Verdicts {
 public:
  // The catalogue outlives them. Refuses what Classification::mark() does.
  static Result<Verdicts> of(const Catalogue& catalogue, const std::vector<Mark>& marks);

  Label of_item(ItemIndex item) const;
  Label of_node(Node node) const;  // the own one of an item in a circle says less than that

  bool has_marks() const { return has_marks_; }
  const Classification& labels() const { return labels_; }
  // Those that explain why something is unknown.
  const Classification& at_worst() const { return at_worst_ ? *at_worst_ : labels_; }

 private:
  explicit Verdicts(const Catalogue& catalogue) : catalogue_(catalogue), labels_(catalogue.graph) {}

  const Catalogue& catalogue_;
  bool has_marks_ = false;
  Classification labels_;
  std::optional<Classification> at_worst_;  // where something is incomplete
};

}  // namespace steward::accountability
