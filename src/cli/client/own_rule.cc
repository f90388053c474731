#include "cli/client/own_rule.h"

#include <utility>

#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "service/access/rule_table.h"
#include "service/audit/provenance.h"
#include "service/kv/kv.pb.h"

namespace steward::cli {

Result<OwnRule> OwnRule::ask(const Query& query, bool accountability) {
  kv::Request request;
  request.set_login(kv::key_only_login());
  request.set_rules_order("");
  audit::Provenance provenance;
  Bytes payload = request.SerializeAsString();
  if (accountability) payload = provenance.request(std::move(payload), false);
  Result<Bytes> result = query(payload);
  if (result && accountability) result = provenance.result(*result);
  if (!result) return Error{result.error().code, presentable(result.error().message)};
  kv::Response response;
  kv::RuleSet rules;
  if (!response.ParseFromString(*result) || !rules.ParseFromString(response.rules()) ||
      response.stop() != kv::STOP_NONE || !response.values().empty()) {
    return Error{ErrorCode::kUnavailable, "the servers have not told this key's rule: try again"};
  }
  OwnRule own;
  own.version_ = rules.version();
  if (rules.has_own()) own.rule_ = rules.own();
  return own;
}

OwnRule OwnRule::ask_any_service(SiteClient& client, bool accountability) {
  const auto own =
      ask([&client](const Bytes& payload) { return client.query(payload); }, accountability);
  return own ? *own : OwnRule();
}

Status OwnRule::check_reads_everything() const {
  if (!rule_ || kv::Permit(&*rule_, nullptr).may_read_everything()) return {};
  return bad_input(
      "NOPERM the rule of this client's key does not let it read all keys: use another --client, "
      "or add '%R~*' and +@read with `steward acl set --key`");
}

Status OwnRule::check_writes_everything() const {
  if (!rule_ || kv::Permit(&*rule_, nullptr).may_write_everything()) return {};
  return bad_input(
      "NOPERM the rule of this client's key does not let it write all keys: use another --client, "
      "or add '~*' and +@write with `steward acl set --key`");
}

}  // namespace steward::cli
