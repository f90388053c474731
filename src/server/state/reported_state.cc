#include "server/state/reported_state.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/probe.h"
#include "storage/records/damage.h"

namespace steward::state {

ReportedState::ReportedState(const Pages& snapshot, const PageStaging& staging,
                             std::shared_ptr<records::Forest> forest, step::Outbox& box)
    : snapshot_(snapshot), staging_(staging), forest_(std::move(forest)), box_(box) {}

void ReportedState::open(const step::layout::Differences& stored) {
  if (stored.marker.sequence() == 0) return;
  PageSet in_store(forest_);
  in_store.replace(base());
  pages_ = stored_.open(stored, in_store);
  const auto is_held = [](const auto& entry) { return entry.second.records != nullptr; };
  if (!pages_ || !std::ranges::all_of(stored_.records(), is_held)) return erase();
  probe<"reported state outlasts a restart">();
}

bool ReportedState::has_holes() const {
  return std::ranges::any_of(stored_.records(), [this](const auto& entry) {
    return !records::find_holes(*forest_, entry.second.records->root.link).empty();
  });
}

void ReportedState::put(Sequence sequence, Pages pages) {
  stored_.save(sequence, pages, base(), box_.output().write);
  pages_ = std::move(pages);
}

void ReportedState::on_snapshot_stored() {
  if (pages_) stored_.save(sequence(), *pages_, base(), box_.output().write);
}

void ReportedState::on_staged(const PageMap& staged) {
  if (!pages_) return;
  for (const auto& [key, other] : staged) {
    const StoredPage* page = find_page(*pages_, key);
    if (page == nullptr || page->digest != other.digest) {
      stored_.save_page(key, page, box_.output().write);
    }
  }
}

void ReportedState::erase() {
  stored_.erase(box_.output().write);
  pages_.reset();
}

Pages ReportedState::base() const {
  std::map<GroupKey, PageMap> groups;
  for (auto [key, page] : staging_.pages()) {
    if (group_of(key) == kRecordsGroup) page.records = forest_->find(*page.content);
    groups[group_of(key)][key] = std::move(page);
  }
  Pages all = snapshot_;
  for (auto& [key, pages] : groups) {
    std::shared_ptr<const PageGroup>& group = all[key];
    if (group) pages.insert(group->pages.begin(), group->pages.end());
    group = make_group(key, std::move(pages));
  }
  return all;
}

}  // namespace steward::state
