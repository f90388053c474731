#include "protocol/agreement/reservation.h"

#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/agreement/ordered_log.h"

namespace steward::agreement {

bool Reservation::load(BytesView record) {
  if (record.size() != 2 * sizeof(std::uint64_t)) return false;
  view_ = read_u64(record, 0);
  reserved_ = read_u64(record, sizeof(std::uint64_t));
  abstains_through_ = reserved_;
  return true;
}

// The record follows the unsynced votes in the log, so it cannot become durable without them.
void Reservation::set_wanted(bool is_wanted, std::vector<Append>& out) {
  is_wanted_ = is_wanted;
  if (is_wanted || reserved_ == abstains_through_) return;
  probe<"server releases its reservation">();
  reserved_ = abstains_through_;
  store(out);
}

void Reservation::extend(View view, Sequence through, std::vector<Append>& out) {
  STEWARD_CHECK(view >= view_ && reserved_ >= abstains_through_);
  if (!is_wanted_ || covers(view, through)) return;
  if (std::exchange(view_, view) < view) abstains_through_ = 0;
  reserved_ = through;
  store(out);
}

void Reservation::store(std::vector<Append>& out) const {
  Bytes record;
  append_u64(record, view_);
  append_u64(record, reserved_);
  out.push_back({{0, kReservationRecord, std::move(record)}, false});
}

void Reservation::encode(Bytes& out) const {
  append_u8(out, is_wanted_ ? 1 : 0);
  for (const std::uint64_t number : {view_, reserved_, abstains_through_}) append_u64(out, number);
}

void Reservation::decode(Reader& in) {
  is_wanted_ = in.u8() == 1;
  view_ = in.u64();
  reserved_ = in.u64();
  abstains_through_ = in.u64();
}

}  // namespace steward::agreement
