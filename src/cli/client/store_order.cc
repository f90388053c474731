#include "cli/client/store_order.h"

#include <utility>

#include "service/access/rule_table.h"
#include "service/audit/provenance.h"

namespace steward::cli {

Result<kv::Response> submit_store_order(const SiteClientOptions& options, kv::Request request) {
  const auto cluster = current_config(options.connection);
  if (!cluster) return cluster.error();
  const auto client = SiteClient::open(options);
  if (!client) return client.error();
  const bool accountability = cluster->accountability.enabled;
  audit::Provenance provenance;
  request.set_login(kv::key_only_login());
  Bytes payload = request.SerializeAsString();
  if (accountability) payload = provenance.request(std::move(payload), true);
  Result<Bytes> result = (*client)->submit(std::move(payload));
  if (result.ok() && accountability) result = provenance.result(*result);
  if (!result) return result.error();
  kv::Response response;
  if (!response.ParseFromString(*result)) return bad_input("the servers' answer makes no sense");
  if (response.stop() != kv::STOP_NONE) {
    return Error{ErrorCode::kUnavailable,
                 "nothing was done, because the servers have postponed this key's request: try "
                 "again, or use a less busy --client"};
  }
  for (const kv::Value& value : response.values()) {
    if (value.has_error()) return bad_input("the servers answer: " + value.error());
  }
  return response;
}

}  // namespace steward::cli
