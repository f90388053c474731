#include "cli/actions/action_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/client/presentable.h"
#include "process/output.h"
#include "wire/limits.h"
#include "wire/signing.h"

namespace steward::cli {
namespace {

// The rest of an update is for the signatures and the session.
constexpr std::size_t kLargestAction = limits::kMaxUpdateBytes - 1024;

Error still_pending(const SiteClient& client, const Bytes& encoded, const wire::ActionResult& now) {
  const auto open =
      std::ranges::find(now.open(), crypto::sha256(encoded).str(), &wire::OpenAction::digest);
  wire::Action action;
  const bool loads = action.ParseFromString(encoded) && action.has_restore();
  const std::string next =
      loads ? "this same command" : "`steward approve " + action_name(encoded) + "`";
  return {ErrorCode::kUnhealthy,
          fmt::format("the action is pending, with {} of {} approvals. The next operator runs {}",
                      open == now.open().end() ? 0 : open->signers_size(),
                      client.keys().operators_needed, next)};
}

}  // namespace

Result<wire::ActionResult> take_action_step(SiteClient& client, const wire::ActionStep& step) {
  const bool only_asks = !step.has_approve() && !step.has_withdraws();
  if (step.approve().action().size() > kLargestAction) {
    return Error{ErrorCode::kTooLarge, "the action is too large: it may have at most 2,047 KiB"};
  }
  const auto answer = client.act(step.SerializeAsString(), only_asks);
  if (!answer && only_asks) return answer.error();
  if (!answer) {
    return Error{answer.error().code,
                 answer.error().message +
                     "; `steward approve` and `steward log` show whether it has counted"};
  }
  wire::ActionResult result;
  if (!result.ParseFromString(*answer)) return bad_input("the servers' answer makes no sense");
  if (result.refusal().empty()) return result;
  return bad_input("the servers refuse it, because " + presentable(result.refusal()) +
                   ": see `steward approve` and `steward log`");
}

Result<Bytes> approve_action(SiteClient& client, const Bytes& encoded,
                             const wire::ActionResult& before) {
  const Bytes own = client.signer().public_key();
  for (const wire::OpenAction& other : before.open()) {
    if (std::ranges::contains(other.signers(), own) &&
        to_hex(other.digest()) != action_name(encoded)) {
      process::remark("note: this takes back your approval of action {}\n", to_hex(other.digest()));
    }
  }
  wire::ActionStep step;
  step.set_turn(before.turn());
  step.mutable_approve()->set_action(encoded);
  step.mutable_approve()->set_signature(
      client.signer().sign(wire::action_statement(client.keys().cluster_id().view(), encoded)));
  const auto after = take_action_step(client, step);
  if (!after) return after.error();
  if (after->has_result()) return after->result();
  return still_pending(client, encoded, *after);
}

Result<Bytes> propose_action(SiteClient& client, wire::Action effect) {
  const auto before = take_action_step(client);
  if (!before) return before.error();
  effect.set_epoch_id(before->epoch_id());
  effect.set_serial(before->serial() + 1);
  const Bytes encoded = effect.SerializeAsString();
  const auto is_of_others = [&client](const wire::OpenAction& open) {
    return !std::ranges::contains(open.signers(), client.signer().public_key());
  };
  if (std::ranges::any_of(before->open(), is_of_others) &&
      !std::ranges::contains(before->open(), crypto::sha256(encoded).str(),
                             &wire::OpenAction::digest)) {
    process::remark(
        "note: this is a new action, and approves none of those that `steward approve` lists\n");
  }
  return approve_action(client, encoded, *before);
}

Result<Bytes> propose_payload(SiteClient& client, Bytes payload) {
  wire::Action effect;
  effect.set_payload(std::move(payload));
  return propose_action(client, std::move(effect));
}

}  // namespace steward::cli
