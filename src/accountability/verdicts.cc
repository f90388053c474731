#include "accountability/verdicts.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "accountability/unknown_past.h"

namespace steward::accountability {
namespace {

// Marks for all parts of these items, and for the parts of those, unless they are cleared.
std::vector<Mark> marks_of_parts(const Catalogue& catalogue, const Classification& labels,
                                 std::vector<ItemIndex> wholes) {
  std::vector<Mark> marks;
  std::vector<bool> is_done(catalogue.facts.size());
  while (!wholes.empty()) {
    const ItemIndex whole = wholes.back();
    wholes.pop_back();
    for (const ItemIndex part : catalogue.facts[whole].parts) {
      const Item& item = catalogue.items[part];
      if (is_done[part] || labels.is_marked(item.whole, MarkKind::kCleared)) continue;
      is_done[part] = true;
      wholes.push_back(part);
      marks.push_back(honest_bad(item.own));
    }
  }
  return marks;
}

}  // namespace

bool is_one_user(std::string_view client) {
  const std::size_t slash = client.find('/');
  return slash == std::string_view::npos || client.substr(slash + 1) != kApartUser;
}

std::vector<Node> incomplete_nodes(const Catalogue& catalogue) {
  std::vector<Node> nodes;
  for (ItemIndex item = 0; item < catalogue.facts.size(); ++item) {
    if (catalogue.facts[item].is_incomplete) nodes.push_back(catalogue.items[item].own);
  }
  return nodes;
}

Result<Verdicts> Verdicts::of(const Catalogue& catalogue, const std::vector<Mark>& marks) {
  Verdicts out(catalogue);
  out.has_marks_ = !marks.empty();
  std::vector<Mark> sure;
  std::set<Node> doubtful;
  for (const Mark& mark : marks) {
    if (mark.kind == MarkKind::kDoubtful) {
      doubtful.insert(mark.node);
    } else {
      sure.push_back(mark);
    }
  }
  if (Status status = out.labels_.mark_all(sure); !status) return status.error();
  if (catalogue.origin == Origin::kCluster) {
    out.labels_.follow_exposure(
        [&catalogue](Client client) { return is_one_user(catalogue.clients[client]); });
  }
  std::vector<Mark> worst;
  std::vector<ItemIndex> bad_wholes;
  std::vector<ItemIndex> doubtful_wholes;
  for (ItemIndex i = 0; i < catalogue.facts.size(); ++i) {
    const Item& item = catalogue.items[i];
    if (out.labels_.label(item.own) == Label::kCorrupt) bad_wholes.push_back(i);
    const bool is_doubtful = doubtful.contains(item.own);
    if (!is_doubtful && !catalogue.facts[i].is_incomplete) continue;
    if (out.labels_.is_marked(item.whole, MarkKind::kCleared)) continue;
    worst.push_back(honest_bad(item.own));
    if (is_doubtful) doubtful_wholes.push_back(i);
  }
  const std::vector<Mark> bad_parts = marks_of_parts(catalogue, out.labels_, bad_wholes);
  if (!bad_parts.empty()) STEWARD_CHECK(out.labels_.mark_all(bad_parts).ok());
  std::ranges::copy(marks_of_parts(catalogue, out.labels_, doubtful_wholes),
                    std::back_inserter(worst));
  if (!worst.empty()) STEWARD_CHECK(out.at_worst_.emplace(out.labels_).mark_all(worst).ok());
  return out;
}

Label Verdicts::of_item(ItemIndex item) const {
  const Label label = catalogue_.label(labels_, item);
  if (!is_affected(label) && item == 0 && start_epoch_of(catalogue_) > 0) return Label::kUnknown;
  if (is_affected(label) || !at_worst_) return label;
  return is_affected(catalogue_.label(*at_worst_, item)) ? Label::kUnknown : label;
}

Label Verdicts::of_node(Node node) const {
  const Label label = labels_.label(node);
  return !is_affected(label) && is_affected(at_worst().label(node)) ? Label::kUnknown : label;
}

}  // namespace steward::accountability
