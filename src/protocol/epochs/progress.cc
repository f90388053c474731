#include "protocol/epochs/progress.h"

#include <algorithm>

#include "common/text.h"
#include "wire/signing.h"

namespace steward::epochs {
namespace {

constexpr std::size_t kMostObstacleBytes = 300;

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
  const Bytes statement = wire::ready_statement(chain.cluster_id(), proposal.encoded(), state);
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

std::vector<Member> awaited_members(const Chain& chain, const Proposal& proposal) {
  std::vector<Member> members = proposal.next->members();
  std::erase_if(members, [&](const Member& one) { return proposal.absent.contains(one.key); });
  for (Member& member : members) {
    const auto now = chain.current().keys->find_server(member.key);
    if (now) member.address = chain.current().member(*now).address;
  }
  return members;
}

Progress progress_of(const Chain& chain, const Proposal& proposal, Sequence mark,
                     const std::map<Bytes, wire::EpochReply>& replies) {
  Progress progress;
  const auto add_signature = [&](const Member& member) {
    wire::KeySignature& by = *progress.ready.add_signatures();
    by.set_key(member.key);
    by.set_signature(replies.at(member.key).readiness().signature());
  };
  std::map<Bytes, std::vector<Member>> by_digest;
  for (const Member& member : awaited_members(chain, proposal)) {
    const auto reply = replies.find(member.key);
    if (reply == replies.end()) {
      progress.waiting.push_back({member, "does not answer"});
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
