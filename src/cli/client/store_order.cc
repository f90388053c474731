#include "cli/client/store_order.h"

#include <algorithm>

#include "cli/actions/action_steps.h"
#include "common/readable.h"
#include "common/wall_clock.h"
#include "service/access/rule_table.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"

namespace steward::cli {
namespace {

bool is_forbidden_change(const kv::Request& request, const kv::Response& response) {
  const auto writes = [](const kv::Command& command) { return kv::check(command).writes(); };
  return (request.commands().empty() || std::ranges::any_of(request.commands(), writes)) &&
         !response.values().empty() && response.values(0).error().starts_with("NOPERM");
}

}  // namespace

Result<StoreClient> StoreClient::open(const SiteClientOptions& options) {
  const auto cluster = current_config(options.connection);
  if (!cluster) return cluster.error();
  auto client = SiteClient::open(options);
  if (!client) return client.error();
  return StoreClient(*std::move(client), cluster->accountability.enabled);
}

Result<kv::Response> StoreClient::send(kv::Request request, bool is_ordered) {
  request.set_login(kv::key_only_login());
  const Bytes payload = kv::payload_of(request, {is_ordered, is_tracked_});
  auto response =
      kv::response_in(is_ordered ? client_->submit(payload) : client_->query(payload), is_tracked_);
  if (response && is_ordered && client_->needs_approval() &&
      is_forbidden_change(request, *response)) {
    response = kv::response_in(propose_payload(*client_, payload), is_tracked_);
  }
  if (!response) return response;
  if (response->stop() != kv::STOP_NONE) {
    return Error{ErrorCode::kUnavailable,
                 "nothing was done, because the servers have postponed this key's request: try "
                 "again, or use a less busy --client"};
  }
  for (const kv::Value& value : response->values()) {
    if (!value.has_error()) continue;
    const bool lacks_rule = client_->needs_approval() && value.error().starts_with("NOPERM");
    return bad_input("the servers answer: " + escape_unreadable(value.error()) +
                     (lacks_rule ? kRemedyForJointOperator : ""));
  }
  return response;
}

Result<kv::Value> StoreClient::run(const std::vector<Bytes>& command, bool is_ordered) {
  kv::Request request;
  request.add_commands()->mutable_args()->Add(command.begin(), command.end());
  request.set_client_time_ms(wall_clock());
  auto response = send(std::move(request), is_ordered);
  if (!response) return response.error();
  if (response->values_size() != 1) return unanswered_order();
  return std::move(*response->mutable_values(0));
}

Result<kv::Response> submit_store_order(const SiteClientOptions& options, kv::Request request) {
  auto client = StoreClient::open(options);
  if (!client) return client.error();
  return client->order(std::move(request));
}

}  // namespace steward::cli
