#include "accountability/risk.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <queue>

namespace steward::accountability {
namespace {

constexpr std::size_t kWords = 4;
constexpr std::size_t kLanes = 64 * kWords;
using Lanes = std::array<std::uint64_t, kWords>;

void add(Lanes& to, const Lanes& from) {
  for (std::size_t i = 0; i < kWords; ++i) to[i] |= from[i];
}

bool is_none(const Lanes& lanes) { return (lanes[0] | lanes[1] | lanes[2] | lanes[3]) == 0; }

bool has_lane(const Lanes& lanes, std::size_t lane) {
  return (lanes[lane / 64] >> lane % 64 & 1) != 0;
}

// A sum for each lane, bit by bit: adding to all of them costs as much as adding to one.
class LaneSums {
 public:
  void add(const Lanes& lanes, std::uint32_t weight) {
    for (; weight != 0; weight &= weight - 1) {
      Lanes carry = lanes;
      for (auto bit = static_cast<std::size_t>(std::countr_zero(weight)); !is_none(carry); ++bit) {
        for (std::size_t i = 0; i < kWords; ++i) {
          bits_[bit][i] ^= carry[i];
          carry[i] &= ~bits_[bit][i];
        }
      }
    }
  }

  std::uint64_t of(std::size_t lane) const {
    std::uint64_t sum = 0;
    for (std::size_t bit = 0; bit < bits_.size(); ++bit) {
      if (has_lane(bits_[bit], lane)) sum |= std::uint64_t{1} << bit;
    }
    return sum;
  }

 private:
  std::array<Lanes, 64> bits_{};
};

// Which seeds taint each node. Nodes are counted from the horizon.
class Passes {
 public:
  Passes(const Graph& graph, const RiskOptions& options)
      : graph_(graph),
        base_(graph.horizon()),
        kinds_(graph.end() - base_, kNeedsAll),
        begins_(kinds_.size() + 2, 0),
        lanes_(kinds_.size()),
        waiting_(kinds_.size() / 64 + 1, 0) {
    for (const Node node : options.given) {
      if (is_held(node)) kinds_[node - base_] = kTaintedAnyway;
    }
    graph.for_each(base_, [&](const NodeView& view) { judge(view, options.without_alternatives); });
    for_each_dependency([this](std::size_t dependency, std::size_t) { ++begins_[dependency + 2]; });
    std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
    dependents_.resize(begins_.back());
    for_each_dependency([this](std::size_t dependency, std::size_t node) {
      dependents_[begins_[dependency + 1]++] = static_cast<std::uint32_t>(node);
    });
  }

  // Up to kLanes seeds. What they taint beyond what is tainted anyway, in order.
  const std::vector<std::uint32_t>& run(std::span<const Seed> seeds) {
    for (const std::uint32_t i : reached_) lanes_[i] = {};
    reached_.clear();
    for (std::size_t lane = 0; lane < seeds.size(); ++lane) {
      for (const Node node : seeds[lane]) {
        if (!is_held(node) || is_tainted_anyway(node)) continue;
        lanes_[node - base_][lane / 64] |= std::uint64_t{1} << lane % 64;
        wait(node - base_);
      }
    }
    for (std::size_t word = 0; word < waiting_.size(); ++word) {
      while (waiting_[word] != 0) {
        const auto bit = static_cast<std::size_t>(std::countr_zero(waiting_[word]));
        waiting_[word] &= waiting_[word] - 1;
        visit(word * 64 + bit);
      }
    }
    return reached_;
  }

  std::vector<std::uint64_t> radii(std::span<const Seed> seeds,
                                   std::span<const std::uint32_t> weights) {
    LaneSums sums;
    for (const std::uint32_t i : run(seeds)) sums.add(lanes_[i], weights[i]);
    std::vector<std::uint64_t> out;
    for (std::size_t lane = 0; lane < seeds.size(); ++lane) out.push_back(sums.of(lane));
    return out;
  }

  const Lanes& at(Node node) const { return lanes_[node - base_]; }
  bool is_held(Node node) const { return node >= base_ && node < graph_.end(); }
  bool needs_all(Node node) const { return kinds_[node - base_] == kNeedsAll; }

 private:
  enum Kind : std::uint8_t { kNeedsAll, kHasAlternatives, kTaintedAnyway };

  bool is_tainted_anyway(Node node) const {
    return node == kUnresolvable || (node >= base_ && kinds_[node - base_] == kTaintedAnyway);
  }

  void judge(const NodeView& view, bool without_alternatives) {
    std::size_t cells = 0;
    bool has_tainted = false;
    for (const std::uint32_t word : view.words) {
      if ((word & NodeView::kEndsCell) != 0) ++cells;
      has_tainted |= is_tainted_anyway(view.dependency(word));
    }
    Kind& kind = kinds_[view.node - base_];
    if (cells > 1 && !without_alternatives) {
      has_tainted = view.rests_on([this](Node node) { return is_tainted_anyway(node); });
      kind = std::max(kind, kHasAlternatives);
    }
    if (has_tainted) kind = kTaintedAnyway;
  }

  template <class Visit>
  void for_each_dependency(Visit visit) const {
    graph_.for_each(base_, [&](const NodeView& view) {
      if (is_tainted_anyway(view.node)) return;
      for (const std::uint32_t word : view.words) {
        if (is_held(view.dependency(word))) visit(view.dependency(word) - base_, view.node - base_);
      }
    });
  }

  void wait(std::size_t i) { waiting_[i / 64] |= std::uint64_t{1} << i % 64; }

  void visit(std::size_t i) {
    if (kinds_[i] == kHasAlternatives) add(lanes_[i], all_cells_of(graph_.at(base_ + i)));
    if (is_none(lanes_[i])) return;
    reached_.push_back(static_cast<std::uint32_t>(i));
    for (std::size_t next = begins_[i]; next < begins_[i + 1]; ++next) {
      const std::uint32_t dependent = dependents_[next];
      if (kinds_[dependent] == kNeedsAll) add(lanes_[dependent], lanes_[i]);
      wait(dependent);
    }
  }

  Lanes all_cells_of(const NodeView& view) const {
    Lanes all;
    all.fill(~std::uint64_t{0});
    Lanes cell{};
    for (const std::uint32_t word : view.words) {
      const Node dependency = view.dependency(word);
      if (is_tainted_anyway(dependency)) {
        cell.fill(~std::uint64_t{0});
      } else if (dependency >= base_) {
        add(cell, at(dependency));
      }
      if ((word & NodeView::kEndsCell) == 0) continue;
      for (std::size_t i = 0; i < kWords; ++i) all[i] &= cell[i];
      cell = {};
    }
    return all;
  }

  const Graph& graph_;
  Node base_;
  std::vector<Kind> kinds_;
  std::vector<std::size_t> begins_;  // into dependents_
  std::vector<std::uint32_t> dependents_;
  std::vector<Lanes> lanes_;
  std::vector<std::uint64_t> waiting_;  // a bit for each node
  std::vector<std::uint32_t> reached_;  // by the last pass
};

class Ranking {
 public:
  Ranking(const Graph& graph, std::span<const Seed> seeds, std::span<const std::uint32_t> weights,
          std::size_t top, const RiskOptions& options)
      : graph_(graph),
        seeds_(seeds),
        weights_(weights),
        top_(top),
        options_(options),
        passes_(graph, options),
        bounds_(weights.begin(), weights.end()) {}

  std::vector<Ranked> run() {
    bound_by_ways();
    std::vector<std::pair<Node, std::size_t>> single;
    std::vector<std::pair<std::uint64_t, std::size_t>> others;  // with their bounds
    for (std::size_t i = 0; i < seeds_.size(); ++i) {
      std::uint64_t most = 0;
      for (const Node node : seeds_[i])
        most = capped(most + (passes_.is_held(node) ? bound(node) : 0));
      if (seeds_[i].size() == 1 && passes_.is_held(seeds_[i][0])) {
        single.emplace_back(seeds_[i][0], i);
      } else {
        others.emplace_back(most, i);
      }
    }
    std::ranges::sort(others, std::greater());
    for (const auto& [most, seed] : others) consider(seed, most);
    flush();
    std::ranges::sort(single);
    auto next = single.begin();
    graph_.for_each(graph_.horizon(), [&](const NodeView& view) {
      for (const std::uint32_t word : view.words) {
        const Node dependency = view.dependency(word);
        if (passes_.needs_all(view.node) && passes_.is_held(dependency))
          lower(view.node, bound(dependency));
      }
      for (; next != single.end() && next->first == view.node; ++next)
        consider(next->second, bound(view.node));
    });
    flush();
    std::ranges::sort(found_, {},
                      [](const Ranked& one) { return std::pair(~one.radius, one.seed); });
    found_.resize(std::min(found_.size(), top_));
    return std::move(found_);
  }

 private:
  std::uint64_t& bound(Node node) { return bounds_[node - graph_.horizon()]; }
  void lower(Node node, std::uint64_t radius) { bound(node) = std::min(bound(node), radius); }

  static std::uint64_t capped(std::uint64_t sum) { return std::min(sum, std::uint64_t{1} << 62); }

  // Counts what rests on a node once for each way there.
  void bound_by_ways() {
    for (Node node = graph_.end(); node-- > graph_.horizon();) {
      const NodeView view = graph_.at(node);
      for (const std::uint32_t word : view.words) {
        const Node one = view.dependency(word);
        if (passes_.is_held(one)) bound(one) = capped(bound(one) + bound(node));
      }
    }
  }

  void consider(std::size_t seed, std::uint64_t most) {
    if (largest_.size() == top_ && most < largest_.top()) {
      ++done_;
      return;
    }
    found_.push_back({seed, 0});
    batch_.push_back(seeds_[seed]);
    if (batch_.size() == kLanes) flush();
  }

  void flush() {
    const std::vector<std::uint64_t> radii = passes_.radii(batch_, weights_);
    for (std::size_t i = 0; i < batch_.size(); ++i) {
      found_[found_.size() - batch_.size() + i].radius = radii[i];
      for (const Node node : batch_[i]) {
        if (passes_.is_held(node)) lower(node, radii[i]);
      }
      largest_.push(radii[i]);
      if (largest_.size() > top_) largest_.pop();
    }
    done_ += batch_.size();
    batch_.clear();
    if (options_.progress) options_.progress(done_);
  }

  const Graph& graph_;
  std::span<const Seed> seeds_;
  std::span<const std::uint32_t> weights_;
  std::size_t top_;
  const RiskOptions& options_;
  Passes passes_;
  std::vector<std::uint64_t> bounds_;  // of the radius of each node
  std::vector<Seed> batch_;
  std::vector<Ranked> found_;  // the last are those of the batch
  std::priority_queue<std::uint64_t, std::vector<std::uint64_t>, std::greater<>> largest_;
  std::size_t done_ = 0;
};

}  // namespace

std::vector<std::uint64_t> blast_radii(const Graph& graph, std::span<const Seed> seeds,
                                       std::span<const std::uint32_t> weights,
                                       const RiskOptions& options) {
  STEWARD_CHECK(weights.size() == graph.end() - graph.horizon());
  // Neighbours in the graph reach much the same.
  std::vector<std::size_t> order(seeds.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {},
                           [&](std::size_t i) { return seeds[i].empty() ? 0 : seeds[i][0]; });
  std::vector<std::uint64_t> radii(seeds.size(), 0);
  Passes passes(graph, options);
  for (std::size_t done = 0; done < seeds.size();) {
    std::vector<Seed> batch;
    while (batch.size() < std::min(kLanes, seeds.size() - done))
      batch.push_back(seeds[order[done + batch.size()]]);
    for (const std::uint64_t radius : passes.radii(batch, weights)) radii[order[done++]] = radius;
    if (options.progress) options.progress(done);
  }
  return radii;
}

std::vector<Ranked> largest_radii(const Graph& graph, std::span<const Seed> seeds,
                                  std::span<const std::uint32_t> weights, std::size_t top,
                                  const RiskOptions& options) {
  STEWARD_CHECK(weights.size() == graph.end() - graph.horizon());
  return top == 0 ? std::vector<Ranked>() : Ranking(graph, seeds, weights, top, options).run();
}

std::vector<Node> tainted_by(const Graph& graph, const Seed& seed, const RiskOptions& options) {
  Passes passes(graph, options);
  std::vector<Node> out;
  for (const std::uint32_t i : passes.run(std::span(&seed, 1))) out.push_back(graph.horizon() + i);
  return out;
}

std::vector<Node> single_points_of_failure(const Graph& graph, Node target,
                                           std::span<const Node> candidates) {
  STEWARD_CHECK(target >= graph.horizon() && target < graph.end());
  Passes passes(graph, {});
  std::vector<bool> leads_there(graph.end() - graph.horizon());
  leads_there[target - graph.horizon()] = true;
  for (Node node = target + 1; node-- > graph.horizon();) {
    if (!leads_there[node - graph.horizon()]) continue;
    const NodeView view = graph.at(node);
    for (const std::uint32_t word : view.words) {
      if (passes.is_held(view.dependency(word)))
        leads_there[view.dependency(word) - graph.horizon()] = true;
    }
  }
  std::vector<Seed> seeds;
  for (const Node node : candidates) {
    if (passes.is_held(node) && leads_there[node - graph.horizon()]) seeds.push_back({node});
  }
  std::vector<Node> out;
  for (std::size_t done = 0; done < seeds.size(); done += kLanes) {
    const auto now = std::span(seeds).subspan(done, std::min(kLanes, seeds.size() - done));
    passes.run(now);
    for (std::size_t lane = 0; lane < now.size(); ++lane) {
      if (has_lane(passes.at(target), lane)) out.push_back(now[lane][0]);
    }
  }
  return out;
}

}  // namespace steward::accountability
