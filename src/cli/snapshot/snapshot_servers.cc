#include "cli/snapshot/snapshot_servers.h"

#include <algorithm>
#include <chrono>

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithSource = 20s;
constexpr Duration kPatienceWithConnection = 3s;
constexpr std::uint32_t kMostSourceFailures = 3;
constexpr int kWeightOfFarTime = 16;

auto deadline_after(Duration timeout) { return connect::ServerPoll::Clock::now() + timeout; }

}  // namespace

Result<std::unique_ptr<SnapshotServers>> SnapshotServers::open(const process::OwnClient& own,
                                                               SiteId site, bool trusts_site) {
  std::unique_ptr<SnapshotServers> servers(new SnapshotServers(own, site, trusts_site));
  for (const epochs::Member& member : own.chain.current().members()) {
    if (member.id.site != site && (trusts_site || !needs_several_sites(own.config()))) continue;
    if (member.id.server < own.config().sites[member.id.site].first_holder()) continue;
    servers->members_.push_back(member);
    servers->sources_[member.id].member = member;
  }
  connect::ServerPoll& poll = servers->poll_;
  if (Status opened = poll.keep_connected(servers->members_); !opened) return opened.error();
  const auto is_settled = [&poll](const epochs::Member& member) {
    return poll.peer(member).is_connected || poll.peer(member).failure;
  };
  poll.wait(deadline_after(kPatienceWithConnection),
            [&] { return std::ranges::all_of(servers->members_, is_settled); });
  return servers;
}

// A request without a part asks the servers to hold the state and to sign it.
void SnapshotServers::send(const std::vector<epochs::Member>& members, Sequence sequence,
                           const wire::StateRequest* part) {
  wire::ClientMessage message;
  wire::SnapshotRequest& request = *message.mutable_snapshot_request();
  request.set_id(++request_);
  request.set_sequence(sequence);
  if (part != nullptr) *request.mutable_part() = *part;
  const bool is_hold = part == nullptr;
  poll_.send(members, message,
             [this, is_hold](const epochs::Member& from, const wire::ClientMessage& answer) {
               if (!answer.has_snapshot_reply() || answer.snapshot_reply().id() != request_)
                 return false;
               if (is_hold) take_signature(from.id, answer.snapshot_reply());
               return true;
             });
}

// --- certifying

std::uint32_t SnapshotServers::consents(const Bytes& taker) {
  wire::ClientMessage question;
  question.mutable_snapshot_request()->set_consents_to(taker);
  std::uint32_t most = 0;
  for (const auto& [key, answer] : poll_.ask(members_, question, kPatienceWithConnection)) {
    most = std::max(most, answer.snapshot_reply().consents());
  }
  return most;
}

void SnapshotServers::hold(Sequence sequence) {
  signed_.clear();
  send(members_, sequence, nullptr);
  poll_.wait(deadline_after(0s), [] { return true; });
}

std::optional<SnapshotCertificate> SnapshotServers::certificate(Duration patience) {
  poll_.wait(deadline_after(patience),
             [this] { return best_certificate() || poll_.has_heard_reachable(); });
  return best_certificate();
}

std::optional<SnapshotCertificate> SnapshotServers::newest_certificate(Duration patience) {
  poll_.wait(deadline_after(patience), [this] { return poll_.has_heard_reachable(); });
  return best_certificate();
}

// Each signature is checked once, when its reply arrives.
void SnapshotServers::take_signature(ServerId from, const wire::SnapshotReply& reply) {
  const auto digest = crypto::Digest::from(reply.digest());
  if (!digest || reply.signature().empty()) return;
  const SnapshotCertificate claim{reply.sequence(), *digest, {}};
  if (!is_signed_by(epoch_->config, *epoch_->keys, claim, from, reply.signature())) return;
  signed_.try_emplace({claim.sequence, claim.digest}, claim).first->second.signatures[from] =
      reply.signature();
}

std::optional<SnapshotCertificate> SnapshotServers::best_certificate() const {
  std::optional<SnapshotCertificate> newest;
  for (const auto& [state, certificate] : signed_) {
    const bool is_enough = trusts_site_ ? certificate.signatures.size() >=
                                              epoch_->config.sites[site_].holders().one_correct()
                                        : has_enough_signers(epoch_->config, certificate);
    if (is_enough) newest = certificate;
  }
  return newest;
}

// --- fetching

// The servers share the time, so that a slow one gets few requests and all keep holding the state.
// Those of other sites get a smaller share.
SnapshotServers::Source* SnapshotServers::next_source() {
  Source* best = nullptr;
  Duration best_rank{0};
  for (auto& [id, source] : sources_) {
    const Duration rank = source.spent * (id.site == site_ ? 1 : kWeightOfFarTime);
    if (source.failures >= kMostSourceFailures || (best != nullptr && best_rank <= rank)) continue;
    best = &source;
    best_rank = rank;
  }
  return best;
}

Status SnapshotServers::advance(Sequence sequence, state::SnapshotWalk& walk) {
  const wire::StateRequest part = walk.request();
  while (Source* source = next_source()) {
    const auto begun = std::chrono::steady_clock::now();
    const connect::ServerPoll::Peer& peer = poll_.peer(source->member);
    poll_.close_question();
    poll_.wait(deadline_after(kPatienceWithConnection), [&peer] { return peer.is_connected; });
    send({source->member}, sequence, &part);
    if (peer.is_connected) {
      poll_.wait(deadline_after(kPatienceWithSource),
                 [this] { return poll_.has_heard_reachable(); });
    }
    const auto took =
        std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - begun);
    const bool has_given = peer.answer && walk.take(peer.answer->snapshot_reply().part());
    source->spent += has_given ? took : std::max<Duration>(took, 1s);
    source->failures = has_given ? 0 : source->failures + 1;
    if (has_given) return {};
  }
  return Error{ErrorCode::kUnavailable,
               "no server supplies the snapshot any more: see `steward status`, and try again or "
               "with another --site"};
}

}  // namespace steward::cli
