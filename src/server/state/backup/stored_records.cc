#include "server/state/backup/stored_records.h"

#include "server/state/page_keys.h"
#include "server/state/page_set.h"
#include "server/step/store_layout.h"
#include "storage/records/damage.h"

namespace steward::state {
namespace {

bool follows_initial_state(const Pages& snapshot) {
  wire::ExecutionPage execution;
  const StoredPage* page = find_page(snapshot, kExecutionPage);
  return page != nullptr && execution.ParseFromString(*page->content) && execution.base() > 0;
}

}  // namespace

Result<StoredRecords> StoredRecords::open(const storage::Store& store) {
  StoredRecords found;
  if (Status opened = found.forest_->open(store); !opened) return opened.error();
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  found.sequence_ = stored->snapshot;
  PageSet pages(found.forest_);
  pages.load(std::move(stored->pages));
  const Error mismatch{ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
  if (stored->snapshot > 0 && pages.root() != stored->snapshot_digest) return mismatch;
  PageMap trees = records_pages(pages.pages());
  if (trees.empty() && !stored->passed.empty() && !follows_initial_state(pages.pages())) {
    PageSet inherited(found.forest_);
    inherited.load(std::move(stored->passed.rbegin()->second));
    trees = records_pages(inherited.pages());
  }
  for (const auto& [key, page] : trees) {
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
