#include "sim/workloads/collection_site.h"

#include <utility>

#include "service/audit/provenance.h"

namespace steward::sim {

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
  Bytes payload = request.SerializeAsString();
  const bool is_tracked = env.config.accountability.enabled || clients.epoch() > 0;
  if (is_tracked)
    payload =
        audit::Provenance().request(payload, form != Form::kQuery, audit::VIEW_LIVE, "collections");
  const auto done = [is_tracked, tell = std::move(answered)](const client::Completion& completion) {
    Result<Bytes> result = completion.result;
    if (result && is_tracked) result = audit::Provenance().result(*result);
    kv::Response response;
    const bool has_reply =
        result && response.ParseFromString(*result) && !response.values().empty();
    tell(has_reply ? std::optional(response.values(0)) : std::nullopt);
  };
  form == Form::kQuery ? clients.read(std::move(payload), env.checker.agreed(), done)
                       : clients.order(std::move(payload), done);
}

}  // namespace steward::sim
