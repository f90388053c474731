#include "server/runtime/vote_watch.h"

#include <utility>
#include <variant>

namespace steward::runtime {
namespace {

// One round would prove nothing, because a look can fall between a vote and its decision.
constexpr std::uint64_t kRoundsPassedOver = 2;
// The servers of a site look at different moments, and a decision takes a while.
constexpr Duration kSlackOfLooks = 3s;

// The verifier hands over a redundant vote as an empty message.
bool is_vote(const wire::AgreementMessage& body) {
  return body.has_pre_prepare() || body.has_prepare() || body.has_commit() || body.has_proposal() ||
         body.has_accept() || body.message_case() == wire::AgreementMessage::MESSAGE_NOT_SET;
}

bool is_vote(const wire::hierarchy::ServerMessage& body) {
  return body.has_pre_prepare() || body.has_prepare();
}

template <class Message>
bool encodes_vote(const Bytes& encoded) {
  Message body;
  return body.ParseFromString(encoded) && is_vote(body);
}

}  // namespace

// Only under the Steward protocol does a share wait for the disk. There it is also the only vote in
// a site that does not lead.
VoteWatch::VoteWatch(const ClusterConfig& config, ServerId self)
    : site_(config.sites[self.site]),
      self_(self),
      shares_are_votes_(config.wide == WideProtocol::kSteward),
      members_(site_.members()) {}

void VoteWatch::on_received(ServerId from, const verify::Inbound& message) {
  if (from.site != self_.site || from == self_ || from.server >= members_.size()) return;
  const auto* local = std::get_if<verify::LocalAgreement>(&message);
  const auto* integrated = std::get_if<verify::HierarchyMessage>(&message);
  const auto* introduced = std::get_if<verify::Introduced>(&message);
  if ((local != nullptr && is_vote((*local->message)->body)) ||
      (integrated != nullptr && is_vote((*integrated->message)->body)) ||
      (shares_are_votes_ && std::holds_alternative<verify::ShareReceived>(message)) ||
      std::holds_alternative<verify::Reported>(message)) {
    members_[from.server] = {.has_voted = true};
  } else if (introduced != nullptr && introduced->body.has_hello()) {
    members_[from.server].missed_rounds = 0;  // The peer has restarted.
  }
}

// A vote that is repeated for a single peer does not count, because the others do not see it.
void VoteWatch::on_sent(const step::Outgoing& message) {
  Member& own = members_[self_.server];
  if (own.has_voted || message.to.size() + 1 < site_.servers.size()) return;
  const wire::Kind kind = message.kind;
  if ((kind == wire::KIND_AGREEMENT && encodes_vote<wire::AgreementMessage>(message.body)) ||
      (kind == wire::KIND_HIERARCHY &&
       encodes_vote<wire::hierarchy::ServerMessage>(message.body)) ||
      (kind == wire::KIND_SHARE && shares_are_votes_)) {
    own = {.has_voted = true};
  }
}

void VoteWatch::look(const wire::StatusReply& status, const net::LinksStats& links, Duration now) {
  const bool has_decided =
      std::exchange(committed_, status.local_committed()) != status.local_committed();
  std::uint32_t voters = 0;
  for (ServerIndex index = 0; index < site_.servers.size(); ++index) {
    if (members_[index].has_voted) ++voters;
  }
  // A server that only catches up with old decisions has seen no votes, and accuses nobody.
  const bool saw_quorum = voters >= site_.quorums().quorum();
  for (ServerIndex index = 0; index < members_.size(); ++index) {
    Member& member = members_[index];
    const bool is_own = index == self_.server;
    if (std::exchange(member.has_voted, false) || !has_decided || !(saw_quorum || is_own)) continue;
    if (member.missed_rounds++ == 0) member.first_missed = now;
    member.last_missed = now;
    if (is_own && member.missed_rounds >= kRoundsPassedOver) {
      passed_over_until_ = now + kIdleAfter + kSlackOfLooks;
    }
  }
  for (const net::PeerStats& peer : links.peers) {
    if (peer.id.site == self_.site && !peer.hears) members_.at(peer.id.server) = {};
  }
}

// After an idle time, the peers may have looked at the newest decision before this server has. They
// also repeat their last finding while updates stand still.
bool VoteWatch::is_passed_over(const wire::StatusReply& status, Duration now) const {
  if (status.local_changing() || status.transfer().sequence() != 0) return false;
  const bool peers_may_report =
      status.local_committed() != committed_ || Duration(status.standstill_us()) >= kSlackOfLooks;
  return now < passed_over_until_ ||
         (members_[self_.server].missed_rounds >= kRoundsPassedOver && peers_may_report);
}

void VoteWatch::fill(wire::StatusReply& status, Duration now) const {
  status.set_is_passed_over(is_passed_over(status, now));
  const bool stands_still = Duration(status.standstill_us()) >= kSlackOfLooks;
  for (wire::PeerStatus& peer : *status.mutable_peers()) {
    if (peer.site() != self_.site) continue;
    const Member& member = members_.at(peer.server());
    const bool is_missing = member.missed_rounds >= kMissedRounds &&
                            member.last_missed - member.first_missed >= kMissingAfter;
    if (is_missing && (now - member.last_missed < kIdleAfter || stands_still)) {
      peer.set_votes_missing_us(static_cast<std::uint64_t>((now - member.first_missed).count()));
    }
  }
}

}  // namespace steward::runtime
