#include "server/trusted/relay.h"

#include <algorithm>

#include "common/probe.h"
#include "server/trusted/counters.h"

namespace steward::trusted {

step::RelayAllowance& Relay::allowance_of(ServerIndex executor) {
  timer_.start(1s);
  return allowances_.try_emplace(executor, config_.ordering).first->second;
}

void Relay::pass(const wire::StateRequest& request) {
  const wire::Route& route = request.route();
  if (route.asker_site() == box_.self().site &&
      !allowance_of(route.asker()).take_request(request.ByteSizeLong())) {
    return box_.count(counters::kRequestOverBudget);
  }
  if (request.wish()) wished_at_[step::asker_of(route)] = box_.now();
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
  if (route.source_site() == box_.self().site &&
      !allowance_of(route.source()).take_answer(answer.ByteSizeLong())) {
    return box_.count(counters::kAnswerOverBudget);
  }
  probe<"trusted node relays a part of the state">();
  if (route.asker_site() == box_.self().site) {
    allowance_of(route.asker()).on_received(answer.ByteSizeLong());
  }
  const auto next = step::next_hop(config_, route, box_.self(), step::Towards::kAsker);
  box_.send({next.value()}, wire::KIND_STATE, answer);
}

bool Relay::is_fetched_by(SiteId site) const {
  const auto wishes = std::ranges::count_if(wished_at_, [&](const auto& wish) {
    return wish.first.site == site && box_.now() < wish.second + kWishLasts;
  });
  return wishes >= config_.sites[site].holders().one_correct();
}

void Relay::on_timer() {
  timer_.on_fired();
  for (auto& [executor, allowance] : allowances_) {
    allowance.on_second();
    if (allowance.has_debt()) timer_.start(1s);
  }
}

}  // namespace steward::trusted
