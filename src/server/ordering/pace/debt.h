// Debt adds up the time by which the holder of a role has been late, and says when that is too much
// (docs/protocols/pace.md#debt-and-budget). All times are real. It is not thread-safe.
#pragma once

#include <cstdint>

#include "common/time.h"

namespace steward::ordering {

class Debt {
 public:
  struct Terms {
    Duration budget{0};          // This is the first budget.
    Duration largest_budget{0};  // Doubling ends here.
    std::uint32_t holders = 1;   // So many replacements are a full rotation.
    double repayment = 1.0 / 16;
  };

  explicit Debt(const Terms& terms) : terms_(terms) {}

  // So much time has passed, and something was overdue for that part of it.
  void pass(Duration time, Duration overdue);
  // Takes back a charge that has turned out to be unjust.
  void refund(Duration time);
  void exhaust();
  // The next holder begins without debt.
  void on_replaced(bool for_slowness);

  // This holds from when the debt reaches the budget until half of it is repaid.
  bool is_impatient() const { return is_impatient_; }
  Duration amount() const { return amount_; }
  Duration budget() const;

 private:
  void change_by(Duration time);

  Terms terms_;
  Duration amount_{0};
  bool is_impatient_ = false;
  std::uint32_t replacements_ = 0;  // for slowness, less those that quiet times have forgiven
  Duration quiet_{0};
};

}  // namespace steward::ordering
