#include "server/ordering/transit.h"

#include <algorithm>

#include "server/ordering/counters.h"
#include "wire/batch.h"
#include "wire/body_size.h"

namespace steward::ordering {
namespace {

constexpr Duration kTransitTick = 100ms;
// So many large updates are expected for one that was seen.
constexpr std::size_t kMoreOfTheSame = 8;
constexpr Duration kUpdateIsRecentFor = 10s;
// The exchange of bodies lets each crossing of a full link queue for half a second, and an update
// needs up to four.
constexpr Duration kTimeInQueues = 2s;
// Stands for all servers of other sites, as this server does for those of its own.
constexpr ServerId kElsewhere{UINT32_MAX, 0};

}  // namespace

void Transit::finish(step::Output& output) {
  for (step::Outgoing& outgoing : output.sends) drop_copies(outgoing);
  std::erase_if(output.sends,
                [](const step::Outgoing& one) { return one.to.empty() && !one.to_self; });
  for (const step::Executed& executed : output.executed) {
    for (const Bytes& update : executed.batch->items) saw(update.size());
  }
  for (const step::TimerChange& change : output.timers) drawn_out_.erase(change.timer);
  // First, so that what the step itself does with that timer counts.
  if (to_draw_out_) output.timers.insert(output.timers.begin(), *std::exchange(to_draw_out_, {}));
  const bool under_way = !arrives_.empty() || now_ < expected_until_;
  if (under_way && !std::exchange(timer_, true)) {
    output.timers.push_back({step::timer_id(step::TimerClass::kTransit), kTransitTick});
  }
}

void Transit::on_timer() {
  timer_ = false;
  now_ += kTransitTick;
  std::erase_if(arrives_, [this](const auto& entry) { return entry.second < now_; });
}

void Transit::drop_copies(step::Outgoing& outgoing) {
  const wire::Batch* batch = outgoing.attachment.get();
  const std::size_t bytes = outgoing.body.size() + (batch ? batch->encoded.size() : 0);
  // Parts of a state are asked for one by one, and have a rate of their own.
  if (bytes < wire::kBulkBytes || outgoing.kind == wire::KIND_STATE) return;
  // Within a site, a name can overtake a large message, and no exchange of bodies saves the copy.
  const auto is_guessed = [this](ServerId to) {
    return drops_copies_ || to.site == box_.self().site;
  };
  if (std::ranges::none_of(outgoing.to, is_guessed)) return;
  const crypto::Digest what =
      crypto::sha256_parts({outgoing.body, batch ? batch->digest.view() : BytesView()});
  std::erase_if(outgoing.to, [&](ServerId to) {
    if (!is_guessed(to) || departs(to, what, bytes)) return false;
    box_.count(counters::kCopyInFlight);
    return true;
  });
}

bool Transit::departs(ServerId to, const crypto::Digest& what, std::size_t bytes) {
  if (arrives_.contains({to, what})) return false;
  const auto time = [&](std::size_t size) {
    return to.site == box_.self().site ? times_.within(size) : times_.across(size);
  };
  Duration& last = all_arrived_[to];
  last = std::min(std::max(last, now_) + time(bytes), now_ + time(wire::BulkTimes::kMostBytes));
  arrives_[{to, what}] = last;
  return true;
}

void Transit::committed(const wire::Batch& batch) {
  if (batch.encoded.size() < wire::kBulkBytes) return;
  departs(box_.self(), batch.digest, batch.encoded.size());
  // Far away the question, too, may have stood behind bulk.
  departs(kElsewhere, batch.digest, std::max(batch.encoded.size(), expected_bytes()));
}

bool Transit::is_on_its_way(const wire::Batch& batch, SiteId to) const {
  return arrives_.contains({to == box_.self().site ? box_.self() : kElsewhere, batch.digest});
}

std::size_t Transit::expected_bytes_for(std::size_t updates) const {
  const std::size_t last_message = expected_bytes() / kMoreOfTheSame;
  return std::min(expected_bytes(), updates * largest_update_ + last_message);
}

Duration Transit::time_for_queues(Duration timeout) const {
  if (box_.now() >= queues_until_) return 0s;
  return std::max<Duration>(kTimeInQueues - timeout, 0s);
}

void Transit::saw(std::size_t bytes) {
  if (bytes >= wire::kLeastBodyBytes) queues_until_ = box_.now() + kUpdateIsRecentFor;
  if (bytes >= largest_update_ || box_.now() >= largest_update_until_) {
    largest_update_ = bytes;
    largest_update_until_ = box_.now() + kUpdateIsRecentFor;
  }
  saw_event(bytes);
}

void Transit::saw_event(std::size_t bytes) {
  if (bytes < wire::kBulkBytes || kMoreOfTheSame * bytes < expected_bytes()) return;
  expected_ = kMoreOfTheSame * bytes;
  expected_until_ = now_ + 2 * times_.across(expected_);
}

bool Transit::draws_out(step::TimerId timer, Duration more) {
  if (drawn_out_.erase(timer) > 0 || more == Duration(0)) return false;
  drawn_out_.insert(timer);
  to_draw_out_ = {timer, more};
  return true;
}

}  // namespace steward::ordering
