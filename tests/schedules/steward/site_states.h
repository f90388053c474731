// The states of single sites, and the steps between them. A core cannot be copied, so a state is
// rebuilt by replaying its inputs. Each step is computed once, and then serves all states of the
// cluster in which it occurs. Not thread-safe.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "site.h"

namespace steward::schedules::global {

struct Step {
  Id next = 0;
  std::vector<Id> messages;  // The site has signed these.
};

class SiteStates {
 public:
  // The bounds and the inputs must outlive this object. State `s` is site `s` with an empty disk.
  SiteStates(const Bounds& bounds, Inputs& inputs);

  // References stay valid.
  const Summary& operator[](Id state) const { return states_[state]->summary; }
  const Step& step(Id state, Id input);
  // Returns null if the step has not been computed yet.
  const Step* known_step(Id state, Id input) const {
    const auto& steps = states_[state]->steps;
    return input < steps.size() ? steps[input].get() : nullptr;
  }
  std::size_t size() const { return states_.size(); }

  // Repeats each step from the longest other history that has led to the same key. Throws a
  // Violation if a result differs, because the search may then have missed schedules.
  void check_merges() const;

 private:
  struct Known {
    Summary summary;
    std::vector<Id> history;
    std::vector<Id> other_history;
    std::vector<std::unique_ptr<Step>> steps;  // The index is the input.
  };

  Site replay(SiteId self, const std::vector<Id>& history) const;
  Id add(const Site& site, std::vector<Id> history);
  std::string describe(const std::vector<Id>& history) const;

  const Bounds& bounds_;
  Inputs& inputs_;
  std::unordered_map<std::string, Id> ids_;
  std::vector<std::unique_ptr<Known>> states_;
};

}  // namespace steward::schedules::global
