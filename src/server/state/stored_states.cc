#include "server/state/stored_states.h"

#include <algorithm>

namespace steward::state {

void StoredStates::open(step::layout::Stored& stored) {
  for (auto& [position, contents] : std::exchange(stored.passed, {})) {
    PageSet state(forest_);
    state.load(std::move(contents));
    const auto is_held = [](const auto& entry) { return entry.second.records != nullptr; };
    if (std::ranges::all_of(records_pages(state.pages()), is_held)) {
      states_[position] = state.pages();
    } else {
      step::layout::erase_passed(position, box_.output().write);
    }
  }
}

void StoredStates::put(Sequence position, Pages pages) {
  step::Output& out = box_.output();
  step::layout::erase_passed(position, out.write);
  for (const auto& [group_key, group] : pages) {
    for (const auto& [key, page] : group->pages) {
      out.write.puts.emplace_back(step::layout::passed_key(position, key), *page.content);
    }
  }
  states_[position] = std::move(pages);
  forest_->save(out.write);
  out.sync = true;
}

void StoredStates::erase_up_to(Sequence position) {
  while (!states_.empty() && states_.begin()->first <= position) {
    step::layout::erase_passed(states_.begin()->first, box_.output().write);
    box_.output().sync = true;
    states_.erase(states_.begin());
  }
}

}  // namespace steward::state
