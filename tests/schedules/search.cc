#include "search.h"

#include <csignal>
#include <cstdio>
#include <unordered_set>

namespace steward::schedules {
namespace {

// Says how a state was first reached. The initial state is node 0, and has no parent.
struct Node {
  const State* state = nullptr;
  std::uint32_t parent = 0;
  Move move = 0;
  std::uint32_t length = 0;
};

class Search {
 public:
  Search(System& system, const Limits& limits) : system_(system), limits_(limits) {}

  Outcome run() {
    Outcome outcome;
    try {
      add(system_.initial(), {});
      std::size_t begin = 0;
      explore_layer(0, 0);
      for (unsigned faults = 0; faults < limits_.faults && begin < nodes_.size(); ++faults) {
        const std::size_t end = nodes_.size();
        explore_layer(begin, end);
        begin = end;
      }
      outcome.is_closed = begin == nodes_.size();
    } catch (const Violation& violation) {
      outcome.failure = violation.what() + ("\n" + schedule());
    }
    outcome.states = nodes_.size();
    return outcome;
  }

  std::string schedule() const {
    std::string text;
    for (Node node = current_;; node = nodes_[node.parent]) {
      if (node.state) text.insert(0, "     " + system_.describe_state(*node.state) + "\n");
      if (node.length == 0) return "The schedule is:\n" + text;
      const std::string move = system_.describe_move(*nodes_[node.parent].state, node.move);
      text.insert(0, "  " + std::to_string(node.length) + ". " + move + "\n");
    }
  }

 private:
  // Applies each fault to the nodes from `begin` to `end`, and the free moves to all later nodes.
  // Both ranges are sorted by length, so merging them finds each state by its shortest schedule.
  void explore_layer(std::size_t begin, std::size_t end) {
    for (std::size_t later = end; begin < end || later < nodes_.size();) {
      const bool is_fault =
          begin < end && (later == nodes_.size() || nodes_[begin].length < nodes_[later].length);
      expand(is_fault ? begin++ : later++, is_fault);
    }
  }

  void expand(std::size_t index, bool is_fault) {
    const State& state = *nodes_[index].state;
    for (const Move move : is_fault ? system_.faults(state) : system_.free_moves(state)) {
      current_ = {nullptr, static_cast<std::uint32_t>(index), move, nodes_[index].length + 1};
      if (const auto next = system_.apply(state, move)) add(*next, current_);
    }
  }

  void add(const State& state, Node node) {
    const auto [at, is_new] = seen_.insert(state);
    if (!is_new) return;
    node.state = &*at;
    current_ = nodes_.emplace_back(node);
    system_.check(state);
    if (nodes_.size() <= limits_.states) return;
    throw Violation("The search found more than " + std::to_string(limits_.states) +
                    " states. Look for a part of the state that grows, or raise the limit.");
  }

  System& system_;
  const Limits limits_;
  std::unordered_set<State> seen_;
  std::deque<Node> nodes_;
  Node current_;
};

// The product aborts when one of its own invariants fails. It raises that signal itself and outside
// the allocator, so the handler may allocate.
class ReportOnAbort {
 public:
  explicit ReportOnAbort(const Search& search) : before_(std::signal(SIGABRT, report)) {
    running = &search;
  }
  ~ReportOnAbort() {
    std::signal(SIGABRT, before_);
    running = nullptr;
  }

 private:
  static void report(int /*signal*/) { std::fputs(running->schedule().c_str(), stderr); }

  static inline const Search* running = nullptr;
  void (*before_)(int);
};

}  // namespace

Outcome search(System& system, const Limits& limits) {
  Search search(system, limits);
  const ReportOnAbort report(search);
  return search.run();
}

}  // namespace steward::schedules
