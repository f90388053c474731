#include "state/stored_records.h"

#include "records/damage.h"
#include "state/page_set.h"
#include "step/store_layout.h"

namespace steward::state {

Result<StoredRecords> StoredRecords::open(const storage::Store& store) {
  StoredRecords found;
  if (Status opened = found.forest_->open(store); !opened) return opened.error();
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  found.sequence_ = stored->snapshot;
  if (stored->snapshot == 0) return found;
  PageSet pages(found.forest_);
  pages.load(std::move(stored->pages));
  const Error mismatch{ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
  if (pages.root() != stored->snapshot_digest) return mismatch;
  for (const auto& [key, page] : records_pages(pages.pages())) {
    if (!page.records) return mismatch;
    found.trees_.push_back(page.records);
  }
  return found;
}

Result<StoredRecords::Findings> StoredRecords::verify(
    const std::function<void(const Findings&)>& progress) const try {
  constexpr std::int64_t kStepBytes = 16 << 20;
  Findings all;
  for (const records::Pin& tree : trees_) {
    const Findings before = all;
    records::Scrub scrub;
    for (bool finished = false; !finished;) {
      finished = scrub.step(*forest_, tree->root, kStepBytes);
      all = {before.records + tree->root.records, before.bytes + scrub.bytes(),
             before.holes + scrub.holes()};
      if (progress) progress(all);
    }
  }
  return all;
} catch (const records::Unreadable& failure) {
  return failure.error;
}

}  // namespace steward::state
