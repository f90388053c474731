#include "protocol/agreement/checkpointing.h"

#include <cstdint>
#include <utility>

#include "common/check.h"
#include "protocol/agreement/ballot.h"
#include "protocol/agreement/counters.h"

namespace steward::agreement {
namespace {

wire::AgreementMessage checkpoint_body(Sequence n, const crypto::Digest& digest) {
  wire::AgreementMessage body;
  body.mutable_checkpoint()->set_sequence(n);
  body.mutable_checkpoint()->set_digest(digest.str());
  return body;
}

wire::StableCheckpoint without_proofs(Sequence n, const crypto::Digest& digest) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(n);
  certificate.set_digest(digest.str());
  return certificate;
}

}  // namespace

void Checkpointing::on_taken(const CheckpointTaken& taken, Actions& actions) {
  const Sequence n = taken.sequence;
  if (n <= log_.stable()) return;
  if (n > log_.high()) return rejections_.increment(counters::kEarlyCheckpoint);
  log_.take_checkpoint(n, taken.digest, actions);
  if (!options_.quorums.byzantine) return make_stable(without_proofs(n, taken.digest), actions);
  if (incarnations_.voting()) send_all(checkpoint_body(n, taken.digest), actions);
  try_stable(n, actions);
  if (!ahead_ || ahead_->certificate.sequence() != n || log_.stable() >= n) return;
  if (ahead_->certificate.digest() != taken.digest.view())
    return rejections_.increment(counters::kStateDiffers);
  make_stable(wire::StableCheckpoint(ahead_->certificate), actions);
}

void Checkpointing::on_vote(const Message& message, Actions& actions) {
  const Sequence n = message.body.checkpoint().sequence();
  const auto digest = crypto::Digest::from(message.body.checkpoint().digest());
  if (!digest || !log_.is_checkpoint(n)) return rejections_.increment(counters::kMalformed);
  if (!status_.admit_to_window(n, message.from)) return;
  if (add_vote(votes_[n], Ballot{0, n, *digest}, message, rejections_)) try_stable(n, actions);
}

void Checkpointing::try_stable(Sequence n, Actions& actions) {
  const auto own = log_.taken().find(n);
  const auto votes = votes_.find(n);
  if (own == log_.taken().end() || votes == votes_.end()) return;
  const std::uint32_t quorum = options_.quorums.quorum();
  if (count_votes(votes->second, 0, own->second) < quorum) return;
  wire::StableCheckpoint certificate = without_proofs(n, own->second);
  for (Bytes& header : vote_headers(votes->second, 0, own->second, quorum)) {
    certificate.add_proofs(std::move(header));
  }
  make_stable(certificate, actions);
}

void Checkpointing::make_stable(const wire::StableCheckpoint& certificate, Actions& actions) {
  log_.make_stable(certificate, actions);
  votes_.erase(votes_.begin(), votes_.upper_bound(log_.stable()));
  if (ahead_ && ahead_->certificate.sequence() <= log_.stable()) ahead_.reset();
  status_.on_window_moved(actions);
}

void Checkpointing::on_stable_checkpoint(const Message& message, Actions& actions) {
  const wire::StableCheckpoint& certificate = message.body.stable_checkpoint();
  const Sequence n = certificate.sequence();
  if (!crypto::Digest::from(certificate.digest()) || !log_.is_checkpoint(n)) {
    return rejections_.increment(counters::kMalformed);
  }
  if (n <= log_.stable()) return rejections_.increment(counters::kStale);
  learn(certificate, message.from, actions);
}

void Checkpointing::learn(const wire::StableCheckpoint& certificate, PeerId from,
                          Actions& actions) {
  const Sequence n = certificate.sequence();
  const auto own = log_.taken().find(n);
  if (own != log_.taken().end()) {
    if (own->second.view() == certificate.digest()) return make_stable(certificate, actions);
    return rejections_.increment(counters::kStateDiffers);
  }
  if (ahead_ && ahead_->certificate.sequence() > n) return;
  ahead_ = Ahead{certificate, from, false};
  // Batches cannot lead to a checkpoint that lies beyond this peer's window.
  const bool too_far = n > log_.committed() + 2 * Sequence{options_.checkpoint_interval};
  if (too_far || !exchange_.has_timer()) request_snapshot(actions);
}

void Checkpointing::resend_votes(Sequence above, std::optional<PeerId> to, Actions& actions) const {
  if (!options_.quorums.byzantine) return;
  for (auto own = log_.taken().upper_bound(above); own != log_.taken().end(); ++own) {
    actions.sends.push_back({to, checkpoint_body(own->first, own->second), nullptr, true});
  }
}

// The checkpoint may lie below what is committed here. In that case it is the host that is stuck.
void Checkpointing::request_snapshot(Actions& actions) {
  if (!has_snapshot_to_request()) return;
  ahead_->requested = true;
  actions.fetch = FetchSnapshot{ahead_->from, ahead_->certificate};
}

void Checkpointing::on_snapshot_installed(const wire::StableCheckpoint& certificate,
                                          Actions& actions) {
  const Sequence n = certificate.sequence();
  if (n <= log_.stable()) return;
  // The snapshot may hold other batches in the place of these proposals.
  const auto& slots = log_.slots();
  for (auto slot = slots.upper_bound(log_.committed()); slot != slots.end(); ++slot) {
    if (slot->first > n) break;
    if (slot->second.proposal) actions.released.push_back(slot->second.proposal->batch);
  }
  make_stable(certificate, actions);
  // The host may have ignored the request for a newer snapshot.
  if (ahead_) ahead_->requested = false;
  // The leader has what follows the snapshot. The others are asked only if nothing comes.
  if (options_.reliable && !view_.is_leader()) status_.send(view_.leader(), actions);
}

void Checkpointing::on_snapshot_gone(Sequence n, Actions& actions) {
  if (ahead_ && ahead_->certificate.sequence() <= n) ahead_.reset();
  if (ahead_) ahead_->requested = false;
  // Sites show a newer checkpoint only when asked, and one that is shown late is gone again.
  if (options_.reliable) status_.broadcast(actions);
}

void Checkpointing::check_invariants() const {
  STEWARD_CHECK(!ahead_ || ahead_->certificate.sequence() > log_.stable());
  for (const auto& [n, votes] : votes_) {
    STEWARD_CHECK(log_.in_window(n) && log_.is_checkpoint(n));
    STEWARD_CHECK(votes.size() <= options_.quorums.peers);
  }
}

void Checkpointing::encode_ahead(Bytes& out) const {
  append_u8(out, ahead_ ? 1 : 0);
  if (!ahead_) return;
  append_framed(out, ahead_->certificate.SerializeAsString());
  append_u32(out, ahead_->from);
  append_u8(out, ahead_->requested ? 1 : 0);
}

bool Checkpointing::decode_ahead(Reader& in) {
  ahead_.reset();
  if (in.u8() != 1) return true;
  ahead_.emplace(Ahead{});
  if (!ahead_->certificate.ParseFromString(Bytes(in.framed()))) return false;
  ahead_->from = in.u32();
  ahead_->requested = in.u8() == 1;
  return true;
}

void Checkpointing::encode_votes(Bytes& out) const {
  if (!options_.quorums.byzantine) return;
  append_u32(out, static_cast<std::uint32_t>(votes_.size()));
  for (const auto& [n, votes] : votes_) {
    append_u64(out, n);
    agreement::encode_votes(votes, out);
  }
}

bool Checkpointing::decode_votes(Reader& in) {
  if (!options_.quorums.byzantine) return in.ok();
  votes_.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const Sequence n = in.u64();
    if (!agreement::decode_votes(in, votes_[n])) return false;
  }
  return in.ok();
}

}  // namespace steward::agreement
