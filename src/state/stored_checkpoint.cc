#include "state/stored_checkpoint.h"

#include <utility>

#include "state/execution.h"

namespace steward::state {

std::optional<Pages> StoredCheckpoint::open(const step::layout::Stored& stored, PageSet& snapshot) {
  sequence_ = stored.wide.sequence();
  if (sequence_ == 0) return std::nullopt;
  PageSet state(snapshot.forest());
  state.replace({snapshot.pages().lower_bound(group_of(kExecutionPage)), snapshot.pages().end()});
  state.apply(stored.wide_pages, 0);
  if (state.root().view() != stored.wide.digest()) return std::nullopt;
  for (const auto& [key, content] : stored.wide_pages) saved_.insert(key);
  records_ = records_pages(state.pages());
  return state.pages();
}

void StoredCheckpoint::save(Sequence sequence, const Pages& state, const Pages& snapshot,
                            storage::WriteBatch& batch) {
  if (sequence != sequence_) {
    erase(batch);
    sequence_ = sequence;
    records_ = records_pages(state);
    step::layout::put_wide_marker(sequence, pages_root(state), batch);
  }
  visit_differences(snapshot, state, kExecutionPage, [&](const PageChanges& changes) {
    for (const auto& [relative, content] : changes) {
      const PageKey key = kExecutionPage + relative;
      if (saved_.insert(key).second) step::layout::put_wide_page(key, content, batch);
    }
    return true;
  });
}

void StoredCheckpoint::erase(storage::WriteBatch& batch) {
  if (std::exchange(sequence_, 0) > 0) step::layout::erase_wide(batch);
  saved_.clear();
  records_.clear();
}

}  // namespace steward::state
