#include "server/trusted/node_snapshots.h"

#include "common/check.h"
#include "server/state/page_keys.h"
#include "server/step/unusable_snapshot.h"

namespace steward::trusted {

bool NodeSnapshots::open(const step::layout::Stored& stored) {
  if (stored.snapshot == 0) return true;
  stored_ = delivery::PageImage(stored.pages);
  if (stored_.digest() != stored.snapshot_digest || !load(stored_)) return false;
  position_ = {stored.snapshot, table_.executed()};
  const step::layout::Differences& beside = stored.older.front();
  has_beside_ = beside.marker.sequence() > 0;
  delivery::PageImage checkpoint = stored_;
  checkpoint.apply(beside.pages, 0);
  if (has_beside_ && checkpoint.digest().view() == beside.marker.digest()) {
    kept_[beside.marker.sequence()] = std::move(checkpoint);
  } else {
    keep(stored.snapshot);
  }
  return true;
}

bool NodeSnapshots::load(const delivery::PageImage& pages) {
  machine_ = delivery::PageImage(pages.contents(0, state::kExecutionPage));
  return table_.load(pages) && table_.backlog()->load(pages);
}

void NodeSnapshots::install(Sequence sequence, const delivery::PageImage& pages) {
  step::require_loaded(load(pages));
  const crypto::Digest digest = store(sequence);
  STEWARD_CHECK(digest == pages.digest());
  kept_.clear();
  keep(sequence);
}

crypto::Digest NodeSnapshots::take(Sequence sequence, const PageChanges& changed,
                                   bool /*replaying*/) {
  machine_.apply(changed, 0);
  const crypto::Digest digest = store(sequence);
  keep(sequence);
  return digest;
}

void NodeSnapshots::store_installed(Sequence sequence, const PageChanges& changed) {
  machine_.apply(changed, 0);
  store(sequence);
  store_checkpoint_beside();
}

// A lagging node can fetch only the last checkpoint, and the next one may need its votes.
void NodeSnapshots::store_checkpoint_beside() {
  if (kept_.empty()) return;
  const auto& [sequence, pages] = *kept_.rbegin();
  storage::WriteBatch& write = box_.output().write;
  step::layout::put_beside_marker(step::layout::Beside::kOlderA, sequence, pages.digest(), write);
  for (const auto& [key, content] : pages.changes_since(stored_)) {
    step::layout::put_beside_page(step::layout::Beside::kOlderA, key, content, write);
  }
  has_beside_ = true;
}

crypto::Digest NodeSnapshots::store(Sequence sequence) {
  delivery::PageImage pages = machine_;
  pages.add(table_.pages());
  table_.backlog()->add_to(pages);
  step::Output& out = box_.output();
  if (std::exchange(has_beside_, false)) {
    step::layout::erase_beside(step::layout::Beside::kOlderA, out.write);
  }
  for (auto& [key, content] : pages.changes_since(stored_)) {
    out.write.puts.emplace_back(step::layout::page_key(key), std::move(content));
  }
  stored_ = std::move(pages);
  position_ = {sequence, table_.executed()};
  const crypto::Digest digest = stored_.digest();
  step::layout::put_marker(sequence, digest, 0, out.write);
  out.sync = true;
  return digest;
}

void NodeSnapshots::keep(Sequence sequence) {
  kept_[sequence] = stored_;
  if (kept_.size() > kKept) kept_.erase(kept_.begin());
}

std::optional<std::pair<Sequence, crypto::Digest>> NodeSnapshots::newest() const {
  if (kept_.empty()) return std::nullopt;
  return std::pair{kept_.rbegin()->first, kept_.rbegin()->second.digest()};
}

void NodeSnapshots::on_request(ServerIndex from, const wire::PagesRequest& request) {
  auto& [sequence, pages] = being_fetched_[from];
  if (std::exchange(sequence, request.sequence()) != request.sequence()) {
    const auto kept = kept_.find(sequence);
    pages = kept == kept_.end() ? delivery::PageImage() : kept->second;
  }
  wire::TrustedSiteMessage message;
  *message.mutable_pages_answer() = pages.answer(request);
  if (!message.pages_answer().more()) being_fetched_.erase(from);
  box_.send({box_.in_site(from)}, wire::KIND_TRUSTED_SITE, message);
}

}  // namespace steward::trusted
