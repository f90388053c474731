#include "protocol/agreement/status_sender.h"

#include "common/check.h"
#include "protocol/agreement/counters.h"
#include "wire/limits.h"

namespace steward::agreement {

wire::AgreementMessage StatusSender::body() const {
  wire::AgreementMessage message;
  wire::Status& status = *message.mutable_status();
  status.set_view(view_.number());
  status.set_stable(log_.stable());
  status.set_committed(log_.committed());
  std::uint64_t proposed = 0;
  std::uint64_t prepared = 0;
  const auto& slots = log_.slots();
  for (auto entry = slots.upper_bound(log_.committed()); entry != slots.end(); ++entry) {
    const auto& [n, slot] = *entry;
    const Sequence bit = n - log_.committed() - 1;
    if (bit >= limits::kStatusWindow) break;
    if (view_.is_filled(slot)) proposed |= std::uint64_t{1} << bit;
    // Paxos has no prepared certificates, and reports what it has accepted.
    const bool is_prepared =
        options_.quorums.byzantine ? slot.prepared.has_value() : slot.proposal.has_value();
    if (is_prepared || slot.chosen) prepared |= std::uint64_t{1} << bit;
  }
  status.set_proposed(proposed);
  status.set_prepared(prepared);
  if (suspicion_.enabled()) {
    status.set_changing(!view_.installed());
    status.set_view_changes(held_view_changes());
    status.set_impatient(suspicion_.suspects());
    status.set_agreed_view(suspicion_.agreed_view());
  }
  return message;
}

std::uint64_t StatusSender::held_view_changes() const {
  std::uint64_t held = 0;
  for (const auto& [peer, view_change] : store_.view_changes()) {
    const auto claimed = claimed_.find(peer);
    const bool newest = claimed == claimed_.end() || view_change->body.view() >= claimed->second;
    if (newest && peer < 64) held |= std::uint64_t{1} << peer;
  }
  return held;
}

bool StatusSender::admit_to_window(Sequence n, PeerId from) {
  if (log_.in_window(n)) return true;
  if (n > log_.high()) missed_.insert(from);
  rejections_.increment(n > log_.high() ? counters::kBeyondWindow : counters::kStale);
  return false;
}

void StatusSender::on_window_moved(Actions& actions) {
  for (const PeerId peer : missed_) {
    if (peer != options_.self) send(peer, actions);
  }
  missed_.clear();
}

void StatusSender::ask_about_view(PeerId peer, View seen, Actions& actions) {
  if (!suspicion_.enabled() || !view_.is_upcoming(seen) || peer == options_.self) return;
  if (asked_.insert(peer).second) send(peer, actions);
}

void StatusSender::check_invariants() const {
  STEWARD_CHECK(missed_.size() <= options_.quorums.peers);
}

}  // namespace steward::agreement
