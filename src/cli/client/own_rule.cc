#include "cli/client/own_rule.h"

#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "service/access/rule_table.h"
#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"

namespace steward::cli {

Result<OwnRule> OwnRule::ask(const Query& query, bool accountability) {
  kv::Request request;
  request.set_login(kv::key_only_login());
  request.set_rules_order("");
  const Error untold{ErrorCode::kUnavailable,
                     "the servers have not told this key's rule: try again"};
  const kv::Route route{.is_ordered = false, .is_tracked = accountability};
  const auto response =
      kv::response_in(query(kv::payload_of(request, route)), accountability, untold);
  if (!response) return Error{response.error().code, presentable(response.error().message)};
  kv::RuleSet rules;
  if (!rules.ParseFromString(response->rules()) || response->stop() != kv::STOP_NONE ||
      !response->values().empty()) {
    return untold;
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
  if (!rule_ || kv::Permit(&*rule_, nullptr).may_read_everything(Rules::newest())) return {};
  return bad_input(
      "NOPERM the rule of this client's key does not let it read all keys: use another --client, "
      "such as an auditor's, or add '%R~*' and +@read with `steward acl set --key`");
}

Status OwnRule::check_writes_everything() const {
  if (!rule_ || kv::Permit(&*rule_, nullptr).may_write_everything(Rules::newest())) return {};
  return bad_input(
      "NOPERM the rule of this client's key does not let it write all keys: use another --client, "
      "or add '~*' and +@write with `steward acl set --key`");
}

}  // namespace steward::cli
