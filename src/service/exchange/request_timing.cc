#include "service/exchange/request_timing.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "service/commands/command_table.h"
#include "service/request/watch.h"

namespace steward::kv {
namespace {

// Agreed time usually passes a deadline within 80 ms.
constexpr Duration kShortestPause = 10ms;
constexpr Duration kLongestPause = 500ms;

// A write may store what TIME has told another connection. A script counts as a write.
bool may_tell_or_store_time(const Command& command) {
  const CommandSpec* spec = find_command(command.args(0));
  return spec != nullptr && (spec->writes() || spec->is_on(Target::kClock));
}

UnixMs number_in(const Value& value) {
  UnixMs number = 0;
  std::from_chars(value.bulk().data(), value.bulk().data() + value.bulk().size(), number);
  return number;
}

}  // namespace

Duration RequestTiming::stamp(Request& request, int commands, SenderClock& clock,
                              UnixMs wall_clock) {
  const UnixMs now = clock.read(wall_clock);
  const bool is_corrected = sender_ != 0 && sender_ != clock.sender();
  sender_ = clock.sender();
  // With a new time, a request about many keys could meet further overdue ones for ever.
  if (wait_.paused == 0ms || is_corrected) time_ = now;
  request.set_client_time_ms(time_);
  request.set_heeds_own_time(true);
  const auto first = request.commands().begin();
  request.set_sender(std::any_of(first, first + commands, may_tell_or_store_time) ? sender_ : 0);
  // A read may have missed a watched key by the wrong clock. No key has the version that is added.
  has_seen_correction_ |= is_corrected;
  if (!request.watches().empty() && std::exchange(has_seen_correction_, false)) {
    request.add_watches(Watch().encode());
  }
  return std::exchange(wait_.next_pause, 0ms);
}

void RequestTiming::note(const Response& response) {
  if (response.stop() != STOP_AWAITS_TIME) {
    if (!response.values().empty()) finish();
    return;
  }
  wait_.deadline = response.awaited_ms();
  wait_.has_given_up = wait_.paused >= kPatience;
  wait_.next_pause = std::clamp(wait_.paused, kShortestPause, kLongestPause);
  wait_.paused += wait_.next_pause;
}

std::string RequestTiming::why(std::string_view sender) const {
  const std::string clock = "this " + std::string(sender) + "'s clock";
  return "nothing was done, because the servers do not agree that a key has expired, although its "
         "deadline was " +
         std::to_string(time_ - std::min(time_, wait_.deadline)) + " ms before the request by " +
         clock + ": either " + clock +
         " is ahead or the servers' clocks lag, so compare them with `steward status`";
}

void update_time_replies(const Request& query, UnixMs now, Response& response) {
  for (int i = 0; i < std::min(query.commands_size(), response.values_size()); ++i) {
    if (response.values(i).array().values_size() != 2) continue;
    const CommandSpec* spec = find_command(query.commands(i).args(0));
    if (spec == nullptr || !spec->is_on(Target::kClock)) continue;
    auto& parts = *response.mutable_values(i)->mutable_array()->mutable_values();
    const auto told = std::pair(number_in(parts[0]), number_in(parts[1]));
    const auto [seconds, microseconds] = std::max(told, std::pair(now / 1000, now % 1000 * 1000));
    parts[0].set_bulk(std::to_string(seconds));
    parts[1].set_bulk(std::to_string(microseconds));
  }
}

}  // namespace steward::kv
