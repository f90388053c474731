#include "server/ordering/composed/link_schedule.h"

#include <algorithm>
#include <cstddef>

#include "protocol/site/blink/acknowledgement.h"
#include "wire/bulk.h"

namespace steward::ordering {
namespace {

// A forwarder begins with a window of this size, and shrinks it only after a loss.
constexpr std::size_t kScheduledBytes = 1 << 20;
// Nobody repeats a lost acknowledgement unless it is missed, so it is due only for this long.
constexpr Duration kAcknowledgementIsDueFor = 1s;

Duration transmission_time(const ClusterConfig& config, std::size_t bytes) {
  const wire::BulkTimes times(config);
  const std::uint64_t rate = wire::rate_or_fallback(times.rate());
  return std::max(times.across(bytes), Duration(bytes * 8'000'000 / rate));
}

}  // namespace

void LinkSchedule::follow(const Inputs& in) {
  // One very long beat must not postpone all that follows it.
  const Duration latest = std::max(busy_until_, in.now) + 2 * in.grace + 1s;
  if (last_due_ > latest) *this = LinkSchedule(*config_, site_);
  follow_messages(in);
  is_unacknowledged_ = in.link.acknowledged() < messages_.highest();
  const auto& ack = in.latest_ack;
  if (!ack || ack->batch == scheduled_ack_ || !in.signing.can_combine(ack->batch)) return;
  scheduled_ack_ = ack->batch;
  wire::AckVector vector;
  if (!vector.ParseFromString(ack->body)) return;
  const std::uint64_t number = site::blink::acknowledgement_for(site_, vector).number;
  acknowledgements_.add({due_time(ack->bytes(), in), number}, in.now);
}

void LinkSchedule::follow_messages(const Inputs& in) {
  const auto& messages = in.link.unacknowledged();
  auto next = std::ranges::upper_bound(messages, messages_.highest(), {},
                                       &site::blink::OutMessage::link_sequence);
  if (next == messages.end() || !in.signing.can_combine(next->batch)) return;
  std::size_t in_flight = 0;
  for (auto sent = messages.begin(); sent != next; ++sent) in_flight += sent->bytes();
  const std::uint64_t last_allowed = in.link.acknowledged() + config_->ordering.link_window;
  // The first messages of a new pair may queue behind the copies that its predecessor has sent.
  const std::size_t copies = last_due_ || messages.size() == 1 ? 1 : 2;
  for (; next != messages.end() && in.signing.can_combine(next->batch); ++next) {
    const bool has_room =
        in_flight == 0 || (in_flight < in.filling && in_flight + next->bytes() <= kScheduledBytes);
    if (next->link_sequence > last_allowed || !has_room) return;
    in_flight += next->bytes();
    messages_.add({due_time(copies * next->bytes(), in), next->link_sequence}, in.now);
  }
}

Duration LinkSchedule::due_time(std::size_t bytes, const Inputs& in) {
  busy_until_ = std::min(std::max(busy_until_, in.now) + transmission_time(*config_, bytes),
                         in.now + transmission_time(*config_, std::max(bytes, kScheduledBytes)));
  last_due_ = std::max(last_due_.value_or(in.now), busy_until_ + in.grace);
  return *last_due_;
}

bool LinkSchedule::has_work_since(Duration time) const {
  return is_unacknowledged_ || (last_due_ && *last_due_ >= time);
}

void LinkSchedule::add_sample(Duration time, wire::LinkQuestion& question) const {
  const auto message = messages_.at(time);
  const auto ack = acknowledgements_.at(time);
  question.add_messages(message ? message->value : 0);
  question.add_acknowledgements(ack && time - ack->time < kAcknowledgementIsDueFor ? ack->value
                                                                                   : 0);
}

}  // namespace steward::ordering
