#include "state/stored_checkpoint.h"

#include <utility>

#include "state/execution.h"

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

}  // namespace steward::state
