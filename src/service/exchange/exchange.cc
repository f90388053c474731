#include "service/exchange/exchange.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "service/access/rule_table.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"
#include "service/script/interpreter.h"
#include "service/store/request_runner.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

bool may_choose_at_random(const CommandSpec* spec) {
  return spec->work == Work::kRandomRead || spec->work == Work::kRandomPop ||
         spec->work == Work::kSearchOfSomeKeys || spec->runs_script();
}

// The servers' own texts cannot change, because a replay has to reproduce their results.
void name_remedies(Response& response, bool is_transaction) {
  for (Value& reply : *response.mutable_values()) {
    if (!reply.has_error()) continue;
    Bytes& error = *reply.mutable_error();
    correct_advice(error);
    if (error == kTooManyMembers || error == kSearchTooLong ||
        error.starts_with(script::kExceedsItsLimit) || (is_transaction && error == kTooMuchWork)) {
      error +=
          "; an operator can raise this limit with `steward budget FACTOR`, up to a factor of " +
          std::to_string(kMaxWorkFactor);
    }
  }
}

}  // namespace

void correct_advice(Bytes& error) {
  if (!error.ends_with(kStillMoving.substr(kStillMoving.find("the state")))) return;
  error.replace(error.rfind(':'), Bytes::npos,
                ", which the servers finish by themselves: try again");
}

Bytes payload_of(const Request& request, const Route& route, audit::ReadTracker* reads) {
  return payload_of(request.SerializeAsString(), route, reads);
}

Bytes payload_of(Bytes request, const Route& route, audit::ReadTracker* reads) {
  if (!route.is_tracked) return request;
  audit::Provenance none;
  audit::ReadTracker& provenance = reads != nullptr ? *reads : none;
  return provenance.request(std::move(request), route.is_ordered, route.view, route.user);
}

Result<Response> response_in(const Result<Bytes>& result, bool is_tracked,
                             const Error& if_senseless) {
  if (!result) return result.error();
  const Result<Bytes> inner = is_tracked ? audit::Provenance().result(*result) : Bytes();
  if (!inner) return inner.error();
  Response response;
  if (!response.ParseFromString(is_tracked ? *inner : *result)) return if_senseless;
  return response;
}

Exchange::Exchange(Style style, SenderClock& clock, audit::ReadTracker& reads)
    : style_(style), clock_(clock), reads_(reads) {
  reset();
}

void Exchange::reset() {
  request_ = Request();  // Clearing these two would keep their memory.
  specs_ = std::vector<const CommandSpec*>();
  pieces_.reset();
  timing_.finish();
  is_tracked_ = false;
  heeds_own_time_ = true;
  is_proved_ = false;
  last_ = {};
  if (style_ == Style::kGateway) return;
  request_.set_login(key_only_login());
  // Servers name their reason to stop only if a request has a reservation.
  request_.set_reserved_bytes(limits::kMaxResultBytes);
}

void Exchange::add(const CommandSpec& spec, Command command) {
  *request_.add_commands() = std::move(command);
  specs_.push_back(&spec);
}

void Exchange::act_as_process() {
  request_.set_login(key_only_login());
  heeds_own_time_ = false;
}

const CommandSpec& Exchange::spec_of(int command) const {
  return *specs_.at(static_cast<std::size_t>(command));
}

bool Exchange::writes() const { return std::ranges::any_of(specs_, &CommandSpec::writes); }

void Exchange::drop_answered() {
  const int answered = std::exchange(last_.answered, 0);
  request_.mutable_commands()->DeleteSubrange(0, answered);
  specs_.erase(specs_.begin(), specs_.begin() + answered);
}

Exchange::Attempt Exchange::next(Route route, UnixMs wall_clock, std::size_t most_values) {
  drop_answered();
  STEWARD_CHECK(!specs_.empty() && std::ssize(specs_) == request_.commands_size());
  is_tracked_ |= route.is_tracked;
  route.is_tracked = is_tracked_;
  if (pieces_) return next_piece(route, wall_clock);
  // The caller derives its limit from the size of results, which is tiny if an attempt has found no
  // room. Only the reservation learns how long the missing value is. SIZE_MAX forbids any cut.
  if (most_values != SIZE_MAX) most_values = std::min(most_values, reservation_.values_at_once());
  Load load;
  int asked = 0;
  for (; asked < request_.commands_size(); ++asked) {
    Load more = load;
    more.add({spec_of(asked), request_.commands(asked)});
    if (load.values >= most_values && more.values > load.values && !request_.atomic()) break;
    load = more;
  }
  last_ = {.is_ordered = route.is_ordered, .asked = asked, .long_replies = load.values};
  const Duration pause = timing_.stamp(request_, asked, clock_, wall_clock);
  request_.set_heeds_own_time(heeds_own_time_ && !is_proved_);
  if (is_proved_) {
    request_.clear_client_time_ms();
    request_.clear_sender();
  }
  const bool needs_seed = std::any_of(specs_.begin(), specs_.begin() + asked, may_choose_at_random);
  request_.set_random_seed(needs_seed ? clock_.draw_seed() : 0);
  if (style_ == Style::kGateway) {
    request_.set_reserved_bytes(
        reservation_.reserve(load, static_cast<std::size_t>(asked), route.is_ordered));
  }
  Bytes payload = encode(request_, route);
  load.bytes = payload.size();
  return {route.is_ordered, std::move(payload), load, pause};
}

Exchange::Attempt Exchange::next_piece(Route route, UnixMs wall_clock) {
  route.is_ordered = false;
  last_ = {.asked = 1};
  Request scan;
  scan.set_login(request_.login());
  *scan.add_commands() = pieces_->next_command();
  Attempt attempt;
  attempt.load.add(check(scan.commands(0)));
  scan.set_reserved_bytes(reservation_.reserve(attempt.load, 1, /*is_ordered=*/false));
  timing_.stamp(scan, 1, clock_, wall_clock);
  attempt.payload = encode(scan, route);
  attempt.load.bytes = attempt.payload.size();
  return attempt;
}

// The commands that this attempt leaves for later are set aside meanwhile, so as not to copy them.
Bytes Exchange::encode(Request& request, const Route& route) {
  request.set_can_track(!is_tracked_);
  auto& commands = *request.mutable_commands();
  const bool is_part = last_.asked < commands.size();
  google::protobuf::RepeatedPtrField<Command> all;
  if (is_part) {
    all.Swap(&commands);
    commands.Add(all.begin(), all.begin() + last_.asked);
  }
  Bytes payload = payload_of(request, route, &reads_);
  if (is_part) all.Swap(&commands);
  last_.named = reads_.now();
  return payload;
}

Result<Exchange::Progress> Exchange::take(const Bytes& result, UnixMs wall_clock,
                                          Response& response) {
  STEWARD_CHECK(!specs_.empty() && last_.answered == 0);
  const Result<Bytes> inner =
      is_tracked_ ? reads_.result(result, last_.named, specs_.size()) : Bytes();
  if (!inner) return inner.error();
  const Bytes& encoded = is_tracked_ ? *inner : result;
  if (!response.ParseFromString(encoded) || !makes_sense(response)) return Progress::kSenseless;
  if (response.conflict()) return Progress::kDone;
  timing_.note(response);
  // Only a pipeline can both read a stored time and ask for the present one.
  if (style_ == Style::kGateway && !last_.is_ordered) {
    update_time_replies(request_, clock_.read(wall_clock), response);
  }
  if (pieces_) {
    take_piece(response);
  } else if (response.stop() == STOP_NONE) {
    reservation_.was_enough(encoded.size(), last_.long_replies);
  }
  const Progress progress = follow_stop(response);
  name_remedies(response, request_.atomic());
  last_.answered = response.values_size();
  const bool has_failed = response.discarded() && last_.answered > 0;
  return has_failed || last_.answered == request_.commands_size() ? Progress::kDone : progress;
}

bool Exchange::makes_sense(const Response& response) const {
  if (response.conflict()) return true;
  if (response.stop() != STOP_NONE) return response.values_size() < last_.asked;
  return response.values_size() > 0 && response.values_size() <= last_.asked;
}

// The reply to a SCAN leaves the response, and the reply to KEYS takes the place of the last one.
void Exchange::take_piece(Response& response) {
  if (response.values().empty()) return;
  auto reply = pieces_->take(response.values(0));
  response.clear_values();
  if (!reply) return;
  pieces_.reset();
  // The response may live in an arena, into which an assignment would copy all keys.
  response.mutable_values()->AddAllocated(std::make_unique<Value>(*std::move(reply)).release());
}

Exchange::Progress Exchange::follow_stop(Response& response) {
  static_assert(Stop_MAX == STOP_NEEDS_TRACKING, "each reason to stop needs a case here");
  const bool reserves = request_.reserved_bytes() > 0;
  switch (static_cast<int>(response.stop())) {
    case STOP_NONE:
      // Without a reservation, servers report a spent budget only by this text. It is believed of
      // KEYS alone, because a script could return it after it has written.
      if (!reserves && spec_of(0).work == Work::kSearchOfAllKeys && response.values_size() == 1 &&
          response.values(0).error() == kTooMuchWork) {
        response.clear_values();
        return Progress::kAwaitsBudget;
      }
      return Progress::kGoesOn;
    case STOP_NEEDS_ROOM:
      if (style_ == Style::kGateway) {
        reservation_.was_too_small(response.needed_bytes(), !response.values().empty());
      } else if (response.values().empty()) {
        set_error(*response.add_values(), kReplyTooLarge);
      }
      return Progress::kGoesOn;
    case STOP_BUDGET_SPENT:  // The next batch has a new budget.
      return Progress::kAwaitsBudget;
    case STOP_NEEDS_SCAN:
      if (style_ == Style::kGateway) {
        pieces_.emplace(*request_.commands(response.values_size()).args().rbegin());
      } else {
        request_.clear_reserved_bytes();  // Unlike a series of SCANs, this shows one state.
      }
      return reserves ? Progress::kGoesOn : Progress::kSenseless;
    case STOP_AWAITS_TIME:
      return Progress::kAwaitsTime;
    case STOP_NEEDS_TRACKING:  // A graph has started, and nothing was executed.
      return std::exchange(is_tracked_, true) ? Progress::kSenseless : Progress::kGoesOn;
    default:
      return Progress::kSenseless;
  }
}

}  // namespace steward::kv
