#include "sim/workloads/collection_site.h"

#include <utility>

#include "service/exchange/exchange.h"
#include "sim/gateways/gateway_process.h"

namespace steward::sim {

// An update takes longer to simulate in a large cluster.
Duration CollectionSite::draw_pause(Random& random) const {
  Duration longest = 300ms;
  for (const SiteConfig& site : env.config.sites) longest += 30ms * site.members();
  return random.between(20ms, longest * std::ssize(env.config.sites));
}

bool CollectionSite::is_settled_at(GatewayProcess& gateway) const {
  return gateway.has_passed_on(check.log_end()) && !gateway.awaits_cluster();
}

// Requests name no earlier reads, so the graph has only the dependencies that servers find. They
// are tracked after any change of the configuration, because it may have started a graph.
void CollectionSite::send(const std::vector<CommandWords>& commands, Form form,
                          Answered answered) const {
  kv::Request request;
  for (const CommandWords& words : commands) {
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  }
  request.set_atomic(form == Form::kTransaction);
  request.set_client_time_ms(env.clocks.skewed(0, env.events.now()));
  const bool is_tracked = env.config.accountability.enabled || clients.epoch() > 0;
  Bytes payload = kv::payload_of(request, {form != Form::kQuery, is_tracked, "collections"});
  const auto done = [is_tracked, tell = std::move(answered)](const client::Completion& completion) {
    const auto response = kv::response_in(completion.result, is_tracked);
    const bool has_reply = response && !response->values().empty();
    tell(has_reply ? std::optional(response->values(0)) : std::nullopt);
  };
  form == Form::kQuery ? clients.read(std::move(payload), env.checker.agreed(), done)
                       : clients.order(std::move(payload), done);
}

}  // namespace steward::sim
