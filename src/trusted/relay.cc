#include "trusted/relay.h"

#include <algorithm>

#include "common/probe.h"
#include "trusted/counters.h"

namespace steward::trusted {
namespace {

constexpr std::int64_t kFramingBytes = 64;

}  // namespace

void Relay::pass(const wire::StateRequest& request) {
  const wire::Route& route = request.route();
  if (route.asker_site() == box_.self().site) {
    std::int64_t& debt = debts_[route.asker()];
    if (debt >= kRequestBytesInSecond) return box_.count(counters::kRequestOverBudget);
    debt += kFramingBytes + static_cast<std::int64_t>(request.ByteSizeLong());
    timer_.start(1s);
  }
  if (!request.wish()) unanswered_.emplace(step::asker_of(route), step::source_of(route));
  const auto next = step::next_hop(config_, route, box_.self(), step::Towards::kSource);
  box_.send({next.value()}, wire::KIND_STATE_REQUEST, request);
}

void Relay::pass(const wire::StateAnswer& answer) {
  const wire::Route& route = answer.route();
  if (unanswered_.erase({step::asker_of(route), step::source_of(route)}) == 0) {
    return box_.count(counters::kAnswerUnasked);
  }
  probe<"trusted node relays a part of the state">();
  if (route.asker_site() == box_.self().site) {
    std::int64_t& debt = debts_[route.asker()];
    debt = std::max<std::int64_t>(debt - static_cast<std::int64_t>(answer.ByteSizeLong()), 0);
  }
  const auto next = step::next_hop(config_, route, box_.self(), step::Towards::kAsker);
  box_.send({next.value()}, wire::KIND_STATE, answer);
}

void Relay::on_timer() {
  timer_.on_fired();
  for (auto& [executor, debt] : debts_) {
    debt = std::max<std::int64_t>(debt - kRequestBytesInSecond, 0);
    if (debt > 0) timer_.start(1s);
  }
}

}  // namespace steward::trusted
