#include "server/ordering/steward/kept_batches.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "common/bytes.h"
#include "common/check.h"

namespace steward::ordering {
namespace {

constexpr std::size_t kKeptPieceBytes = site::BacklogStore::kMaxValueBytes;
constexpr int kReleasedAtOnce = 64;

// Record 0 of a sequence number holds its votes, and the later ones hold the pieces of its batch.
Bytes kept_name(Sequence n, std::uint8_t record) {
  Bytes name;
  append_u64(name, n);
  append_u8(name, record);
  return name;
}

View view_of_vote(const hierarchy::SiteWord& vote) {
  return vote.body.has_proposal() ? vote.body.proposal().global_view()
                                  : vote.body.accept().global_view();
}

// Returns the Proposal and then the Accepts that agree with it, or nothing if there is no Proposal.
std::vector<hierarchy::SiteWordPtr> agreeing_votes(
    const std::vector<hierarchy::SiteWordPtr>& votes) {
  const auto proposal =
      std::ranges::find_if(votes, [](const auto& vote) { return vote->body.has_proposal(); });
  if (proposal == votes.end()) return {};
  const wire::hierarchy::Proposal& proposed = (*proposal)->body.proposal();
  std::vector<hierarchy::SiteWordPtr> agreeing{*proposal};
  std::ranges::copy_if(votes, std::back_inserter(agreeing), [&proposed](const auto& vote) {
    return vote->body.has_accept() && view_of_vote(*vote) == proposed.global_view() &&
           vote->body.accept().digest() == proposed.digest();
  });
  return agreeing;
}

}  // namespace

bool KeptBatches::add_vote(Sequence n, const hierarchy::SiteWordPtr& vote) {
  const bool is_proposal = vote->body.has_proposal();
  const bool is_of_leader = vote->site == view_of_vote(*vote) % sites_;
  if (is_ordered(n) || is_proposal != is_of_leader || (is_proposal && !vote->batch)) return false;
  Votes votes = read_votes(n);
  const auto rival = std::ranges::find_if(votes, [&](const auto& other) {
    return other->body.has_proposal() == is_proposal && (is_proposal || other->site == vote->site);
  });
  if (rival != votes.end()) {
    if (view_of_vote(**rival) >= view_of_vote(*vote)) return false;
    votes.erase(rival);
  }
  votes.push_back(vote);
  if (is_proposal) write_batch(n, *vote->batch);
  Votes agreeing = agreeing_votes(votes);
  const std::size_t majority = sites_ / 2 + 1;
  if (agreeing.size() >= majority) {
    agreeing.resize(majority);
    votes = std::move(agreeing);
    note_ordered(n);
  }
  write_votes(n, votes);
  return true;
}

bool KeptBatches::add_ordered(Sequence n, const hierarchy::Message& ordered) {
  if (is_ordered(n)) return false;
  write_batch(n, *ordered.batch);
  write_votes(n, ordered.sites);
  note_ordered(n);
  return true;
}

Sequence KeptBatches::followed_from(Sequence n) const {
  const auto later = runs_.upper_bound(n + 1);
  return later == runs_.begin() ? n : std::max(n, std::prev(later)->second);
}

void KeptBatches::note_ordered(Sequence n) {
  const Sequence last = followed_from(n);
  runs_.erase(n + 1);
  const auto later = runs_.upper_bound(n);
  if (later != runs_.begin() && std::prev(later)->second + 1 == n) {
    std::prev(later)->second = last;
  } else {
    runs_.emplace(n, last);
  }
  // The first run is the next to be executed, and the last ones serve a later checkpoint.
  if (runs_.size() > kMaxRuns) runs_.erase(std::next(runs_.begin()));
}

// --- records. The store checks what it reads, so they are as they were written.

KeptBatches::Votes KeptBatches::read_votes(Sequence n) const {
  wire::hierarchy::ProofRecord record;
  const bool is_parsed = record.ParseFromString(store_.get(kept_name(n, 0)).value_or(Bytes()));
  STEWARD_CHECK(is_parsed);
  Votes votes;
  for (const Bytes& certificate : record.proofs()) {
    votes.push_back(hierarchy::read_certificate(certificate, nullptr));
    STEWARD_CHECK(votes.back() != nullptr);
  }
  return votes;
}

void KeptBatches::write_votes(Sequence n, const Votes& votes) {
  wire::hierarchy::ProofRecord record;
  for (const hierarchy::SiteWordPtr& vote : votes) record.add_proofs(vote->certificate);
  store_.put(kept_name(n, 0), record.SerializeAsString());
  lowest_ = std::min(lowest_, n);
  highest_ = std::max(highest_, n);
}

// Only the last piece is short, and it may be empty.
void KeptBatches::write_batch(Sequence n, const wire::Batch& batch) {
  const BytesView encoded = batch.encoded;
  std::uint8_t record = 0;
  for (std::size_t at = 0; at <= encoded.size(); at += kKeptPieceBytes) {
    store_.put(kept_name(n, ++record), encoded.substr(at, kKeptPieceBytes));
  }
}

// The store cannot erase a single record, so an empty one stays.
void KeptBatches::release_some(Sequence n) {
  while (!runs_.empty() && runs_.begin()->second <= n) runs_.erase(runs_.begin());
  for (int left = kReleasedAtOnce; left > 0 && lowest_ <= n; --left, ++lowest_) {
    if (!store_.get(kept_name(lowest_, 0))) continue;
    for (std::uint8_t record = 0; record < 2 || store_.get(kept_name(lowest_, record)); ++record) {
      store_.put(kept_name(lowest_, record), {});
    }
  }
}

hierarchy::Recalled KeptBatches::read(Sequence n) const {
  STEWARD_CHECK(is_ordered(n));
  Bytes encoded;
  for (std::uint8_t record = 0; encoded.size() == record * kKeptPieceBytes;) {
    encoded += store_.get(kept_name(n, ++record)).value_or(Bytes());
  }
  auto batch = wire::decode_batch(encoded);
  Votes votes = read_votes(n);
  STEWARD_CHECK(batch.ok() && (*batch)->digest.view() == votes.at(0)->body.proposal().digest());
  return {std::move(votes), std::move(*batch)};
}

}  // namespace steward::ordering
