#include "accountability/explanation.h"

#include <algorithm>
#include <set>

namespace steward::accountability {
namespace {

// Breadth first from `start` over nodes not before `lowest`. `for_each_next(Node, visit)` says
// where it goes on.
template <class Next, class Goal>
std::vector<Node> shortest(Node start, Node lowest, Next for_each_next, Goal goal) {
  // How much later the node is from which each was reached; 0: not reached.
  std::vector<std::uint32_t> reached(start - lowest, 0);
  std::vector<Node> queue = {start};
  for (std::size_t next = 0; next < queue.size(); ++next) {
    const Node node = queue[next];
    if (goal(node)) {
      std::vector<Node> path = {node};
      while (path.back() != start) path.push_back(path.back() + reached[path.back() - lowest]);
      std::reverse(path.begin(), path.end());
      return path;
    }
    for_each_next(node, [&](Node earlier) {
      if (earlier == kUnresolvable || earlier < lowest || reached[earlier - lowest] != 0) return;
      reached[earlier - lowest] = static_cast<std::uint32_t>(node - earlier);
      queue.push_back(earlier);
    });
  }
  return {};
}

Label label_of(const Classification& labels, Node node) {
  return node == kUnresolvable ? Label::kSuspect : labels.label(node);
}

// What is unresolvable explains less than what is known.
int weight_of(const Classification& labels, Node node) {
  if (node == kUnresolvable) return 2;
  const Label label = labels.label(node);
  return label == Label::kCorrupt ? 4 : label == Label::kSuspect ? 3 : is_affected(label) ? 1 : 0;
}

std::vector<Node> witnesses_of(const Classification& labels, const NodeView& view) {
  std::vector<Node> out;
  for (const Cell& cell : view.cells()) {
    out.push_back(std::ranges::max(cell, {}, [&](Node node) { return weight_of(labels, node); }));
  }
  return out;
}

// `is_witness`: what was cleared then still has to say what its client saw.
Step step_of(const Classification& labels, Node node, bool is_witness) {
  Step step{node, labels.label(node), Cause::kNone, {}};
  if (step.label == Label::kNotAffected && !is_witness) return step;
  if (node < labels.graph().horizon()) {
    step.cause = Cause::kForgotten;
    return step;
  }
  const NodeView view = labels.graph().at(node);
  if (step.label == Label::kCorrupt) {
    step.cause = labels.is_marked(node, MarkKind::kHonestBad) ? Cause::kMarked : Cause::kClient;
    return step;
  }
  if (!rests_on_affected(labels, view)) {
    step.cause = Cause::kSeen;
    if (const auto earlier = labels.had_seen_by(node)) step.witnesses = {*earlier};
    return step;
  }
  step.cause = Cause::kDependencies;
  step.witnesses = witnesses_of(labels, view);
  return step;
}

}  // namespace

std::optional<Node> worst_dependency(const Classification& labels, const NodeView& view) {
  std::optional<Node> worst;
  int most = 0;
  for (const std::uint32_t word : view.words) {
    const Node dependency = view.dependency(word);
    if (dependency == kUnresolvable || weight_of(labels, dependency) <= most) continue;
    most = weight_of(labels, dependency);
    worst = dependency;
  }
  return worst;
}

bool rests_on_affected(const Classification& labels, const NodeView& view) {
  return view.rests_on([&](Node node) { return is_affected(label_of(labels, node)); });
}

Proof explain(const Classification& labels, Node node, std::size_t max_steps) {
  Proof proof;
  std::vector<Node> queue = {node};
  std::set<Node> seen = {node};
  for (std::size_t next = 0; next < queue.size(); ++next) {
    if (proof.steps.size() == max_steps) {
      proof.cut_short = true;
      break;
    }
    proof.steps.push_back(step_of(labels, queue[next], next > 0));
    for (const Node witness : proof.steps.back().witnesses) {
      if (witness != kUnresolvable && seen.insert(witness).second) queue.push_back(witness);
    }
  }
  return proof;
}

std::vector<Node> taint_path(const Classification& labels, Node node) {
  if (labels.label(node) == Label::kNotAffected) return {};
  const Node lowest = labels.graph().horizon();
  if (node < lowest) return {};
  const auto for_each_next = [&labels](Node at, const auto& visit) {
    const NodeView view = labels.graph().at(at);
    const bool is_suspect = labels.label(at) == Label::kSuspect;
    if (!is_suspect && !rests_on_affected(labels, view)) {
      return visit(labels.had_seen_by(at).value_or(kUnresolvable));
    }
    for (const std::uint32_t word : view.words) {
      const Label label = label_of(labels, view.dependency(word));
      if (is_suspect ? is_tainted(label) : is_affected(label)) visit(view.dependency(word));
    }
  };
  return shortest(node, lowest, for_each_next,
                  [&labels](Node at) { return labels.label(at) == Label::kCorrupt; });
}

std::vector<Node> dependency_path(const Graph& graph, Node node, Node origin) {
  return dependency_path(graph, node, std::vector{origin});
}

std::vector<Node> dependency_path(const Graph& graph, Node node, std::vector<Node> origins) {
  std::ranges::sort(origins);
  const Node origin = origins.at(0);
  STEWARD_CHECK(origin >= graph.horizon() && node < graph.end());
  if (node < origin) return {};
  const auto for_each_next = [&graph](Node at, const auto& visit) {
    const NodeView view = graph.at(at);
    for (const std::uint32_t word : view.words) visit(view.dependency(word));
  };
  return shortest(node, origin, for_each_next,
                  [&](Node at) { return std::ranges::binary_search(origins, at); });
}

}  // namespace steward::accountability
