#include "server/trusted/order_table.h"

#include "common/check.h"
#include "server/state/page_keys.h"
#include "server/state/update_kind.h"
#include "server/step/unusable_snapshot.h"

namespace steward::trusted {

using Verdict = state::Sessions::Verdict;

OrderTable::OrderTable(const crypto::KeyDirectory& keys, const state::ClientTable::Limits& limits,
                       step::Outbox& box, std::optional<crypto::Digest> initial)
    : keys_(keys), box_(box), progress_(&keys, initial), sessions_(progress_, limits) {
  set_rules(Rules(keys.rules));
}

void OrderTable::set_rules(Rules rules) {
  progress_.set_rules(rules);
  sessions_.set_rules(rules);
}

void OrderTable::execute(Sequence sequence, const wire::BatchPtr& batch) {
  progress_.advance(sequence);
  if (has_ended()) return;
  for (const Bytes& item : batch->items) execute_update(item);
  box_.output().executed.push_back({position(), batch});
}

// A node does not start under a cluster version in which sessions have no owners.
void OrderTable::execute_update(BytesView item) {
  const auto decision = sessions_.decide(item, /*has_owners=*/true);
  if (!decision) return;
  if (decision->verdict == Verdict::kExpired) finished_.push_back(decision->key);
  if (decision->verdict != Verdict::kExecute) return;
  finished_.push_back(decision->key);
  follow(decision->update);
  progress_.count_update();
  new_bytes_.add(item.size());
  sessions_.record(*decision, {});
}

void OrderTable::follow(const wire::Update& update) {
  const state::UpdateKind kind = state::kind_of(update, keys_, rules());
  if (kind == state::UpdateKind::kChangeStep) {
    (void)progress_.execute_change(update.payload(), update.client());
  }
  if (kind != state::UpdateKind::kRaise || !progress_.admit_raise(update)) return;
  if (const Rules raised(update.raise_rules()); !rules().includes(raised)) set_rules(raised);
}

std::vector<site::UpdateKey> OrderTable::send_replies() {
  std::vector<site::UpdateKey>& settled = box_.output().settled;
  settled.insert(settled.end(), finished_.begin(), finished_.end());
  return std::exchange(finished_, {});
}

bool OrderTable::has_reply(const site::UpdateKey& key, BytesView origin) const {
  return settled(key) || sessions_.is_taken(key, origin);
}

const delivery::PageImage& OrderTable::pages() {
  pages_.put(state::kExecutionPage, progress_.encode(executed()));
  pages_.apply(progress_.collect_change(), state::kChangePage);
  pages_.apply(sessions_.collect(), state::kTablePages);
  return pages_;
}

bool OrderTable::load(const delivery::PageImage& pages) {
  const auto stored =
      progress_.load(pages.contents(state::kExecutionPage, state::kTablePages),
                     pages.contents(state::kChangePage, kFirstBacklogPage, state::kChangePage));
  if (!stored) return false;
  set_rules(*stored);
  pages_ = delivery::PageImage(pages.contents(state::kExecutionPage, kFirstBacklogPage));
  return sessions_.load(pages.contents(state::kTablePages, state::kChangePage, state::kTablePages));
}

void OrderTable::install(Sequence sequence) {
  STEWARD_CHECK(holds(sequence));
  step::require_loaded(load(std::exchange(held_, std::nullopt)->second));
  if (sequence == 0) progress_.begin_epoch();
  STEWARD_CHECK(executed() == sequence);
}

}  // namespace steward::trusted
