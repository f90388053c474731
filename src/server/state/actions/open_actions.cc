#include "server/state/actions/open_actions.h"

#include <ranges>
#include <utility>

#include "common/probe.h"
#include "server/state/proposals.h"
#include "wire/schema.h"
#include "wire/signing.h"

namespace steward::state {

Result<std::optional<OpenActions::Decided>> OpenActions::take(const wire::ActionStep& step,
                                                              const Bytes& sender) {
  if (!step.has_approve() && !step.withdraws()) return std::optional<Decided>();
  if (!keys_->is_operator(sender)) return bad_input("only operators approve actions");
  if (step.turn() != turn_of(sender, state_)) {
    probe<"late step of an action refused">();
    return bad_input("this operator has taken another step meanwhile");
  }
  if (step.has_approve()) return approve(step, sender);
  // The turn also ends without a signature, because an approval may still be on its way.
  take_turn(sender, step.turn(), state_);
  retract(sender, *state_.mutable_proposals());
  note_change();
  return std::optional<Decided>();
}

Result<std::optional<OpenActions::Decided>> OpenActions::approve(const wire::ActionStep& step,
                                                                 const Bytes& sender) {
  const Bytes& encoded = step.approve().action();
  auto action = wire::read<wire::Action>(encoded, "action");
  if (!action) return action.error();
  if (action->epoch_id() != keys_->epoch_id || action->serial() != state_.serial() + 1) {
    return bad_input("another action or a change was decided first");
  }
  wire::KeySignature by;
  by.set_key(sender);
  by.set_signature(step.approve().signature());
  const Bytes statement = wire::action_statement(keys_->cluster_id().view(), encoded);
  if (!keys_->signatures->verify(sender, statement, by.signature())) {
    return bad_input("an operator can only send its own signature");
  }
  take_turn(sender, step.turn(), state_);
  wire::SignedChange& proposal = move_signature(by, encoded, *state_.mutable_proposals());
  if (std::cmp_less(proposal.signatures_size(), keys_->operators_needed)) {
    probe<"action waits for approval">();
    note_change();
    return std::optional<Decided>();
  }
  // The other proposals have the same serial number, and so could no longer be approved.
  Decided decided{*std::move(action), std::move(proposal)};
  state_.clear_proposals();
  state_.set_serial(decided.action.serial());
  note_change();
  return std::optional(std::move(decided));
}

void OpenActions::note_change() {
  has_changed_ = true;
  digests_.clear();
  for (const wire::SignedChange& proposal : state_.proposals())
    digests_.push_back(crypto::sha256(proposal.change()).str());
}

void OpenActions::describe(const wire::ActionStep& step, BytesView sender,
                           wire::ActionResult& result) const {
  result.set_epoch_id(keys_->epoch_id);
  result.set_serial(state_.serial());
  result.set_turn(turn_of(sender, state_));
  for (const auto& [proposal, digest] : std::views::zip(state_.proposals(), digests_)) {
    wire::OpenAction& open = *result.add_open();
    open.set_digest(digest);
    for (const wire::KeySignature& one : proposal.signatures()) open.add_signers(one.key());
    if (open.digest() == step.shows()) open.set_action(proposal.change());
  }
}

void OpenActions::begin_epoch() {
  state_.Clear();
  note_change();
}

std::uint64_t OpenActions::steps() const {
  std::uint64_t all = 0;
  for (const wire::OperatorTurn& one : state_.turns()) all += one.turn();
  return all;
}

PageChanges OpenActions::collect() {
  if (!std::exchange(has_changed_, false)) return {};
  PageChanges changes;
  for (PageKey key = 0; key < stored_pages_; ++key) changes[key] = std::nullopt;
  stored_pages_ = 0;
  if (state_.turns().empty()) return changes;
  wire::ChangePage head;
  head.set_serial(state_.serial());
  *head.mutable_turns() = state_.turns();
  changes[stored_pages_++] = head.SerializeAsString();
  for (const wire::SignedChange& proposal : state_.proposals()) {
    changes[stored_pages_++] = proposal.SerializeAsString();
  }
  return changes;
}

bool OpenActions::load(const std::map<PageKey, Bytes>& pages) {
  state_.Clear();
  stored_pages_ = 0;
  for (const auto& [key, page] : pages) {
    const bool is_read =
        key == 0 ? state_.ParseFromString(page) : state_.add_proposals()->ParseFromString(page);
    if (!is_read || key != stored_pages_++) return false;
  }
  note_change();
  has_changed_ = false;
  return true;
}

}  // namespace steward::state
