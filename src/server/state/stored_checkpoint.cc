#include "server/state/stored_checkpoint.h"

#include <algorithm>
#include <utility>

#include "server/state/execution.h"

namespace steward::state {

StoredCheckpoint::StoredCheckpoint(step::layout::Beside which)
    : which_(which), first_(is_wide(which) ? kExecutionPage : 0) {}

std::optional<Pages> StoredCheckpoint::open(const step::layout::Differences& stored,
                                            PageSet& snapshot) {
  sequence_ = stored.marker.sequence();
  if (sequence_ == 0) return std::nullopt;
  PageSet state(snapshot.forest());
  state.replace({snapshot.pages().lower_bound(group_of(first_)), snapshot.pages().end()});
  state.apply(stored.pages, 0);
  if (state.root().view() != stored.marker.digest()) return std::nullopt;
  for (const auto& [key, content] : stored.pages) saved_.insert(key);
  records_ = records_pages(state.pages());
  return state.pages();
}

void StoredCheckpoint::save(Sequence sequence, const Pages& state, const Pages& snapshot,
                            storage::WriteBatch& batch) {
  if (sequence != sequence_) {
    erase(batch);
    sequence_ = sequence;
    records_ = records_pages(state);
    step::layout::put_beside_marker(which_, sequence, pages_root(state), batch);
  }
  visit_differences(snapshot, state, first_, [&](const PageChanges& changes) {
    for (const auto& [relative, content] : changes) {
      save_page(first_ + relative, find_page(state, first_ + relative), batch);
    }
    return true;
  });
}

void StoredCheckpoint::save_page(PageKey key, const StoredPage* page, storage::WriteBatch& batch) {
  if (key < first_ || !saved_.insert(key).second) return;
  const auto content = page == nullptr ? std::nullopt : std::optional(*page->content);
  step::layout::put_beside_page(which_, key, content, batch);
}

void StoredCheckpoint::erase(storage::WriteBatch& batch) {
  if (std::exchange(sequence_, 0) > 0) step::layout::erase_beside(which_, batch);
  saved_.clear();
  records_.clear();
}

OlderCheckpoints::States OlderCheckpoints::open(
    const std::array<step::layout::Differences, 2>& stored, PageSet& snapshot) {
  const auto is_held = [](const auto& entry) { return entry.second.records != nullptr; };
  States states;
  for (std::size_t i = 0; i < places_.size(); ++i) {
    StoredCheckpoint& place = places_.at(i);
    auto state = place.open(stored.at(i), snapshot);
    if (state && std::ranges::all_of(place.records(), is_held)) {
      states[place.sequence()] = std::move(*state);
    }
  }
  return states;
}

bool OlderCheckpoints::store(const States& kept, const std::set<Sequence>& needed,
                             Sequence snapshot_sequence, const Pages& snapshot,
                             storage::WriteBatch& batch) {
  for (StoredCheckpoint& place : places_) {
    if (!needed.contains(place.sequence())) place.erase(batch);
  }
  const bool has_same_base = std::exchange(compared_with_, snapshot_sequence) == snapshot_sequence;
  const auto place_of = [this](Sequence sequence) {
    return std::ranges::find(places_, sequence, &StoredCheckpoint::sequence);
  };
  bool has_saved = false;
  for (const Sequence sequence : needed) {
    const bool is_stored = place_of(sequence) != places_.end();
    if (is_stored && has_same_base) continue;
    auto* const place = place_of(is_stored ? sequence : 0);
    if (place == places_.end()) continue;
    place->save(sequence, kept.at(sequence), snapshot, batch);
    has_saved = true;
  }
  return has_saved;
}

}  // namespace steward::state
