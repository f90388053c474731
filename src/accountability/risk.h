// How much would be tainted if …: the blast radius of many seeds, each on its own.
//
// A pass follows 256 seeds at once, one bit each, to the nodes that they reach and no others: a
// node's bits are its own seeds, or what all of its cells have in common, where a cell has what any
// of its dependencies has. It takes 45 bytes a node and 4 a dependency. Not for seeds
// together: alternatives fail together that hold apart; that is what a Classification is for.
//
// Thread-safe as long as nobody writes to the graph.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "accountability/graph.h"

namespace steward::accountability {

using Seed = std::vector<Node>;  // these are corrupt, together

struct RiskOptions {
  // Read alternatives as if all were needed: what redundancy is worth is the difference.
  bool without_alternatives = false;
  // Called after each pass with the seeds done.
  std::function<void(std::size_t done)> progress;
  // Corrupt beside each seed. What they taint alone is not counted.
  Seed given = {};
};

// For each seed, the weight of all nodes that it taints, its own among them, and those not that are
// tainted without any (for an unresolvable dependency). `weights` has an entry for each node that
// the graph holds: checked. Nodes of seeds that are not held do nothing.
std::vector<std::uint64_t> blast_radii(const Graph& graph, std::span<const Seed> seeds,
                                       std::span<const std::uint32_t> weights,
                                       const RiskOptions& options = {});

struct Ranked {
  std::size_t seed = 0;
  std::uint64_t radius = 0;
};

// The `top` largest of blast_radii(), of equal ones the first. Most seeds are not followed: a node
// taints no more than there are ways from it, nor than any that taints it alone.
std::vector<Ranked> largest_radii(const Graph& graph, std::span<const Seed> seeds,
                                  std::span<const std::uint32_t> weights, std::size_t top,
                                  const RiskOptions& options = {});

// The nodes that one seed taints beyond what is tainted without any, in order.
std::vector<Node> tainted_by(const Graph& graph, const Seed& seed, const RiskOptions& options = {});

// Of the candidates, in order, those that taint `target` alone.
std::vector<Node> single_points_of_failure(const Graph& graph, Node target,
                                           std::span<const Node> candidates);

}  // namespace steward::accountability
