// Starts, saves and loads a service as a server does, so that tests run what clusters run.
#pragma once

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/features.h"
#include "steward/state_machine.h"

namespace steward {

// `before`: the rules that the service followed so far.
inline void follow_rules(StateMachine& service, Rules rules = Rules::newest(),
                         Rules before = Rules::oldest()) {
  service.set_rules(rules.number());
  if (rules.has(Feature::kRecords) && !before.has(Feature::kRecords)) {
    service.use_records(Records::in_memory());
  }
}

// A checkpoint of a service: its pages, and its records where its rules have them.
class SavedState {
 public:
  explicit SavedState(Rules rules = Rules::newest()) : rules_(rules) {}

  // Returns the pages that differ from those saved before.
  PageChanges save(StateMachine& service) {
    PageChanges differences;
    for (const auto& [key, content] : service.collect()) {
      const bool differs =
          content ? std::exchange(pages_[key], *content) != *content : pages_.erase(key) > 0;
      if (differs) differences[key] = content;
    }
    records_.clear();
    for (const Records* one : records_of(service)) records_.push_back(*one);
    return differences;
  }

  [[nodiscard]] bool load_into(StateMachine& service) const {
    install_records(service);
    return service.load(pages_);
  }

  // For a service whose pages differ from these by `changes`.
  [[nodiscard]] bool load_changes_into(StateMachine& service, const PageChanges& changes) const {
    install_records(service);
    return service.load_changes(changes);
  }

  const std::map<PageKey, Bytes>& pages() const { return pages_; }

  std::size_t bytes() const {
    std::size_t sum = 0;
    for (const auto& [key, content] : pages_) sum += content.size();
    for (const Records& one : records_) sum += one.bytes();
    return sum;
  }

  bool operator==(const SavedState& other) const {
    return pages_ == other.pages_ &&
           std::ranges::equal(records_, other.records_, {}, &Records::digest, &Records::digest);
  }

 private:
  std::vector<Records*> records_of(StateMachine& service) const {
    return rules_.has(Feature::kRecords) ? service.records_of_state() : std::vector<Records*>();
  }

  void install_records(StateMachine& service) const {
    std::size_t next = 0;
    for (Records* one : records_of(service)) *one = records_.at(next++);
  }

  Rules rules_;
  std::map<PageKey, Bytes> pages_;
  std::vector<Records> records_;
};

}  // namespace steward
