#include "server/ordering/pace/impatience.h"

#include <utility>
#include <vector>

#include "common/probe.h"
#include "server/step/store_layout.h"

namespace steward::ordering {
namespace {

constexpr Duration kRepeatComplaintAfter = 250ms;
constexpr Duration kComplaintLasts = 4 * kRepeatComplaintAfter;

}  // namespace

void Impatience::follow(View view, bool votes) {
  votes_ = votes;
  if (std::exchange(view_, view) != view) {
    agrees_ = false;
    spoke_at_.reset();
  }
  if (agrees_ || stored_ != view_) return;
  probe<"restarted server still agrees to replace its leader">();
  agree();
}

void Impatience::agree() {
  agrees_ = true;
  heard_[box_.self().server] = {view_, true, box_.now()};
}

void Impatience::complain() {
  if (!votes_) return;
  heard_[box_.self().server] = {view_, agrees_, box_.now()};
  speak();
}

void Impatience::on_message(ServerIndex from, const wire::Impatient& message) {
  heard_[from] = {message.view(), message.agrees(), box_.now()};
  if (!votes_) return;
  if (message.view() == view_ && (agrees_ || has_enough_complaints())) return speak();
  if (message.view() >= view_ && message.view() < promised_) {
    agree_from_later_view(from, message.view());
  }
}

// Each peer has its own pause, so that a Byzantine one cannot use up the answers with other views.
void Impatience::agree_from_later_view(ServerIndex asker, View view) {
  const auto [last, is_first] = answered_at_.try_emplace(asker, box_.now());
  if (!is_first && box_.now() - last->second < kRepeatComplaintAfter) return;
  last->second = box_.now();
  probe<"server that has left its view agrees with a complaint">();
  send(view, true);
}

Complaints Impatience::complaints() const {
  Complaints said(quorums_);
  for (const auto& [peer, one] : heard_) {
    if (one.view != view_ || (!one.agrees && box_.now() - one.at >= kComplaintLasts)) continue;
    said.add(peer, one.agrees ? Complaints::kAgrees : Complaints::kComplains, view_ + 1);
  }
  return said;
}

// A server that agrees repeats that whenever it hears a complaint, which repairs lost messages.
void Impatience::speak() {
  const bool is_news = !agrees_ && has_enough_complaints();
  if (is_news) agree();
  // A peer may leave on this word, and would stay alone if a restart erased it. Servers that only
  // crash follow a single peer that has left.
  if (is_news && quorums_.byzantine) {
    step::layout::put_agreement(view_, box_.output().write);
    box_.output().sync = true;
  }
  if (!is_news && spoke_at_ && box_.now() - *spoke_at_ < kRepeatComplaintAfter) return;
  spoke_at_ = box_.now();
  send(view_, agrees_);
}

void Impatience::send(View view, bool agrees) {
  wire::PaceMessage message;
  message.mutable_impatient()->set_view(view);
  message.mutable_impatient()->set_agrees(agrees);
  const std::vector<ServerId> peers = box_.others();
  box_.send(peers, wire::KIND_PACE, message);
  if (agrees && quorums_.byzantine && !peers.empty()) box_.output().sends.back().promise = true;
}

}  // namespace steward::ordering
