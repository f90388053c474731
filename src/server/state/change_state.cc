#include "server/state/change_state.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "wire/limits.h"
#include "wire/schema.h"
#include "wire/signing.h"

namespace steward::state {
namespace {

std::string name_of_change(const Bytes& change) {
  constexpr std::size_t kDigits = 16;
  return "change " + crypto::sha256(change).hex().substr(0, kDigits);
}

// Whether each of them holds the state.
std::map<Bytes, bool> awaited_members(const wire::Change& change) {
  std::map<Bytes, bool> members;
  for (const wire::KeysOfSite& site : change.next().sites()) {
    for (const Bytes& key : site.servers()) members[key] = site.executors().empty();
    for (const Bytes& key : site.executors()) members[key] = true;
  }
  for (const Bytes& key : change.absent()) members.erase(key);
  return members;
}

}  // namespace

ChangeState::Outcome ChangeState::execute(BytesView encoded, Sequence sequence) {
  Outcome outcome;
  if (auto words = take(encoded, sequence)) {
    outcome.words = std::move(*words);
    has_changed_ = has_changed_ || !outcome.words.empty();
  } else {
    outcome.result.set_refusal(words.error().message);
  }
  outcome.result.set_epoch_id(keys_->epoch_id);
  *outcome.result.mutable_page() = page_;
  return outcome;
}

Result<std::string> ChangeState::take(BytesView encoded, Sequence sequence) {
  if (encoded.size() > limits::kMaxChangeBytes) return bad_input("the change is too large");
  const auto step = wire::read<wire::ChangeStep>(encoded, "step of a change");
  if (!step) return step.error();
  if (page_.ended_at() > 0) return bad_input("another change has just come into force");
  if (step->has_propose()) return propose(step->propose());
  if (step->has_finish()) return finish(step->finish(), sequence);
  return std::string();
}

// A further operator approves the pending change by proposing it too.
Result<std::string> ChangeState::propose(const wire::SignedChange& signed_change) {
  const Bytes& encoded = signed_change.change();
  const auto change = wire::read<wire::Change>(encoded, "change");
  if (!change) return change.error();
  const bool is_pending = page_.has_pending() && page_.pending().change() == encoded;
  if (change->epoch_id() != keys_->epoch_id ||
      (!is_pending && change->serial() != page_.serial() + 1)) {
    return bad_input("another change was made first");
  }
  if (signed_change.signatures_size() != 1) return bad_input("a step carries one signature");
  const wire::KeySignature& by = signed_change.signatures(0);
  const Bytes statement = wire::change_statement(keys_->cluster_id().view(), encoded);
  if (!keys_->is_operator(by.key()) ||
      !keys_->signatures->verify(by.key(), statement, by.signature())) {
    return bad_input("no operator has signed the change");
  }
  if (is_pending) {
    const auto& others = page_.pending().signatures();
    if (std::ranges::count(others, by.key(), &wire::KeySignature::key) > 0) return std::string();
    *page_.mutable_pending()->add_signatures() = by;
    return "approve " + name_of_change(encoded);
  }
  page_.set_serial(change->serial());
  page_.clear_pending();
  if (!change->has_next()) return std::string("withdraw the pending change");
  *page_.mutable_pending() = signed_change;
  return "propose " + name_of_change(encoded);
}

Result<std::string> ChangeState::finish(const wire::AllReady& ready, Sequence sequence) {
  const wire::SignedChange& pending = page_.pending();
  wire::Change change;
  if (!page_.has_pending() || !change.ParseFromString(pending.change())) {
    return bad_input("no change is pending");
  }
  if (std::cmp_less(pending.signatures_size(), keys_->operators_needed)) {
    return bad_input("too few operators have approved the change");
  }
  std::map<Bytes, bool> awaited = awaited_members(change);
  const Bytes cluster = keys_->cluster_id().str();
  const Bytes with_state = wire::ready_statement(cluster, pending.change(), ready.state());
  const Bytes without_state = wire::ready_statement(cluster, pending.change(), {});
  for (const wire::KeySignature& one : ready.signatures()) {
    const auto member = awaited.extract(one.key());
    if (member.empty() ||
        !keys_->signatures->verify(one.key(), member.mapped() ? with_state : without_state,
                                   one.signature())) {
      return bad_input("the members are ready for another change than the pending one");
    }
  }
  if (!awaited.empty()) return bad_input("a member is neither ready nor listed as absent");
  probe<"epoch ends">();
  page_.set_ended_at(sequence);
  return "finish " + name_of_change(pending.change());
}

// A server that joins has not been asked whether it knows the new rules.
bool ChangeState::allows_raise(BytesView epoch_id, Rules rules) const {
  if (!rules.has(Feature::kReconfiguration)) return true;
  if (epoch_id == keys_->epoch_id && !page_.has_pending()) return true;
  probe<"raise of the cluster version refused">();
  return false;
}

void ChangeState::begin_epoch() {
  page_.Clear();
  has_changed_ = true;
}

PageChanges ChangeState::collect() {
  if (!std::exchange(has_changed_, false)) return {};
  if (page_.serial() == 0) return {{0, std::nullopt}};
  return {{0, page_.SerializeAsString()}};
}

bool ChangeState::load(const std::map<PageKey, Bytes>& pages) {
  page_.Clear();
  has_changed_ = false;
  return pages.empty() || page_.ParseFromString(pages.begin()->second);
}

}  // namespace steward::state
