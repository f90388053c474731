#include "server/ordering/composed/link_arrivals.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "protocol/site/blink/acknowledgement.h"
#include "protocol/site/event_queue.h"

namespace steward::ordering {
namespace {

constexpr std::size_t kMostRangesBeyondGap = 1024;

// A server knows nothing of the time before its start, and then says that nothing was missing.
bool lacked(const Timeline& arrivals, Duration time, std::uint64_t value) {
  const auto point = arrivals.at(time);
  return point && point->value < value;
}

}  // namespace

void LinkArrivals::on_site_data(const wire::SiteData& data) {
  const auto found = links_.find(data.site());
  if (found == links_.end()) return;
  Incoming& link = found->second;
  const std::uint64_t number = site::blink::acknowledgement_for(box_.self().site, data).number;
  link.acknowledgements.add({box_.now(), number}, box_.now());
  const auto [first, last] = site::link_range(data);
  if (first <= link.messages.highest() + 1) return advance(link, last);
  std::uint64_t& known = link.beyond_gap[first];
  known = std::max(known, last);
  if (link.beyond_gap.size() > kMostRangesBeyondGap) {
    link.beyond_gap.erase(std::prev(link.beyond_gap.end()));
  }
}

void LinkArrivals::follow_machine() {
  for (const auto& [site, link] : machine_.links()) {
    Incoming& incoming = links_[site];
    incoming.acknowledgements.add({box_.now(), link.last_ack_number()}, box_.now());
    advance(incoming, link.next_in() - 1);
  }
}

void LinkArrivals::advance(Incoming& link, std::uint64_t last) {
  last = std::max(last, link.messages.highest());
  while (!link.beyond_gap.empty() && link.beyond_gap.begin()->first <= last + 1) {
    last = std::max(last, link.beyond_gap.begin()->second);
    link.beyond_gap.erase(link.beyond_gap.begin());
  }
  link.messages.add({box_.now(), last}, box_.now());
}

void LinkArrivals::on_executed() {
  if (executes_since_ || links_.empty()) return;
  executes_since_ = box_.now();
  box_.set_timer(step::timer_id(step::TimerClass::kLinkArrivals), Duration(0));
}

void LinkArrivals::on_timer() {
  const Duration began = std::exchange(executes_since_, std::nullopt).value_or(box_.now());
  if (box_.now() - began <= 2 * kBeat) return;
  executions_.add({began, static_cast<std::uint64_t>(box_.now().count())}, box_.now());
}

// The peer executes the same batches, and passes nothing on meanwhile.
Duration LinkArrivals::after_execution(Duration time) const {
  const auto execution = executions_.at(time);
  if (!execution) return time;
  return std::max(time, Duration(execution->value) + kBeatsOfPeer * beats_.length());
}

// The question has crossed the same network as the messages, so its latency cancels out.
void LinkArrivals::answer(ServerId to, const wire::LinkQuestion& question) {
  const auto found = links_.find(to.site);
  if (found == links_.end()) return;
  const Incoming& link = found->second;
  const int samples = std::min(question.messages_size(), question.acknowledgements_size());
  std::uint32_t missed = 0;
  for (int i = 0; i < samples; ++i) {
    const Duration moment = box_.now() - (i + 1) * Duration(question.step_us());
    // What the peer passes on after one execution may meet this server in the next.
    const Duration due = after_execution(after_execution(moment + kBeatsOfPeer * beats_.length()));
    if (due > box_.now()) continue;
    if (lacked(link.messages, due, question.messages(i)) ||
        lacked(link.acknowledgements, due, question.acknowledgements(i))) {
      ++missed;
    }
  }
  wire::PaceMessage message;
  message.mutable_link_answer()->set_id(question.id());
  message.mutable_link_answer()->set_missed(missed);
  box_.send({to}, wire::KIND_PACE, message);
}

}  // namespace steward::ordering
