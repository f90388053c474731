#include "trusted/relay.h"

#include <algorithm>

#include "common/probe.h"
#include "trusted/counters.h"

namespace steward::trusted {
namespace {

constexpr std::int64_t kFramingBytes = 64;
// A correct source does not pace its refusals, so they must not use up its budget.
constexpr std::int64_t kFreeAnswerBytes = 128;

}  // namespace

void Relay::pass(const wire::StateRequest& request) {
  const wire::Route& route = request.route();
  if (route.asker_site() == box_.self().site) {
    std::int64_t& debt = debts_[route.asker()];
    if (debt >= kRequestBytesInSecond) return box_.count(counters::kRequestOverBudget);
    debt += kFramingBytes + static_cast<std::int64_t>(request.ByteSizeLong());
    timer_.start(1s);
  }
  int& open = unanswered_[{step::asker_of(route), step::source_of(route)}];
  if (!request.wish()) open = std::min(open + 1, kMostUnanswered);
  const auto next = step::next_hop(config_, route, box_.self(), step::Towards::kSource);
  box_.send({next.value()}, wire::KIND_STATE_REQUEST, request);
}

void Relay::pass(const wire::StateAnswer& answer) {
  const wire::Route& route = answer.route();
  int& open = unanswered_[{step::asker_of(route), step::source_of(route)}];
  if (open == 0) return box_.count(counters::kAnswerUnasked);
  --open;
  if (route.source_site() == box_.self().site && !charge_source(answer)) {
    return box_.count(counters::kAnswerOverBudget);
  }
  probe<"trusted node relays a part of the state">();
  if (route.asker_site() == box_.self().site) {
    std::int64_t& debt = debts_[route.asker()];
    debt = std::max<std::int64_t>(debt - static_cast<std::int64_t>(answer.ByteSizeLong()), 0);
  }
  const auto next = step::next_hop(config_, route, box_.self(), step::Towards::kAsker);
  box_.send({next.value()}, wire::KIND_STATE, answer);
}

// It is twice the rate that a correct source keeps to, and 0 if that is unlimited.
std::int64_t Relay::answer_bytes_in_second() const {
  return static_cast<std::int64_t>(config_.ordering.transfer_rate_bits_per_s / 8 * 2);
}

// The requests do not bound the answers, because the asker may be faulty as well.
bool Relay::charge_source(const wire::StateAnswer& answer) {
  const auto bytes = static_cast<std::int64_t>(answer.ByteSizeLong());
  if (answer_bytes_in_second() == 0 || bytes <= kFreeAnswerBytes) return true;
  std::int64_t& debt = answer_debts_[answer.route().source()];
  if (debt >= answer_bytes_in_second()) return false;
  debt += bytes;
  timer_.start(1s);
  return true;
}

void Relay::on_timer() {
  timer_.on_fired();
  const auto pay = [this](std::int64_t& debt, std::int64_t bytes) {
    debt = std::max<std::int64_t>(debt - bytes, 0);
    if (debt > 0) timer_.start(1s);
  };
  for (auto& [executor, debt] : debts_) pay(debt, kRequestBytesInSecond);
  for (auto& [executor, debt] : answer_debts_) pay(debt, answer_bytes_in_second());
}

}  // namespace steward::trusted
