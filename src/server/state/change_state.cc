#include "server/state/change_state.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "server/state/proposals.h"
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
std::map<Bytes, bool> awaited_members(const wire::Change& change, const wire::AllReady& ready) {
  std::map<Bytes, bool> members;
  for (const wire::KeysOfSite& site : change.next().sites()) {
    for (const Bytes& key : site.servers()) members[key] = site.executors().empty();
    for (const Bytes& key : site.executors()) members[key] = true;
  }
  for (const Bytes& key : ready.has_absent() ? ready.absent().keys() : change.absent()) {
    members.erase(key);
  }
  return members;
}

// The ticket of each next voter, or null if it has none. It fails for any further ticket.
using TicketsOfVoters = std::map<Bytes, const wire::Ticket*>;
Result<TicketsOfVoters> tickets_of_voters(const wire::Change& change, const wire::AllReady& ready) {
  TicketsOfVoters tickets;
  for (const wire::KeysOfSite& site : change.next().sites()) {
    for (const Bytes& key : site.servers()) tickets[key] = nullptr;
  }
  for (const wire::Ticket& ticket : ready.tickets()) {
    const auto voter = tickets.find(ticket.key());
    if (voter == tickets.end() || std::exchange(voter->second, &ticket) != nullptr) {
      return bad_input("only the next voters can have a ticket, and each only one");
    }
  }
  return tickets;
}

// A majority of the servers in a majority of the sites includes a correct server, under every
// protocol. The members that are left by any tolerable absence are such a majority.
bool includes_correct(const wire::Configuration& next, const std::map<Bytes, bool>& members) {
  const auto has_majority = [&members](const wire::KeysOfSite& site) {
    const auto is_among = [&members](const Bytes& key) { return members.contains(key); };
    return 2 * std::ranges::count_if(site.servers(), is_among) > site.servers_size();
  };
  return 2 * std::ranges::count_if(next.sites(), has_majority) > next.sites_size();
}

// Below their cluster version, these fields get the refusal that the release of the log gave.
bool has_later_fields(const wire::ChangeStep& step, Rules rules) {
  return (step.has_turn() && !rules.has(Feature::kOwnProposals)) ||
         (step.finish().has_absent() && !rules.has(Feature::kAbsenceAtFinish)) ||
         (!step.finish().tickets().empty() && !rules.has(Feature::kTickets));
}

// Otherwise any one operator can withdraw a change, and so nothing is gained by restraining it.
bool has_own_proposals(const crypto::KeyDirectory& keys, Rules rules) {
  return keys.operators_needed > 1 && rules.has(Feature::kOwnProposals);
}

// With turns, the approval takes back this operator's request for a withdrawal or a replacement,
// even one that is still on its way. The result says whether the page has changed.
bool approve_pending(const wire::ChangeStep& step, bool has_turns, wire::ChangePage& page) {
  const wire::KeySignature& by = step.propose().signatures(0);
  const bool has_returned = has_turns && take_turn(by.key(), step.turn(), page);
  if (has_returned) retract(by.key(), *page.mutable_proposals());
  const bool is_new = !has_signed(page.pending(), by.key());
  if (is_new) *page.mutable_pending()->add_signatures() = by;
  return is_new || has_returned;
}

std::size_t bytes_of(const Proposals& proposals) {
  std::size_t bytes = 0;
  for (const wire::SignedChange& proposal : proposals) bytes += proposal.change().size();
  return bytes;
}

bool is_withdrawal(const wire::SignedChange& proposal) {
  wire::Change change;
  return change.ParseFromString(proposal.change()) && !change.has_next();
}

bool stays_operator(const Bytes& key, const wire::SignedChange& pending) {
  wire::Change change;
  if (!change.ParseFromString(pending.change())) return false;
  return std::ranges::any_of(change.next().clients(), [&key](const wire::ListedClient& client) {
    return client.key() == key && client.role() == wire::ROLE_OPERATOR;
  });
}

}  // namespace

ChangeState::Outcome ChangeState::execute(BytesView encoded, const Bytes& sender, Sequence sequence,
                                          Rules rules) {
  Outcome outcome;
  if (auto words = take(encoded, sender, sequence, rules)) {
    outcome.words = std::move(*words);
    has_changed_ = has_changed_ || !outcome.words.empty();
  } else {
    outcome.result.set_refusal(words.error().message);
  }
  outcome.result.set_epoch_id(keys_->epoch_id);
  *outcome.result.mutable_page() = page_;
  outcome.marks = !has_own_proposals(*keys_, rules) || may_mark(sender);
  return outcome;
}

// Members keep only the last few marked states. An operator that is being revoked could push out
// every state before the members are ready with it, so it may mark only until another one does.
bool ChangeState::may_mark(const Bytes& sender) {
  if (!page_.has_pending()) return false;
  if (stays_operator(sender, page_.pending())) {
    driven_serial_ = page_.serial();
    return true;
  }
  if (driven_serial_ != page_.serial()) return true;
  probe<"operator that is being revoked marks no state">();
  return false;
}

Result<std::string> ChangeState::take(BytesView encoded, const Bytes& sender, Sequence sequence,
                                      Rules rules) {
  if (encoded.size() > limits::kMaxChangeBytes) return bad_input("the change is too large");
  const auto step = wire::read<wire::ChangeStep>(encoded, "step of a change");
  if (!step) return step.error();
  if (has_later_fields(*step, rules)) return bad_input("malformed step of a change");
  if (page_.ended_at() > 0) return bad_input("another change has just come into force");
  if (step->has_propose()) return propose(*step, sender, rules);
  if (step->has_finish()) return finish(step->finish(), sequence, rules);
  return std::string();
}

// A further operator approves the pending change by proposing it too.
Result<std::string> ChangeState::propose(const wire::ChangeStep& step, const Bytes& sender,
                                         Rules rules) {
  const wire::SignedChange& signed_change = step.propose();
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
  // Anybody who has seen a signature could otherwise present it again after its withdrawal.
  if (has_own_proposals(*keys_, rules) && by.key() != sender) {
    return bad_input("an operator can only send its own signature");
  }
  if (is_pending) {
    const bool has_changed = approve_pending(step, has_own_proposals(*keys_, rules), page_);
    return has_changed ? "approve " + name_of_change(encoded) : std::string();
  }
  if (has_own_proposals(*keys_, rules)) return support(step, *change);
  decide(*change, signed_change);
  return change->has_next() ? "propose " + name_of_change(encoded) : "withdraw the pending change";
}

// The sender's signature moves to this proposal. Nothing else changes until enough operators have
// signed the same one, so no single key can disturb what the others do.
Result<std::string> ChangeState::support(const wire::ChangeStep& step, const wire::Change& change) {
  const Bytes& encoded = step.propose().change();
  const wire::KeySignature& by = step.propose().signatures(0);
  Proposals proposals = page_.proposals();
  const auto same = std::ranges::find(proposals, encoded, &wire::SignedChange::change);
  if (same != proposals.end() && has_signed(*same, by.key())) return std::string();
  const bool is_new = same == proposals.end();
  const wire::SignedChange& proposal = move_signature(by, encoded, proposals);
  if (bytes_of(proposals) > limits::kMaxProposedBytes) {
    return bad_input("too many proposals wait for approval: withdraw them");
  }
  if (!take_turn(by.key(), step.turn(), page_)) {
    return bad_input("this operator has taken another step meanwhile");
  }

  if (std::cmp_greater_equal(proposal.signatures_size(), keys_->operators_needed)) {
    probe<"several operators agree on a change or a withdrawal">();
    decide(change, proposal);
  } else if (!page_.has_pending() && proposals.size() == 1 && is_withdrawal(proposals[0])) {
    page_.clear_proposals();  // Nothing is left to withdraw.
  } else {
    page_.mutable_proposals()->Swap(&proposals);
  }
  if (!change.has_next()) return std::string("ask for a withdrawal");
  return (is_new ? "propose " : "approve ") + name_of_change(encoded);
}

// The other proposals have the same serial number, and so could no longer be approved.
void ChangeState::decide(const wire::Change& change, const wire::SignedChange& signed_change) {
  page_.set_serial(change.serial());
  page_.clear_proposals();
  page_.clear_pending();
  if (change.has_next()) *page_.mutable_pending() = signed_change;
}

Result<std::string> ChangeState::finish(const wire::AllReady& ready, Sequence sequence,
                                        Rules rules) {
  const wire::SignedChange& pending = page_.pending();
  wire::Change change;
  if (!page_.has_pending() || !change.ParseFromString(pending.change())) {
    return bad_input("no change is pending");
  }
  if (std::cmp_less(pending.signatures_size(), keys_->operators_needed)) {
    return bad_input("too few operators have approved the change");
  }
  std::map<Bytes, bool> awaited = awaited_members(change, ready);
  // The operators have not signed this list, so a correct member must have found it tolerable.
  const wire::Absentees* absent = ready.has_absent() ? &ready.absent() : nullptr;
  if (absent != nullptr && !includes_correct(change.next(), awaited)) {
    return bad_input("too many members are listed as absent");
  }
  const Bytes cluster = keys_->cluster_id().str();
  const auto tickets = tickets_of_voters(change, ready);
  if (!tickets) return tickets.error();
  for (const wire::KeySignature& one : ready.signatures()) {
    const auto member = awaited.extract(one.key());
    const bool is_voter = tickets->contains(one.key());
    const wire::Ticket* ticket = is_voter ? tickets->at(one.key()) : nullptr;
    if (is_voter && ticket == nullptr && rules.has(Feature::kTickets)) {
      return bad_input("a voter that is ready has no ticket");
    }
    const bool holds_state = !member.empty() && member.mapped();
    const Bytes statement =
        wire::ready_statement(cluster, pending.change(),
                              holds_state ? ready.state() : wire::SharedState(), absent, ticket);
    if (member.empty() || !keys_->signatures->verify(one.key(), statement, one.signature())) {
      return bad_input("the members are ready for another change than the pending one");
    }
  }
  if (!awaited.empty()) return bad_input("a member is neither ready nor listed as absent");
  probe<"epoch ends">();
  if (absent != nullptr) probe<"change is finished without a member that it has waited for">();
  page_.set_ended_at(sequence);
  *page_.mutable_tickets() = ready.tickets();
  return "finish " + name_of_change(pending.change());
}

// An epoch ends with the version that its change names, so servers repeat their raise in the next
// one. The payload of an operator's raise names its epoch.
bool ChangeState::admit_raise(const wire::Update& raise, Rules rules) {
  if (keys_->is_client(raise.client())) {
    return !rules.has(Feature::kReconfiguration) ||
           (raise.payload() == keys_->epoch_id && !page_.has_pending());
  }
  if (page_.ended_at() > 0) return false;
  if (page_.has_pending() || !page_.proposals().empty()) {
    probe<"upgrade withdraws a change">();
    wire::Change withdrawal;
    withdrawal.set_serial(page_.serial() + 1);
    decide(withdrawal, {});
    has_changed_ = true;
  }
  return true;
}

void ChangeState::begin_epoch() {
  page_.Clear();
  has_changed_ = true;
  driven_serial_ = 0;
}

void ChangeState::add_status(wire::StatusReply& reply) const {
  reply.set_change_is_pending(page_.has_pending() || !page_.proposals().empty());
  reply.set_change_lacks_approval(
      reply.change_is_pending() &&
      std::cmp_less(page_.pending().signatures_size(), keys_->operators_needed));
}

PageChanges ChangeState::collect() {
  if (!std::exchange(has_changed_, false)) return {};
  if (page_.serial() == 0 && page_.turns().empty()) return {{0, std::nullopt}};
  return {{0, page_.SerializeAsString()}};
}

bool ChangeState::load(const std::map<PageKey, Bytes>& pages) {
  page_.Clear();
  has_changed_ = false;
  return pages.empty() || page_.ParseFromString(pages.begin()->second);
}

}  // namespace steward::state
