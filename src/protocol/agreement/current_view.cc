#include "protocol/agreement/current_view.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace steward::agreement {

Status CurrentView::load() {
  if (log_.view_record() && !from_record(*log_.view_record(), proof_)) {
    return Error{ErrorCode::kCorrupt, "agreement records: the installed view cannot be read"};
  }
  number_ = proof_.view;
  plan_ = make_plan(proof_.held);
  const auto& record = log_.view_change_record();
  if (record && incarnations_.still_holds(record->own()) && record->own().view() > number_) {
    number_ = record->own().view();
    installed_ = false;
    plan_ = {};
  }
  return {};
}

wire::AgreementMessage CurrentView::announcement() const {
  if (options_.quorums.byzantine) return body_of(proof_);
  return body_of(HeldNewView{number_, leader(), {}, {}, {}});  // Paxos trusts the sender.
}

bool CurrentView::is_filled(Sequence n) const {
  const auto slot = log_.slots().find(n);
  return slot != log_.slots().end() && is_filled(slot->second);
}

bool CurrentView::has_batches_in_flight() const {
  const auto& slots = log_.slots();
  return std::any_of(slots.upper_bound(log_.committed()), slots.end(),
                     [this](const auto& entry) { return is_filled(entry.second); });
}

void CurrentView::leave_for(View view, Actions& actions) {
  STEWARD_CHECK(view > number_);
  number_ = view;
  installed_ = false;
  plan_ = {};
  release_unbound(actions);  // This peer may be alone in that view for a long time.
  log_.drop_votes();
}

void CurrentView::install(HeldNewView new_view, Actions& actions) {
  number_ = new_view.view;
  installed_ = true;
  proof_ = std::move(new_view);
  plan_ = make_plan(proof_.held);
  release_unbound(actions);
  log_.drop_votes();
  log_.record_view(to_record(proof_), actions);
}

void CurrentView::return_to_installed() {
  if (installed_) return;
  number_ = proof_.view;
  installed_ = true;
  plan_ = make_plan(proof_.held);
  log_.drop_votes();
}

// It does not matter who proposed a batch last, because another leader may have proposed again what
// this host offered first.
void CurrentView::release_unbound(Actions& actions) const {
  const auto& slots = log_.slots();
  for (auto entry = slots.upper_bound(log_.committed()); entry != slots.end(); ++entry) {
    const auto& [n, slot] = *entry;
    if (!slot.proposal || slot.proposal->view >= number_ || slot.chosen) continue;
    const auto bound = plan_.bound.find(n);
    if (bound != plan_.bound.end() && bound->second == slot.proposal->batch->digest) continue;
    actions.released.push_back(slot.proposal->batch);
  }
}

void CurrentView::check_invariants() const {
  STEWARD_CHECK(installed_ || (number_ > 0 && log_.view_change_record()));
  STEWARD_CHECK(!installed_ || proof_.view == number_);
  STEWARD_CHECK(plan_.base <= plan_.last && plan_.bound.size() == plan_.last - plan_.base);
  if (installed_ && number_ > 0 && options_.quorums.byzantine) {
    STEWARD_CHECK(proof_.held.size() == options_.quorums.quorum() && proof_.complete());
  }
  for (const auto& [n, slot] : log_.slots()) {
    STEWARD_CHECK(!slot.proposal || slot.proposal->view <= number_);
    STEWARD_CHECK(!slot.accepts.contains(leader()));
    // In this view the peer has voted only for what the plan allows.
    if (!installed_ || !slot.proposal || slot.proposal->view != number_) continue;
    STEWARD_CHECK(plan_.allows(n, slot.proposal->batch->digest));
  }
}

void CurrentView::encode(Bytes& out) const {
  encode_new_view(proof_, out);
  const auto& own = log_.view_change_record();
  append_framed(out, own ? own->SerializeAsString() : Bytes());
}

bool CurrentView::decode(View number, bool installed, Reader& in) {
  number_ = number;
  installed_ = installed;
  proof_ = decode_new_view(in);
  wire::ViewChangeRecord own;
  const Bytes record(in.framed());
  if (!own.ParseFromString(record)) return false;
  if (!record.empty()) log_.restore_view_change(std::move(own));
  plan_ = installed_ ? make_plan(proof_.held) : Plan{};
  const bool sound = installed_ ? proof_.view == number_ : log_.view_change_record().has_value();
  const auto fits = [&](const auto& held) { return well_formed(held.second->body, options_); };
  return in.ok() && sound && std::all_of(proof_.held.begin(), proof_.held.end(), fits);
}

}  // namespace steward::agreement
