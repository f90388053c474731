#include "protocol/agreement/view_changer.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/counters.h"

namespace steward::agreement {
namespace {

// One peer is shown the installed view and its proof at most once in so many ticks, unless it is a
// site that has missed messages.
constexpr std::uint32_t kTicksBetweenProofs = 5;
// This mark shares a number with those ticks, because the format of a saved core is fixed.
constexpr std::uint32_t kHasAskedAgain = 1U << 31U;
// For so many ticks, a leader tries to make its view without peers that have ever lost their state.
// Two ticks span a whole interval of the status exchange.
constexpr std::uint32_t kTicksForOthers = 2;

}  // namespace

void ViewChanger::carry_out(Suspicion::Verdict verdict, Actions& actions) {
  if (verdict == Suspicion::Verdict::kSendStatus) {
    // The step may yet leave the view, and so end the agreement that this Status names.
    if (suspicion_.is_agreement_binding()) log_.record_agreement(suspicion_.agreed_view(), actions);
    status_.broadcast(actions);
  }
  if (verdict == Suspicion::Verdict::kLeaveView) change_view(suspicion_.next_view(), actions);
}

void ViewChanger::change_view(View view, Actions& actions) {
  rejections_.increment(counters::kViewGivenUp);
  view_.leave_for(view, actions);
  ticks_changing_ = 0;
  store_.drop_past();
  suspicion_.on_view_left();
  batches_.on_view_left();
  wire::ViewChangeRecord record;
  *record.mutable_own() = make_view_change(view, log_, options_);
  incarnations_.add_to(*record.mutable_own());
  send_all(body_of(record.own()), actions);
  log_.record_view_change(std::move(record), actions);
}

void ViewChanger::on_view_change(const Message& message, Actions& actions) {
  const wire::ViewChange& body = message.body.view_change();
  if (!well_formed(body, options_)) return rejections_.increment(counters::kMalformed);
  incarnations_.record_reported(message.births);
  if (!options_.quorums.byzantine) {
    for (int peer = 0; peer < body.known_size(); ++peer) {
      record_incarnation(static_cast<PeerId>(peer), {body.known(peer), 0});
    }
  }
  if (incarnations_.is_forgotten(message.from, body))
    return rejections_.increment(counters::kForgotten);
  if (!view_.is_upcoming(body.view())) return rejections_.increment(counters::kStale);
  store_.add_view_change(hold(message.from, body, message.header));
  install_highest_complete(actions);
}

void ViewChanger::record_incarnation(PeerId peer, const Birth& birth) {
  if (incarnations_.record_incarnation(peer, birth)) store_.drop_forgotten();
}

void ViewChanger::follow_others(Actions& actions) {
  if (!incarnations_.voting()) return;
  while (suspicion_.follows_others()) {
    std::vector<View> above;
    for (const auto& [peer, held] : store_.view_changes()) {
      const View view = held->body.view();
      if (peer != options_.self && view > view_.number()) above.push_back(view);
    }
    if (above.size() < options_.quorums.one_correct()) return;
    change_view(*std::min_element(above.begin(), above.end()), actions);
  }
}

// A Byzantine peer may report a state loss only to the slowest peer, which then refuses a view that
// is made with the Byzantine peer's view change. The slowest peer's own view change reveals this in
// time, provided that the leader does not use the Byzantine peer's earlier.
void ViewChanger::make_new_view(Actions& actions) {
  if (view_.installed() || !incarnations_.voting() || !view_.is_leader()) return;
  const std::uint32_t quorum = options_.quorums.quorum();
  if (!store_.view_changes().contains(options_.self)) return;
  if (store_.count_for(view_.number()) < quorum) return;
  const bool last_resort = !options_.quorums.byzantine || ticks_changing_ >= kTicksForOthers;
  HeldNewView new_view = choose_view_changes(false, actions);
  if (new_view.held.size() < quorum && last_resort) new_view = choose_view_changes(true, actions);
  if (new_view.held.size() < quorum) return;
  install(std::move(new_view), actions);
  send_all(view_.announcement(), actions);
}

bool ViewChanger::awaits_other_view_changes() const {
  return options_.quorums.byzantine && !view_.installed() && view_.is_leader() &&
         ticks_changing_ < kTicksForOthers &&
         store_.count_for(view_.number()) >= options_.quorums.quorum();
}

HeldNewView ViewChanger::choose_view_changes(bool from_all, Actions& actions) {
  HeldNewView new_view{view_.number(), options_.self, {}, {}, {}};
  const auto add = [&](const HeldViewChangePtr& held) {
    new_view.held[held->peer] = held;
    new_view.named[held->peer] = held->digest;
  };
  add(store_.view_changes().at(options_.self));
  for (const auto& [peer, held] : store_.view_changes()) {
    if (new_view.held.size() == options_.quorums.quorum()) break;
    if (peer == options_.self || held->body.view() != view_.number()) continue;
    if (incarnations_.is_refused_by_others(peer, held->body)) continue;
    if (!from_all && incarnations_.has_ever_lost_state(peer)) continue;
    if (batches_.request_missing(*held, actions)) add(held);
  }
  return new_view;
}

void ViewChanger::on_new_view(const Message& message, Actions& actions) {
  const View view = message.body.new_view().view();
  if (view == view_.number() && view_.installed() && view_.proof().from == message.from) {
    return view_.keep_header(message.header);
  }
  if (!view_.is_upcoming(view)) return rejections_.increment(counters::kStale);
  // Only this peer can have installed a view that it leads, and it would remember that. After a
  // state loss it does not, and learns of the view here.
  const PeerId leader = view_.leader_of(view);
  if (incarnations_.voting() && leader == options_.self)
    return rejections_.increment(counters::kForeignViewChange);
  if (!options_.quorums.byzantine) return install({view, leader, {}, {}, {}}, actions);
  const HeldNewView* held = store_.add_new_view(message);
  if (held == nullptr) return;
  if (!held->complete()) status_.ask_about_view(message.from, view, actions);
  install_highest_complete(actions);
}

void ViewChanger::install_highest_complete(Actions& actions) {
  if (const HeldNewView* complete = store_.highest_complete()) install(*complete, actions);
}

void ViewChanger::install(HeldNewView new_view, Actions& actions) {
  view_.install(std::move(new_view), actions);
  shown_.clear();
  store_.drop_past();
  suspicion_.on_view_installed();
  status_.forget_asked();
  batches_.on_view_installed();
  // Among sites the holder shows its checkpoint itself, because the certificate in its view change
  // lacks its own vote.
  const Plan& plan = view_.plan();
  if (plan.base > log_.stable() && !options_.reliable)
    checkpoints_.learn(plan.checkpoint, plan.holder, actions);
  // Others may be ahead in this view. The Status shows what is missing here, so that they resend
  // it.
  status_.broadcast(actions);
}

void ViewChanger::resend(Actions& actions) const {
  if (!view_.installed()) return send_all(body_of(log_.view_change_record()->own()), actions);
  if (view_.number() > 0 && view_.is_leader()) send_all(view_.announcement(), actions);
}

bool ViewChanger::on_status(const Message& message, Actions& actions, bool may_repeat) {
  if (!suspicion_.enabled()) return false;
  const wire::Status& status = message.body.status();
  if (status.changing()) status_.note_claim(message.from, status.view());
  if (!incarnations_.voting()) return false;
  if (view_.installed()) {
    show_installed_if_lacking(message, actions);
  } else if (lacks_own_view_change(message)) {
    if (!may_repeat) return true;
    actions.sends.push_back(
        {message.from, body_of(log_.view_change_record()->own()), nullptr, true});
  }
  return false;
}

void ViewChanger::show_installed_if_lacking(const Message& message, Actions& actions) {
  const PeerId peer = message.from;
  const wire::Status& status = message.body.status();
  const View view = view_.number();
  const bool lacks_view = status.view() < view || (status.view() == view && status.changing());
  // The site may have dropped the proof of this view, and the next repetition can be far away.
  const bool has_missed = options_.reliable && suspicion_.is_news_to(status);
  if (has_missed) forget_shown(peer);
  if (const auto shown = shown_.find(peer); shown != shown_.end()) {
    // A site drops the proof while it lacks its state, and asks only once when it has that.
    shown->second &= ~kHasAskedAgain;
    if (lacks_view && message.pursues_view) shown->second |= kHasAskedAgain;
    return;
  }
  if (!lacks_view) return;
  const bool is_put_off = !message.answerable && message.pursues_view;
  const std::uint32_t ticks = is_put_off && has_missed ? 1 : kTicksBetweenProofs;
  shown_.emplace(peer, ticks | (is_put_off ? kHasAskedAgain : 0));
  if (message.answerable) show_installed(peer, actions);
}

bool ViewChanger::lacks_own_view_change(const Message& message) const {
  const wire::Status& status = message.body.status();
  const bool holds_ours = options_.self < 64 && (status.view_changes() >> options_.self & 1) != 0;
  return message.answerable && !holds_ours && status.view() <= view_.number();
}

void ViewChanger::show_installed(PeerId peer, Actions& actions) const {
  if (!options_.quorums.byzantine)
    return actions.sends.push_back({peer, view_.announcement(), nullptr, true});
  // The view changes go first, because a site holds back a NewView that it cannot judge yet.
  const HeldNewView& proof = view_.proof();
  for (const auto& [from, held] : proof.held) {
    // A peer's own message needs no proof, and a site has none for its own.
    const bool own = from == options_.self && held->header.empty();
    actions.sends.push_back(
        {peer, own ? body_of(held->body) : evidence(held->header), nullptr, true});
  }
  const bool ours = proof.from == options_.self;
  actions.sends.push_back(
      {peer, ours ? view_.announcement() : evidence(proof.header), nullptr, true});
}

bool ViewChanger::is_behind(PeerId peer, const wire::Status& status) const {
  if (!suspicion_.enabled() || !view_.is_upcoming(status.view())) return false;
  if (!status.changing()) return true;
  const auto held = store_.view_changes().find(peer);
  return held == store_.view_changes().end() || held->second->body.view() < status.view();
}

void ViewChanger::tick(Actions& actions) {
  if (!view_.installed()) ticks_changing_ = std::min(ticks_changing_ + 1, kTicksForOthers);
  for (auto entry = shown_.begin(); entry != shown_.end();) {
    const std::uint32_t left = --entry->second;
    if (left == kHasAskedAgain) status_.send(entry->first, actions);
    entry = (left & ~kHasAskedAgain) == 0 ? shown_.erase(entry) : std::next(entry);
  }
}

}  // namespace steward::agreement
