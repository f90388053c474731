#include "server/ordering/pace/offer_credit.h"

#include <algorithm>
#include <bit>

#include "wire/body_window.h"

namespace steward::ordering {

// A sender first offers the bodies beyond its window, which about doubles in each round trip
// (docs/protocols/bodies.md#sending). It also offers what it repeats after a loss. A faulty holder
// can raise both arguments, so both have limits.
Duration time_for_offers(std::uint64_t bytes, Duration round_trip) {
  constexpr std::uint64_t kMostBytes = 4 << 20;
  // A forwarder repeats its oldest messages at two timeouts, and then the others.
  constexpr std::int64_t kRoundsOfRepeats = 3;
  // The window also counts what has arrived since its last mark.
  const std::uint64_t windows =
      std::min(bytes + wire::kBytesBetweenMarks, kMostBytes) / wire::kFirstBodyWindowBytes;
  if (windows == 0) return Duration(0);
  const auto doublings = static_cast<std::int64_t>(std::bit_width(windows));
  return (doublings + kRoundsOfRepeats) * std::min<Duration>(round_trip, 1s);
}

Duration OfferCredit::forgive(Duration late, Duration limit) {
  const Duration forgiven = std::clamp(limit - unpaid_, Duration(0), late);
  unpaid_ += forgiven;
  return forgiven;
}

// The same time never repays both, so a faulty holder gains nothing in the long run.
void OfferCredit::repay(Duration time, const Debt& debt) {
  if (debt.amount() > Duration(0)) return;
  const auto repaid = std::chrono::duration_cast<Duration>(time * Debt::Terms().repayment);
  unpaid_ -= std::min(unpaid_, repaid);
}

}  // namespace steward::ordering
