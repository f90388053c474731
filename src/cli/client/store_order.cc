#include "cli/client/store_order.h"

#include "service/access/rule_table.h"
#include "service/exchange/exchange.h"

namespace steward::cli {

Result<kv::Response> submit_store_order(const SiteClientOptions& options, kv::Request request) {
  const auto cluster = current_config(options.connection);
  if (!cluster) return cluster.error();
  const auto client = SiteClient::open(options);
  if (!client) return client.error();
  request.set_login(kv::key_only_login());
  const kv::Route route{.is_tracked = cluster->accountability.enabled};
  auto response =
      kv::response_in((*client)->submit(kv::payload_of(request, route)), route.is_tracked);
  if (!response) return response;
  if (response->stop() != kv::STOP_NONE) {
    return Error{ErrorCode::kUnavailable,
                 "nothing was done, because the servers have postponed this key's request: try "
                 "again, or use a less busy --client"};
  }
  for (const kv::Value& value : response->values()) {
    if (value.has_error()) return bad_input("the servers answer: " + value.error());
  }
  return response;
}

}  // namespace steward::cli
