#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "accountability/explanation.h"
#include "accountability/testing/naive.h"

namespace steward::accountability {
namespace {

constexpr Client kMany = 4;  // who remembers nothing

// By the definition: some update of its client since the last restart rests on what is affected.
std::vector<Label> with_exposed(const testing::Naive& naive, const std::set<Mark>& restarts) {
  std::vector<Label> labels = naive.labels();
  const auto has_affected = [&](const Cell& cell) {
    return std::ranges::any_of(
        cell, [&](Node one) { return one == kUnresolvable || is_affected(labels[one]); });
  };
  for (Node node = 0; node < labels.size(); ++node) {
    if (is_affected(labels[node]) || std::ranges::count(naive.marks, cleared(node)) > 0) continue;
    const testing::NaiveUpdate& one = naive.updates[node];
    for (Node earlier = 0; earlier <= node; ++earlier) {
      const testing::NaiveUpdate& other = naive.updates[earlier];
      const bool is_known =
          other.client == one.client && one.client != kGate && one.client != kMany &&
          std::ranges::none_of(restarts, [&](const Mark& mark) {
            return mark.client == one.client && other.time < mark.from && mark.from <= one.time;
          });
      if ((earlier == node || is_known) && !other.cells.empty() &&
          std::ranges::all_of(other.cells, has_affected)) {
        labels[node] = Label::kExposed;
      }
    }
  }
  return labels;
}

TEST(SecondDegreeProperty, IsItsDefinitionAfterEachMarkAndWithdrawalAndHasAWay) {
  std::uint64_t exposed = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    std::mt19937_64 random(seed);
    Graph graph;
    testing::Naive naive;
    testing::draw(random, {.max_cells = 2, .max_cell = 2, .unresolvable = 0}, graph, naive);
    Classification labels(graph);
    labels.follow_exposure([](Client client) { return client != kMany; });
    std::set<Mark> restarts;
    for (int step = 0; step < 12; ++step) {
      const Node any = random() % graph.end();
      const bool restarts_one = step % 3 == 1 && !graph.at(any).is_gate();
      if (step % 4 == 3) {
        ASSERT_TRUE(labels.withdraw(Mark(std::prev(labels.marks().end())->first)));
      } else {
        ASSERT_TRUE(labels.mark(restarts_one ? restarted(graph.at(any).client, graph.time_of(any))
                                             : testing::draw_mark(random, graph)));
      }
      naive.marks.clear();
      restarts.clear();
      for (const auto& [mark, beyond] : labels.marks()) {
        naive.marks.push_back(mark);
        if (mark.kind == MarkKind::kRestarted) restarts.insert(mark);
      }
      ASSERT_EQ(testing::labels_of(labels), with_exposed(naive, restarts)) << seed << " " << step;
      exposed += labels.counts().exposed;
      if (labels.label(any) == Label::kExposed && !graph.has_unresolvable()) {
        EXPECT_FALSE(taint_path(labels, any).empty()) << seed;
      }
    }
  }
  EXPECT_GT(exposed, 1000U);
}

TEST(GraphAmendment, AddsToEachCellAndLeavesTheOthers) {
  Graph graph(Causality::kDeclared, 2);
  ASSERT_TRUE(graph.add_client());
  const Cells before[] = {{}, {}, {{0}, {1}}, {{2}}, {}, {{4}}};
  for (const Cells& cells : before) ASSERT_TRUE(graph.append(0, graph.end() + 1, cells));
  graph.amend({{1, {0}}, {2, {1}}, {5, Cell(kMaxDependencies, 0)}});
  const Cells after[] = {{}, {{0}}, {{0, 1}, {1, 1}}, {{2}}, {}, {{4, kUnresolvable}}};
  for (Node node = 0; node < graph.end(); ++node)
    EXPECT_EQ(graph.at(node).cells(), after[node]) << node;
  EXPECT_EQ(graph.dependencies(), 8U);
}

}  // namespace
}  // namespace steward::accountability
