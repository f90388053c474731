#include "server/state/transfer/routes.h"

#include <utility>

#include "common/probe.h"

namespace steward::state {

std::uint32_t Routes::relays_of(SiteId site) const {
  const SiteConfig& one = config_.sites[site];
  return one.has_executors() ? one.quorums().peers : 1;
}

// A wish is small and gets no answer, so it takes every route.
void Routes::send(ServerId source, wire::StateRequest request) {
  if (are_linked(config_, box_.self(), source)) {
    return box_.send({source}, wire::KIND_STATE_REQUEST, request);
  }
  if (request.wish()) {
    const std::uint32_t pairs = relays_of(box_.self().site) * relays_of(source.site);
    for (std::uint32_t pair = 0; pair < pairs; ++pair) send_by(pair, source, request);
    return;
  }
  Attempts& attempts = sources_[source];
  if (std::exchange(attempts.is_open, true)) {
    probe<"state transfer tries other relays">();
    ++attempts.failed;
  }
  send_by(box_.self().server + source.server + attempts.failed, source, request);
}

// Consecutive pairs differ in both relays where they can, and cover all combinations.
void Routes::send_by(std::uint32_t pair, ServerId source, wire::StateRequest& request) {
  const ServerId self = box_.self();
  const std::uint32_t near = relays_of(self.site);
  wire::Route& route = *request.mutable_route();
  route.set_asker_site(self.site);
  route.set_asker(self.server);
  route.set_asker_relay(pair % near);
  route.set_source_site(source.site);
  route.set_source(source.server);
  route.set_source_relay((pair % near + pair / near) % relays_of(source.site));
  const ServerId next = step::next_hop(config_, route, self, step::Towards::kSource).value();
  box_.send({next}, wire::KIND_STATE_REQUEST, request);
}

void Routes::send(ServerId asker, wire::StateAnswer answer) {
  const auto route = askers_.find(asker);
  if (route == askers_.end()) return box_.send({asker}, wire::KIND_STATE, answer);
  *answer.mutable_route() = route->second;
  const auto next = step::next_hop(config_, route->second, box_.self(), step::Towards::kAsker);
  box_.send({next.value()}, wire::KIND_STATE, answer);
}

ServerId Routes::take(ServerId from, const wire::StateRequest& request) {
  if (!request.has_route()) return from;
  const ServerId asker = step::asker_of(request.route());
  if (!request.wish()) askers_[asker] = request.route();
  return asker;
}

ServerId Routes::take(ServerId from, const wire::StateAnswer& answer) {
  if (!answer.has_route()) return from;
  const ServerId source = step::source_of(answer.route());
  sources_[source].is_open = false;
  return source;
}

}  // namespace steward::state
