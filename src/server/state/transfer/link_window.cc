#include "server/state/transfer/link_window.h"

#include <algorithm>

#include "common/probe.h"
#include "server/state/transfer/state_donor.h"
#include "wire/bulk.h"

namespace steward::state {
namespace {

constexpr double kQueueSeconds = 0.2;
// With one request at a time, the link is idle for a round trip after each answer.
constexpr double kSingleRequestSeconds = 0.45;
constexpr double kSmallestWindow = 4 << 10;
// Each answer adds this much, so that the windows of a site's servers converge.
constexpr double kWindowIncrement = 1 << 10;
constexpr Duration kFirstLatency = 300ms;
// A longer one is taken for a queue that was there before the first request.
constexpr Duration kLongestRoundTrip = 500ms;
constexpr Duration kLongestWindowPause = 2s;
constexpr Duration kLeastLinkPatience = 1s;
constexpr Duration kMostLinkPatience = 16s;

double in_seconds(Duration time) { return std::max(to_ms(time), 1.0) / 1000; }
Duration of_seconds(double seconds) { return Duration(static_cast<std::int64_t>(seconds * 1e6)); }
double rate_or_fallback(double bytes_per_s) {
  return bytes_per_s > 0 ? bytes_per_s : static_cast<double>(wire::kUnstatedRate) / 8;
}
std::uint64_t counted_in_flight(std::uint64_t bytes) {
  return std::max(bytes, LinkWindow::kLeastRequestBytes);
}

}  // namespace

LinkWindow::LinkWindow(std::uint32_t askers, std::uint32_t sources, std::uint64_t rate_bytes_per_s)
    : askers_(askers),
      sources_(sources),
      rate_(static_cast<double>(rate_bytes_per_s)),
      window_(std::clamp(rate_or_fallback(rate_) * in_seconds(kFirstLatency) / askers_,
                         kSmallestWindow, sources_ * StateDonor::kAnswerBytes)),
      round_trip_(kLongestRoundTrip),
      latency_(kFirstLatency) {}

std::uint64_t LinkWindow::room(Duration now) const {
  const std::uint64_t request = counted_in_flight(static_cast<std::uint64_t>(window_ / sources_));
  if (in_flight_ == 0) return now < paused_until_ ? 0 : request;
  return in_flight_ + request / 2 <= bytes() ? request : 0;
}

Duration LinkWindow::patience(std::uint64_t bytes) const {
  const double windows =
      std::max(static_cast<double>(bytes) / std::max(window_, 1.0 * kLeastRequestBytes), 1.0);
  return std::min(kLeastLinkPatience + of_seconds(3 * in_seconds(latency_) * windows),
                  kMostLinkPatience);
}

void LinkWindow::on_request(std::uint64_t bytes) { in_flight_ += counted_in_flight(bytes); }
void LinkWindow::on_refused(std::uint64_t bytes) { in_flight_ -= counted_in_flight(bytes); }

void LinkWindow::on_late(std::uint64_t bytes) {
  in_flight_ -= counted_in_flight(bytes);
  window_ = std::max(window_ / 2, kSmallestWindow);
  latency_ = std::min(2 * latency_, kMostLinkPatience);
  useful_ = 0;
}

void LinkWindow::on_round_trip(Duration latency) { round_trip_ = std::min(round_trip_, latency); }

void LinkWindow::on_answer(const Answer& answer, bool is_best_link, Duration now) {
  const bool was_used = 2 * in_flight_ >= bytes();
  in_flight_ -= counted_in_flight(answer.asked_bytes);
  on_round_trip(answer.latency);
  latency_ = answer.latency;
  const double seconds = in_seconds(latency_);
  const auto asked = static_cast<double>(std::max<std::uint64_t>(answer.asked_bytes, 1));
  const double least = kLeastRequestBytes;
  // A record or page cannot be split, so one that exceeds the window is allowed its own time.
  const double excess = std::max(asked - std::max(window_, least), 0.0);
  const double target = in_seconds(round_trip_) + excess / rate_or_fallback(rate_) +
                        (askers_ * sources_ > 1 ? kQueueSeconds : kSingleRequestSeconds);
  const double change = std::clamp(target / seconds - 1, -1.0, 1.0) / 2 * std::min(asked, window_);
  if (change < 0 || was_used) window_ += change + kWindowIncrement;
  const double quarter = rate_ / 4 / askers_ * std::min(seconds, in_seconds(kLongestWindowPause));
  if (is_best_link) window_ = std::max(window_, rate_ > 0 ? quarter : least);
  window_ = std::clamp(window_, kSmallestWindow, sources_ * StateDonor::kAnswerBytes);
  useful_ = window_ / seconds * std::min(static_cast<double>(answer.useful_bytes) / asked, 1.0);
  const double pause = seconds * (std::min(asked, least) / window_ - 1);
  if (pause <= 0) return;
  probe<"state transfer yields a busy link">();
  paused_until_ = now + std::min(of_seconds(pause), kLongestWindowPause);
}

}  // namespace steward::state
