#include "trusted/order_table.h"

#include "common/check.h"
#include "state/page_keys.h"
#include "state/update_kind.h"
#include "wire/sessions.h"
#include "wire/state.pb.h"

namespace steward::trusted {

using Verdict = state::ClientTable::Verdict;

OrderTable::OrderTable(const crypto::KeyDirectory& keys, const state::ClientTable::Limits& limits,
                       step::Outbox& box, std::optional<crypto::Digest> initial)
    : keys_(keys), box_(box), table_(limits), change_(&keys), initial_(initial) {
  set_rules(Rules(keys.rules));
}

void OrderTable::set_rules(Rules rules) {
  STEWARD_CHECK(rules.is_known());
  rules_ = rules;
  if (rules.has(Feature::kBoundedTablePages)) table_.bound_pages();
}

void OrderTable::execute(Sequence sequence, const wire::BatchPtr& batch) {
  STEWARD_CHECK(sequence == executed_ + 1);
  executed_ = sequence;
  if (has_ended()) return;
  for (const Bytes& update : batch->items) execute_update(update);
  box_.output().executed.push_back({position(), batch});
}

// It must decide exactly as state::Execution does.
void OrderTable::execute_update(BytesView signed_update) {
  wire::SignedUpdate outer;
  wire::Update update;
  const auto size = static_cast<int>(signed_update.size());
  if (!outer.ParseFromArray(signed_update.data(), size)) return;
  if (!update.ParseFromString(outer.update())) return;
  const site::UpdateKey key{update.client(), update.session(), update.timestamp()};
  const BytesView owner = wire::owner_of(update.origin());
  if (table_.taken(key, owner)) return;
  const Verdict verdict = table_.judge(key);
  if (verdict == Verdict::kExecute || verdict == Verdict::kExpired) finished_.push_back(key);
  if (verdict != Verdict::kExecute) return;
  if (keys_.is_operator(update.client())) follow_operator(update);
  ++updates_;
  table_.record(key, position(), {}, owner);
}

void OrderTable::follow_operator(const wire::Update& update) {
  const state::UpdateKind kind = state::kind_of(update, /*is_operator=*/true, rules_);
  if (kind == state::UpdateKind::kChangeStep) (void)change_.execute(update.payload(), executed_);
  if (kind != state::UpdateKind::kRaise || !change_.allows_raise(update.payload(), rules_)) return;
  if (const Rules raised(update.raise_rules()); !rules_.includes(raised)) set_rules(raised);
}

std::vector<site::UpdateKey> OrderTable::send_replies() {
  std::vector<site::UpdateKey>& settled = box_.output().settled;
  settled.insert(settled.end(), finished_.begin(), finished_.end());
  return std::exchange(finished_, {});
}

bool OrderTable::settled(const site::UpdateKey& key) const {
  const Verdict verdict = table_.judge(key);
  return has_ended() || verdict == Verdict::kDuplicate || verdict == Verdict::kExpired;
}

bool OrderTable::due(const site::UpdateKey& key) const {
  return !has_ended() && table_.judge(key) == Verdict::kExecute;
}

bool OrderTable::has_reply(const site::UpdateKey& key, BytesView origin) const {
  return settled(key) || table_.taken(key, wire::owner_of(origin));
}

std::optional<wire::Reply> OrderTable::refusal(const site::UpdateKey& key, BytesView origin) const {
  const bool is_taken = table_.taken(key, wire::owner_of(origin));
  if (!is_taken && table_.judge(key) != Verdict::kExpired) return std::nullopt;
  wire::Reply reply;
  reply.set_client(key.client);
  reply.set_session(key.session);
  reply.set_timestamp(key.timestamp);
  reply.set_outcome(is_taken ? wire::OUTCOME_SESSION_TAKEN : wire::OUTCOME_SESSION_EXPIRED);
  return reply;
}

const delivery::PageImage& OrderTable::pages() {
  wire::ExecutionPage page;
  page.set_sequence(executed_);
  page.set_updates(updates_);
  page.set_rules(rules_.number());
  page.set_base(base_);
  pages_.put(state::kExecutionPage, page.SerializeAsString());
  pages_.apply(change_.collect(), state::kChangePage);
  pages_.apply(table_.collect(), state::kTablePages);
  return pages_;
}

bool OrderTable::load(const delivery::PageImage& pages) {
  const auto own = pages.contents(state::kExecutionPage, state::kTablePages);
  wire::ExecutionPage page;
  if (own.size() != 1 || !page.ParseFromString(own.begin()->second)) return false;
  if (!Rules(page.rules()).is_known()) return false;
  executed_ = page.sequence();
  updates_ = page.updates();
  base_ = page.base();
  set_rules(Rules(page.rules()));
  pages_ = delivery::PageImage(pages.contents(state::kExecutionPage, 0));
  return change_.load(pages.contents(state::kChangePage, 0, state::kChangePage)) &&
         table_.load(pages.contents(state::kTablePages, state::kChangePage, state::kTablePages),
                     position());
}

// A correct executor has vouched for the pages, so a failure to load them is this program's bug.
void OrderTable::install(Sequence sequence) {
  STEWARD_CHECK(holds(sequence));
  const bool loaded = load(std::exchange(held_, std::nullopt)->second);
  if (sequence == 0) {  // It is the final state of the epoch before.
    base_ += std::exchange(executed_, 0);
    change_.begin_epoch();
  }
  STEWARD_CHECK(loaded && executed_ == sequence);
}

}  // namespace steward::trusted
