#include "server/replica/epoch/question_routes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/probe.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

constexpr std::size_t kMostUnansweredOfRoute = 4;
constexpr std::size_t kMostBytesBesidePart = 1 << 10;  // A vote and the offers fit.
constexpr std::size_t kRoomAroundRequest = 16;

}  // namespace

QuestionRoutes::QuestionRoutes(epochs::Member self, const OrderingConfig& ordering,
                               step::Outbox& box)
    : self_(std::move(self)),
      full_allowance_(ordering),
      box_(box),
      timer_(step::TimerClass::kEpochRelay, box) {}

void QuestionRoutes::set_members(const std::vector<epochs::Member>& members) {
  members_.clear();
  nodes_.clear();
  for (const epochs::Member& member : members) {
    const bool is_new = members_.emplace(member.key, member).second;
    if (is_new && member.role == epochs::Role::kTrustedNode)
      nodes_[member.site].push_back(member.key);
  }
  std::erase_if(attempts_, [this](const auto& entry) { return !members_.contains(entry.first); });
  std::erase_if(unanswered_, [this](const auto& entry) { return !is_valid(entry.first); });
}

// --- the two ends

// A question that got no answer makes the next one take other relays. Consecutive pairs of relays
// differ in both where they can, and cover all combinations.
QuestionRoutes::Route QuestionRoutes::route_to(const epochs::Member& source) {
  const auto is_reachable = [this](const epochs::Member& end) {
    return members_.contains(end.key) &&
           (end.role != epochs::Role::kExecutor || nodes_.contains(end.site));
  };
  if (!is_reachable(self_) || !is_reachable(source)) return {};
  Attempts& attempts = attempts_[source.key];
  if (std::exchange(attempts.is_open, true)) ++attempts.failed;
  std::size_t pair = self_.id.server + source.id.server + attempts.failed;
  Route route = {self_.key};
  if (self_.role == epochs::Role::kExecutor) {
    const std::vector<Bytes>& near = nodes_.at(self_.site);
    route.push_back(near[pair % near.size()]);
    pair = pair % near.size() + pair / near.size();
  }
  if (source.role == epochs::Role::kExecutor) {
    const std::vector<Bytes>& far = nodes_.at(source.site);
    route.push_back(far[pair % far.size()]);
  }
  route.push_back(source.key);
  return route;
}

void QuestionRoutes::ask(const epochs::Member& source, wire::EpochRequest request) {
  if (self_.is_linked_with(source)) {
    box_.output().questions.push_back({source.key, source.address, std::move(request)});
  } else if (const Route route = route_to(source); !route.empty()) {
    request.mutable_route()->Assign(route.begin(), route.end());
    send(route[1], std::move(request));
  }
}

void QuestionRoutes::send(const Bytes& next, wire::EpochRequest request) {
  box_.output().questions.push_back({next, members_.at(next).address, std::move(request)});
}

void QuestionRoutes::answer(const Asker& asker, wire::EpochReply reply) {
  if (!asker.route.empty()) {
    reply.mutable_route()->Assign(asker.route.begin(), asker.route.end());
    reply.clear_links();
    reply.clear_page();
    reply.clear_readiness();  // A relay's host would take it for its own.
  }
  step::ToClient answer{asker.connection, {}, {}};
  *answer.message.mutable_epoch_reply() = std::move(reply);
  box_.output().to_clients.push_back(std::move(answer));
}

// --- arrivals

// It joins two members that are not linked, by way of a trusted node of each that is an executor.
bool QuestionRoutes::is_valid(const Route& route) const {
  const auto is_known = [this](const Bytes& key) { return members_.contains(key); };
  if (route.size() < 3 || !std::ranges::all_of(route, is_known)) return false;
  const epochs::Member& asker = members_.at(route.front());
  const epochs::Member& source = members_.at(route.back());
  const auto relays = [](const epochs::Member& end) {
    return end.role == epochs::Role::kExecutor ? 1U : 0U;
  };
  const auto is_served = [&](const epochs::Member& end, const Bytes& key) {
    const epochs::Member& relay = members_.at(key);
    return relays(end) == 0 || (relay.role == epochs::Role::kTrustedNode && relay.site == end.site);
  };
  return !asker.is_linked_with(source) && route.size() == 2 + relays(asker) + relays(source) &&
         is_served(asker, route[1]) && is_served(source, route[route.size() - 2]);
}

std::optional<QuestionRoutes::Asker> QuestionRoutes::take(step::ConnectionId connection,
                                                          const verify::EpochAsked& asked) {
  const Route route(asked.request.route().begin(), asked.request.route().end());
  if (route.empty()) return Asker{asked.asker, connection};
  const auto here = std::ranges::find(route, self_.key);
  if (!is_valid(route) || here == route.begin() || here == route.end() ||
      *std::prev(here) != asked.asker) {
    return std::nullopt;
  }
  if (*here == route.back()) return Asker{route.front(), connection, route};
  relay(connection, *std::next(here), asked.request);
  return std::nullopt;
}

std::optional<Bytes> QuestionRoutes::take(const Bytes& from, const wire::EpochReply& reply) {
  const Route route(reply.route().begin(), reply.route().end());
  if (route.empty()) return from;
  const auto here = std::ranges::find(route, self_.key);
  if (!is_valid(route) || route.end() - here < 2 || *std::next(here) != from) return std::nullopt;
  if (here == route.begin()) {
    attempts_[route.back()].is_open = false;
    return route.back();
  }
  relay(reply);
  return std::nullopt;
}

// --- at a trusted node

step::RelayAllowance& QuestionRoutes::allowance_of(const Bytes& member) {
  timer_.start(1s);
  return allowances_.try_emplace(member, full_allowance_).first->second;
}

void QuestionRoutes::relay(step::ConnectionId connection, const Bytes& next,
                           const wire::EpochRequest& request) {
  // A request can grow when it is encoded again, and the receiver would close the connection.
  const std::size_t bytes = request.ByteSizeLong();
  if (bytes + kRoomAroundRequest > limits::kMaxGuestFrameBytes) return;
  const Route route(request.route().begin(), request.route().end());
  if (!allowance_of(route.front()).take_request(bytes)) return;
  std::vector<step::ConnectionId>& open = unanswered_[route];
  if (open.size() == kMostUnansweredOfRoute) open.erase(open.begin());
  open.push_back(connection);
  send(next, request);
}

// The connections of older questions may have been closed, so an answer takes the newest. Only the
// parts of a state are paced by their source, so only they pay for further requests.
void QuestionRoutes::relay(wire::EpochReply reply) {
  const Route route(reply.route().begin(), reply.route().end());
  const auto open = unanswered_.find(route);
  if (open == unanswered_.end()) return;
  const Asker asker{route.front(), open->second.back(), route};
  open->second.pop_back();
  if (open->second.empty()) unanswered_.erase(open);
  const std::size_t bytes = reply.part().ByteSizeLong();
  if (reply.ByteSizeLong() > bytes + kMostBytesBesidePart) return;
  if (is_own(route.back()) && !allowance_of(route.back()).take_answer(bytes)) return;
  allowance_of(asker.key).on_received(bytes);
  probe<"trusted node relays an answer about epochs">();
  answer(asker, std::move(reply));
}

void QuestionRoutes::on_timer() {
  timer_.on_fired();
  for (auto& [member, allowance] : allowances_) allowance.on_second();
  std::erase_if(allowances_, [](const auto& entry) { return !entry.second.has_debt(); });
  if (!allowances_.empty()) timer_.start(1s);
}

}  // namespace steward::replica
