#include "site_states.h"

namespace steward::schedules::global {

SiteStates::SiteStates(const Bounds& bounds, Inputs& inputs) : bounds_(bounds), inputs_(inputs) {
  for (SiteId site = 0; site < kSites; ++site) add(replay(site, {}), {});
}

Site SiteStates::replay(SiteId self, const std::vector<Id>& history) const {
  Site site(self, bounds_, inputs_);
  for (const Id input : history) site.take(input);
  return site;
}

Id SiteStates::add(const Site& site, std::vector<Id> history) {
  const auto [at, is_new] = ids_.try_emplace(site.key(), static_cast<Id>(states_.size()));
  if (is_new) {
    states_.push_back(std::make_unique<Known>(Known{site.summary(), std::move(history), {}, {}}));
  } else if (history.size() >= states_[at->second]->other_history.size()) {
    states_[at->second]->other_history = std::move(history);
  }
  return at->second;
}

const Step& SiteStates::step(Id state, Id input) {
  Known& known = *states_[state];
  if (known.steps.size() <= input) known.steps.resize(input + 1);
  if (known.steps[input]) return *known.steps[input];
  Site site = replay(known.summary.site, known.history);
  Step step;
  try {
    step.messages = site.take(input);
  } catch (const Violation& violation) {
    // The check for stuck sites also takes steps, which are in no schedule.
    throw Violation(std::string(violation.what()) + " This happens when site " +
                    std::to_string(known.summary.site) + " " + inputs_[input].text + ".");
  }
  std::vector<Id> history = known.history;
  history.push_back(input);
  step.next = add(site, std::move(history));
  known.steps[input] = std::make_unique<Step>(std::move(step));
  return *known.steps[input];
}

void SiteStates::check_merges() const {
  for (const auto& known : states_) {
    if (known->other_history.empty()) continue;
    for (Id input = 0; input < known->steps.size(); ++input) {
      const auto& step = known->steps[input];
      if (!step) continue;
      Site site = replay(known->summary.site, known->other_history);
      const std::vector<Id> messages = site.take(input);
      const auto next = ids_.find(site.key());
      if (messages == step->messages && next != ids_.end() && next->second == step->next) continue;
      throw Violation("Two histories of site " + std::to_string(known->summary.site) +
                      " have the same key, but differ when it " + inputs_[input].text +
                      ". If the core is right, add what it remembers to Site::key.\nIn one, it" +
                      describe(known->history) + "\nIn the other, it" +
                      describe(known->other_history));
    }
  }
}

std::string SiteStates::describe(const std::vector<Id>& history) const {
  std::string text;
  for (const Id input : history) text += "\n  " + inputs_[input].text;
  return text;
}

}  // namespace steward::schedules::global
