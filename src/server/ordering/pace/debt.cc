#include "server/ordering/pace/debt.h"

#include <algorithm>

#include "common/backoff.h"

namespace steward::ordering {
namespace {

constexpr Duration kQuietForHalving = std::chrono::minutes(10);

}  // namespace

Duration Debt::budget() const {
  return doubled(terms_.budget, replacements_ / terms_.holders,
                 std::max(terms_.largest_budget, terms_.budget));
}

void Debt::pass(Duration time, Duration overdue) {
  for (quiet_ += time; quiet_ >= kQuietForHalving; quiet_ -= kQuietForHalving) {
    replacements_ -= std::min(replacements_, terms_.holders);
  }
  overdue = std::min(overdue, time);
  change_by(-std::chrono::duration_cast<Duration>((time - overdue) * terms_.repayment));
  change_by(overdue);
}

void Debt::refund(Duration time) { change_by(-time); }

void Debt::exhaust() { change_by(budget()); }

void Debt::change_by(Duration time) {
  amount_ = std::clamp(amount_ + time, Duration(0), budget());
  is_impatient_ = amount_ >= budget() || (is_impatient_ && amount_ > budget() / 2);
}

void Debt::on_replaced(bool for_slowness) {
  amount_ = Duration(0);
  is_impatient_ = false;
  if (!for_slowness) return;
  quiet_ = Duration(0);
  if (budget() < terms_.largest_budget) ++replacements_;
}

}  // namespace steward::ordering
