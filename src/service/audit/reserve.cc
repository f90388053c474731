#include "service/audit/reserve.h"

#include <algorithm>

namespace steward::audit {

void Reserve::open(const State& base, Node first, const Account& account) {
  give_up();
  head_.set_owner(Bytes(client_of(first, account)));
  head_.set_first(first);
  state_ = base.copy();
  state_.mark_all_changed();
}

void Reserve::give_up() {
  head_.Clear();
  state_ = fresh_.copy();
  state_.mark_all_changed();
  place_ = payloads_.end();
  payloads_.drop_before(place_);
  count_nothing();
}

void Reserve::count_nothing() { kept_ = of_owner_ = of_others_ = 0; }

void Reserve::count(BytesView record, bool comes, const Account& account) {
  const auto change = [comes](std::uint64_t& sum, std::uint64_t by) {
    sum = comes ? sum + by : sum - by;
  };
  const Node update = Executed::decode(record)->update;
  change(kept_, 1);
  if (client_of(update, account) != owner()) return change(of_others_, record.size());
  change(of_owner_, record.size());
}

void Reserve::take(BytesView record, const Account& account) {
  if (!stands()) return;
  const Node update = Executed::decode(record)->update;
  const bool fits = client_of(update, account) != owner() ||
                    of_owner_ + record.size() <= share_ - room_of_others();
  if (fits && payloads_.append(record)) return count(record, true, account);
  if (!has_gap()) head_.set_gap(update);
  head_.set_omitted(head_.omitted() + 1);
}

std::size_t Reserve::pass_one(const Account& account) {
  const auto record = payloads_.next(place_);
  if (!record || (has_gap() ? first() == head_.gap() : of_owner_ == 0)) {
    give_up();
    return 0;
  }
  const Executed one = *Executed::decode(*record);
  one.apply_to(state_, account);
  count(*record, false, account);
  PagedLog::Place ahead = place_;
  const auto next = payloads_.next(ahead);
  const Node kept = next ? Executed::decode(*next)->update : accountability::kUnresolvable;
  head_.set_first(has_gap() ? std::min(kept, head_.gap()) : kept);
  payloads_.drop_before(place_);
  if (!next && !has_gap()) give_up();  // it is the base
  return record->size();
}

std::optional<Node> Reserve::lacks(View view, Node base, const Account& account) const {
  PagedLog::Place place = place_;
  auto record = payloads_.next(place);
  for (Node node = first(); node < base; ++node) {
    if (record && Executed::decode(*record)->update == node) {
      record = payloads_.next(place);
    } else if (account.holds_update(node) && !is_excluded(view, account.labels().label(node))) {
      return node;
    }
  }
  return std::nullopt;
}

Regeneration Reserve::regenerate(View view, PagedLog::Place rest, Node upto) const {
  Regeneration made(state_.copy(), rest, view, upto);
  made.begin_with(payloads_, place_, head_.omitted());
  return made;
}

State Reserve::into_base(View view, const Account& account) {
  State base = std::move(state_);
  while (const auto record = payloads_.next(place_)) {
    const Executed one = *Executed::decode(*record);
    if (!is_excluded(view, account.labels().label(one.update))) one.apply_to(base, account);
  }
  base.mark_all_changed();
  give_up();
  return base;
}

void Reserve::save(Head& head) const {
  if (stands()) *(of_ == kKey ? head.mutable_key_reserve() : head.mutable_user_reserve()) = head_;
}

bool Reserve::load(const Head& head, const Account& account) {
  head_ = of_ == kKey ? head.key_reserve() : head.user_reserve();
  count_nothing();
  PagedLog::Place place = place_ = payloads_.begin();
  while (const auto record = payloads_.next(place)) {
    const auto one = Executed::decode(*record);
    if (!one || one->update >= head.base()) return false;
    if (kept_ == 0 && (!stands() || one->update < first())) {
      place_ = place;
    } else if (one->update >= first() && account.holds_update(one->update)) {
      count(*record, true, account);
    } else {
      return false;
    }
  }
  return state_.writers.all_before(head.end()) &&
         (!stands() || (first() >= head.horizon() && first() < head.base()));
}

}  // namespace steward::audit
