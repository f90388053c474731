#include "server/state/backlog_records.h"

namespace steward::state {

static_assert(site::BacklogStore::kMaxValueBytes < Records::kMaxBytes);

void BacklogRecords::put(BytesView name, BytesView value) {
  tree_.put(RecordKey::of(name), value);
  if (forest_->has_written()) forest_->compact();
}

void BacklogRecords::flush(PageSet& pages) {
  const records::Pin pin = tree_.size() == 0 ? nullptr : forest_->pin(tree_.write());
  pages.apply({{kBacklogPage, pin ? std::optional(pin->root.summary()) : std::nullopt}}, 0);
}

bool BacklogRecords::load(const Pages& pages) {
  const StoredPage* page = find_page(pages, kBacklogPage);
  if (page != nullptr && !page->records) return false;
  tree_.become(page == nullptr ? records::Root() : page->records->root);
  return true;
}

}  // namespace steward::state
