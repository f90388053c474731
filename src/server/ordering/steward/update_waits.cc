#include "server/ordering/steward/update_waits.h"

#include <utility>
#include <vector>

#include "server/ordering/updates.h"
#include "wire/bulk.h"

namespace steward::ordering {
namespace {

constexpr std::size_t kMostOwnWaits = 1024;
constexpr std::size_t kMostBytesInWaits = 4 << 20;

}  // namespace

// Half of the room for shown updates is kept for overdue ones. Otherwise a leader could serve only
// those that are shown at once.
void UpdateWaits::on_client_update(const verify::CheckedUpdate& update, bool shows_at_once) {
  const site::UpdateKey key = key_of(update);
  const std::size_t size = update.encoded.size();
  if (size >= wire::kBulkBytes || !pool_.knows(key) || waits_.contains(key)) return;
  if (waits_.size() >= kMostOwnWaits || bytes_ + size > kMostBytesInWaits) return;
  Wait& wait = waits_[key] = {update.encoded, epoch_.self.server, box_.now(), batches_};
  bytes_ += size;
  if (shows_at_once && shown_[wait.source] < kMostShown / 2) {
    send_updates(box_.others(), {take_to_show(wait)}, box_, true);
  }
}

// The peer may be faulty, and may have kept the update from the leader. This server therefore
// forwards whatever it times.
void UpdateWaits::on_shown(ServerIndex by, const verify::ForwardedUpdates& in, ServerId leader) {
  std::vector<Bytes> timed;
  for (const verify::CheckedUpdate& update : in.updates) {
    if (shown_[by] == kMostShown) break;
    const site::UpdateKey key = key_of(update);
    if (update.encoded.size() >= wire::kBulkBytes || !pool_.knows(key)) continue;
    if (!waits_.try_emplace(key, Wait{{}, by, box_.now(), batches_}).second) continue;
    ++shown_[by];
    timed.push_back(update.encoded);
  }
  if (leader != epoch_.self) send_updates({leader}, timed, box_, leader.site == epoch_.self.site);
}

Bytes UpdateWaits::take_to_show(Wait& wait) {
  ++shown_[wait.source];
  bytes_ -= wait.update.size();
  return std::exchange(wait.update, {});
}

void UpdateWaits::release(const Wait& wait) {
  bytes_ -= wait.update.size();
  if (wait.update.empty()) --shown_[wait.source];
}

void UpdateWaits::forget_ordered() {
  std::erase_if(waits_, [this](const auto& entry) {
    const auto& [key, wait] = entry;
    if (pool_.knows(key)) return false;
    release(wait);
    return true;
  });
}

// An update that was ordered out of turn can return to the pool. The leader has forgotten it by
// then, so its old wait must not go on.
void UpdateWaits::forget_ordered_among(const verify::ForwardedUpdates& in) {
  if (waits_.empty()) return;
  for (const verify::CheckedUpdate& update : in.updates) {
    const auto found = waits_.find(key_of(update));
    if (found == waits_.end() || pool_.knows(found->first)) continue;
    release(found->second);
    waits_.erase(found);
  }
}

// An update cannot be executed out of its turn, and the leader may hold back a heavy client's.
bool UpdateWaits::is_timed(const site::UpdateKey& key) const {
  return order_.due(key) && !window_.may_rest(key.client);
}

bool UpdateWaits::show_overdue(const Deadlines& deadlines) {
  bool is_overdue = false;
  std::vector<Bytes> to_show;
  for (auto& [key, wait] : waits_) {
    const bool was_full = batches_ - wait.batches_before >= epoch_.cluster.ordering.wide_window;
    if (wait.since >= (was_full ? deadlines.behind_full_window : deadlines.usual)) continue;
    if (!is_timed(key)) {
      wait.since = box_.now();
      continue;
    }
    is_overdue = true;
    if (!wait.update.empty() && shown_[wait.source] < kMostShown) {
      to_show.push_back(take_to_show(wait));
    }
  }
  send_updates(box_.others(), to_show, box_, true);
  return is_overdue;
}

}  // namespace steward::ordering
