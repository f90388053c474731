#include "gateway/login/rules_watch.h"

#include <algorithm>

#include "common/log.h"
#include "common/time.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

void RulesWatch::start() {
  copy_.is_known = copy_.is_current = false;
  await();
}

connect::Backend::Callback RulesWatch::then(Step step) {
  return while_alive(this, [this, step](const Result<connect::Answer>& answer) {
    answer ? std::invoke(step, *this, *answer) : await_after_pause();
  });
}

void RulesWatch::await() {
  const std::uint64_t at_least = copy_.is_known ? copy_.table.version() + 1 : 0;
  backend_.await_signal({wire::Signal::kPermissions, at_least}, then(&RulesWatch::on_signal));
}

void RulesWatch::await_after_pause() {
  pause_ = host_.after(100ms, [this] { await(); });
}

void RulesWatch::on_signal(const connect::Answer& answer) {
  newest_version_ = std::max(newest_version_, wire::decode_signal(answer.result));
  copy_.is_current = newest_version_ <= copy_.table.version();
  if (copy_.is_current) {
    if (!std::exchange(copy_.is_known, true)) on_change_();
    return await();
  }
  kv::Request request;
  request.set_rules_order("");
  seen_ = std::max(seen_, answer.sequence);
  backend_.query(request.SerializeAsString(), false, seen_, then(&RulesWatch::on_rules));
}

void RulesWatch::on_rules(const connect::Answer& answer) {
  kv::Response response;
  kv::RuleSet rules;
  if (!response.ParseFromString(answer.result) || !rules.ParseFromString(response.rules()) ||
      rules.version() < newest_version_) {
    return await_after_pause();
  }
  seen_ = std::max(seen_, answer.sequence);
  log::info("took up version {} of the access rules", rules.version());
  if (rules.hides_users() && !copy_.hides_users) {
    log::warning("{}", kUsersHidden.substr(kUsersHidden.find(' ') + 1));
  }
  copy_ = {kv::RuleTable(rules), rules.hides_users()};
  on_change_();
  await();
}

}  // namespace steward::gateway
