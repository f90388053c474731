#include "accountability/impact.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "accountability/explanation.h"

namespace steward::accountability {
namespace {

// In circles a walk may run into itself again and again without finding a way.
constexpr std::size_t kStepsForEachWay = 1000;

}  // namespace

Impact::Impact(const Catalogue& catalogue, const Verdicts& verdicts)
    : catalogue_(catalogue),
      verdicts_(verdicts),
      labels_(verdicts.labels()),
      rests_on_(catalogue.graph.end()),
      distance_(catalogue.graph.end(), kFar),
      is_on_way_(catalogue.graph.end()) {
  for (ItemIndex item = 0; item < catalogue.items.size(); ++item) {
    if (is_affected(verdicts.of_item(item))) affected_.push_back(item);
  }
  catalogue.facts.empty() ? link_nodes() : link_packages();
  measure();
  find_levels();
  find_products();
}

// Also of one that was cleared, through which its client has seen taint.
std::vector<Node> Impact::causes_of(Node node) const {
  std::vector<Node> causes;
  const NodeView view = catalogue_.graph.at(node);
  if (rests_on_affected(labels_, view)) {
    for (const std::uint32_t word : view.words) {
      const Node one = view.dependency(word);
      if (one != kUnresolvable && is_affected(labels_.label(one))) causes.push_back(one);
    }
  } else if (const auto earlier = labels_.had_seen_by(node)) {
    causes.push_back(*earlier);
  }
  return causes;
}

// A need that an alternative meets is no way; within a circle that is not told apart. Nor does a
// way go on from a corrupt item to its parts, which are corrupt because of it.
void Impact::link_packages() {
  const auto is_hit = [this](ItemIndex item) { return is_affected(verdicts_.of_item(item)); };
  for (const ItemIndex index : affected_) {
    const Item& item = catalogue_.items[index];
    std::set<ItemIndex> itself = {index};
    const std::vector<ItemIndex>& parts = catalogue_.facts[index].parts;
    if (is_corrupt(item.own)) itself.insert(parts.begin(), parts.end());
    for (const Need& need : catalogue_.facts[index].needs) {
      const auto is_within = [&](ItemIndex one) {
        return catalogue_.items[one].whole == item.whole;
      };
      const bool fails = std::ranges::none_of(need, is_within) && std::ranges::all_of(need, is_hit);
      for (const ItemIndex one : need) {
        if (!itself.contains(one) && is_hit(one) && (fails || is_within(one))) {
          rests_on_[item.own].push_back(catalogue_.items[one].own);
        }
      }
    }
  }
}

void Impact::link_nodes() {
  std::vector<bool> is_needed(rests_on_.size());
  for (const ItemIndex index : affected_) {
    const Item& item = catalogue_.items[index];
    is_needed[item.whole] = true;
    if (item.own != item.whole) rests_on_[item.own] = {item.whole};
  }
  for (Node node = rests_on_.size(); node-- > 0;) {
    if (!is_needed[node]) continue;
    for (const Node cause : causes_of(node)) {
      rests_on_[node].push_back(cause);
      is_needed[cause] = true;
    }
  }
}

// Breadth first from all that is corrupt.
void Impact::measure() {
  std::vector<std::vector<Node>> dependents(rests_on_.size());
  std::vector<Node> queue;
  for (Node node = 0; node < rests_on_.size(); ++node) {
    for (const Node one : rests_on_[node]) dependents[one].push_back(node);
    if (is_corrupt(node)) distance_[queue.emplace_back(node)] = 0;
  }
  for (std::size_t next = 0; next < queue.size(); ++next) {
    const Node node = queue[next];
    for (const Node one : dependents[node]) {
      if (distance_[one] == kFar) distance_[queue.emplace_back(one)] = distance_[node] + 1;
    }
  }
  for (std::vector<Node>& all : rests_on_) {
    std::ranges::sort(all, {}, [this](Node one) { return std::pair(distance_[one], one); });
    all.erase(std::unique(all.begin(), all.end()), all.end());
  }
}

void Impact::find_levels() {
  // Of each node, the level of what rests on it.
  std::vector<std::uint32_t> above(rests_on_.size(), 0);
  std::vector<bool> is_built(rests_on_.size());
  const auto node_of = [this](ItemIndex index) {
    const Item& item = catalogue_.items[index];
    return is_corrupt(item.own) ? item.own : item.whole;
  };
  for (const ItemIndex index : affected_) is_built[node_of(index)] = true;
  for (Node node = 0; node < above.size(); ++node) {
    for (const Node cause : causes_of(node)) above[node] = std::max(above[node], above[cause]);
    if (is_built[node]) ++above[node];
  }
  for (const ItemIndex index : affected_) {
    const std::uint32_t level = above[node_of(index)] - 1;
    if (level >= levels_.size()) levels_.resize(level + 1);
    levels_[level].push_back(index);
  }
  for (std::vector<ItemIndex>& level : levels_) {
    std::ranges::sort(
        level, {}, [this](ItemIndex one) { return std::string_view(catalogue_.items[one].name); });
  }
}

void Impact::find_products() {
  are_products_declared_ = std::ranges::any_of(catalogue_.facts, &Facts::is_product);
  std::vector<bool> is_needed(rests_on_.size());
  std::vector<bool> is_used(rests_on_.size());
  for (const ItemIndex index : affected_) is_needed[catalogue_.items[index].whole] = true;
  for (Node node = rests_on_.size(); !are_products_declared_ && node-- > 0;) {
    if (!is_needed[node] && !is_used[node]) continue;
    for (const Node cause : causes_of(node)) is_used[cause] = true;
  }
  std::ranges::copy_if(affected_, std::back_inserter(products_), [&](ItemIndex index) {
    return are_products_declared_ ? catalogue_.facts[index].is_product
                                  : !is_used[catalogue_.items[index].whole];
  });
  std::ranges::sort(products_, {}, [this](ItemIndex one) {
    return std::pair(distance_[catalogue_.items[one].own],
                     std::string_view(catalogue_.items[one].name));
  });
}

bool Impact::may_list(std::size_t steps) const {
  steps_left_ -= std::min(steps, steps_left_);
  return steps_left_ > 0;
}

// Depth first. False: there are more than `most`, or may be.
bool Impact::walk(Node from, std::size_t most, std::vector<Way>& found) const {
  Way way;
  std::vector<std::size_t> tried;  // by each on the way
  const auto enter = [&](Node node) {
    is_on_way_[way.emplace_back(node)] = true;
    tried.push_back(0);
    if (is_corrupt(node) && may_list(way.size())) found.push_back(way);
  };
  enter(from);
  const std::size_t most_steps = (std::min(most, std::size_t{kFar}) + 1) * kStepsForEachWay;
  for (std::size_t steps = 0; !way.empty() && found.size() <= most && steps < most_steps; ++steps) {
    const std::vector<Node>& next = rests_on_[way.back()];
    if (tried.back() == next.size()) {
      is_on_way_[way.back()] = false;
      way.pop_back();
      tried.pop_back();
    } else if (const Node node = next[tried.back()++];
               !is_on_way_[node] && distance_[node] != kFar) {
      enter(node);
    }
  }
  for (const Node node : way) is_on_way_[node] = false;
  return way.empty() && steps_left_ > 0;
}

Impact::Ways Impact::ways(ItemIndex item, std::size_t most) const {
  const Node from = catalogue_.items[item].own;
  Ways out;
  if (is_corrupt(from)) out.ways.push_back({from});
  for (const Node direct : rests_on_[from]) {
    if (distance_[direct] == kFar || !may_list(distance_[direct] + 2)) break;
    Way way = {from, direct};
    while (!is_corrupt(way.back()) && way.back() != from) way.push_back(rests_on_[way.back()][0]);
    if (way.back() != from) out.ways.push_back(std::move(way));
  }
  const auto order_of = [this](const Way& way) {
    const Node direct = way[way.size() > 1 ? 1 : 0];
    return std::tuple<bool, std::uint32_t, Node, std::size_t, const Way&>(
        way.size() > 1, distance_[direct], direct, way.size(), way);
  };
  std::vector<Way> others;
  out.are_all = walk(from, std::max(most, out.ways.size()), others);
  const auto shortest = static_cast<std::ptrdiff_t>(out.ways.size());
  for (Way& way : others) {
    if (std::ranges::binary_search(out.ways.begin(), out.ways.begin() + shortest, order_of(way), {},
                                   order_of)) {
      continue;
    }
    if (out.ways.size() >= most) {
      out.are_all = false;
      break;
    }
    out.ways.push_back(std::move(way));
  }
  std::ranges::sort(out.ways, {}, order_of);
  return out;
}

}  // namespace steward::accountability
