#include "protocol/epochs/progress.h"

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "protocol/epochs/safety.h"
#include "protocol/epochs/tickets.h"
#include "wire/signing.h"

namespace steward::epochs {
namespace {

constexpr std::size_t kMostObstacleBytes = 384;  // It may name a host of 253 characters.

wire::Absentees absentees_of(const Proposal& proposal) {
  wire::Absentees absent;
  absent.mutable_keys()->Assign(proposal.absent.begin(), proposal.absent.end());
  return absent;
}

// The ticket in this member's reply, without the fields that nobody knows.
std::optional<wire::Ticket> ticket_in(const Proposal& proposal, const Member& member,
                                      const wire::EpochReply& reply) {
  if (!needs_ticket(*proposal.next, member)) return std::nullopt;
  return make_ticket(member.key, reply.ticket().token(), reply.ticket().run());
}

std::vector<Member> at_present_addresses(const Chain& chain, std::vector<Member> members) {
  for (Member& member : members) {
    const auto now = chain.current().keys->find_server(member.key);
    if (now) member.address = chain.current().member(*now).address;
  }
  return members;
}

// The state with which this member has signed that it is ready. A trusted node holds none.
std::optional<wire::SharedState> signed_state(const Chain& chain, const Proposal& proposal,
                                              const Member& member, Sequence mark,
                                              const wire::EpochReply& reply) {
  wire::SharedState state;
  if (member.role != Role::kTrustedNode) {
    const auto held = std::ranges::find(reply.offers(), mark, &wire::SharedState::position);
    if (held == reply.offers().end() || !crypto::Digest::from(held->digest())) return std::nullopt;
    state = *held;
  }
  const wire::Absentees absent = absentees_of(proposal);
  const auto ticket = ticket_in(proposal, member, reply);
  const Bytes statement = wire::ready_statement(chain.cluster_id(), proposal.encoded(), state,
                                                proposal.has_other_absent ? &absent : nullptr,
                                                ticket ? &*ticket : nullptr);
  const Bytes& signature = reply.readiness().signature();
  if (!chain.current().keys->signatures->verify(member.key, statement, signature))
    return std::nullopt;
  return state;
}

std::string obstacle_in(const wire::EpochReply& reply) {
  const std::string& said = reply.readiness().obstacle();
  return said.empty() ? "is not ready" : only_characters(said.substr(0, kMostObstacleBytes));
}

}  // namespace

wire::EpochRequest ready_question(const Chain& chain, const Proposal& proposal, Sequence mark,
                                  Rules rules) {
  wire::EpochRequest request = chain.request();
  request.set_ready_at(mark);
  request.set_rules(rules.number());
  if (proposal.has_other_absent) *request.mutable_absent() = absentees_of(proposal);
  return request;
}

Result<Proposal> with_absent(const Chain& chain, Proposal proposal, std::set<Bytes> absent) {
  proposal.absent = std::move(absent);
  proposal.has_other_absent = true;
  if (Status tolerated = check_absent(chain, proposal); !tolerated) return tolerated.error();
  return proposal;
}

std::vector<Member> awaited_members(const Chain& chain, const Proposal& proposal) {
  std::vector<Member> members = proposal.next->members();
  std::erase_if(members, [&](const Member& one) { return proposal.absent.contains(one.key); });
  return at_present_addresses(chain, std::move(members));
}

std::vector<Member> absent_voters(const Chain& chain, const Proposal& proposal) {
  std::vector<Member> members = voters_of(*proposal.next);
  std::erase_if(members, [&](const Member& one) { return !proposal.absent.contains(one.key); });
  return at_present_addresses(chain, std::move(members));
}

Progress progress_of(const Chain& chain, const Proposal& proposal, Sequence mark,
                     const std::map<Bytes, wire::EpochReply>& replies) {
  Progress progress;
  if (proposal.has_other_absent) *progress.ready.mutable_absent() = absentees_of(proposal);
  for (const Member& member : proposal.next->members()) {
    const auto reply = replies.find(member.key);
    if (reply == replies.end()) continue;
    if (auto ticket = ticket_in(proposal, member, reply->second)) {
      *progress.ready.add_tickets() = std::move(*ticket);
    }
  }
  const auto add_signature = [&](const Member& member) {
    wire::KeySignature& by = *progress.ready.add_signatures();
    by.set_key(member.key);
    by.set_signature(replies.at(member.key).readiness().signature());
  };
  std::map<Bytes, std::vector<Member>> by_digest;
  for (const Member& member : awaited_members(chain, proposal)) {
    const auto reply = replies.find(member.key);
    if (reply == replies.end()) {
      progress.waiting.push_back({member, "does not answer", /*is_silent=*/true});
    } else if (const auto state = signed_state(chain, proposal, member, mark, reply->second)) {
      state->digest().empty() ? add_signature(member)
                              : by_digest[state->digest()].push_back(member);
    } else {
      progress.waiting.push_back({member, obstacle_in(reply->second)});
      progress.is_fetching = progress.is_fetching || reply->second.readiness().is_fetching();
    }
  }
  const auto most =
      std::ranges::max_element(by_digest, {}, [](const auto& one) { return one.second.size(); });
  for (const auto& [digest, members] : by_digest) {
    for (const Member& member : members) {
      if (digest != most->first) {
        progress.waiting.push_back({member, "holds another state than most others"});
        continue;
      }
      progress.ready.mutable_state()->set_position(mark);
      progress.ready.mutable_state()->set_digest(digest);
      add_signature(member);
    }
  }
  return progress;
}

}  // namespace steward::epochs
