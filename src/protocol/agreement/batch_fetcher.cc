#include "protocol/agreement/batch_fetcher.h"

#include <cstddef>
#include <utility>

#include "protocol/agreement/counters.h"
#include "wire/limits.h"

namespace steward::agreement {
namespace {

// These bound the requests that one tick repeats, and the bytes that a peer gets between two ticks.
constexpr std::size_t kRequestsPerTick = 64;
constexpr std::uint64_t kBatchBytesPerTick = 2 * limits::kMaxBatchBytes;

wire::AgreementMessage fetch_batch_body(Sequence n, const crypto::Digest& digest) {
  wire::AgreementMessage body;
  body.mutable_fetch_batch()->set_sequence(n);
  body.mutable_fetch_batch()->set_digest(digest.str());
  return body;
}

}  // namespace

wire::BatchPtr BatchFetcher::find(Sequence n, const crypto::Digest& digest) const {
  wire::BatchPtr empty = null_batch();
  if (empty->digest == digest) return empty;
  const auto slot = log_.slots().find(n);
  if (slot != log_.slots().end()) {
    const auto& [proposal, accepts, prepared, commits, chosen] = slot->second;
    if (chosen && chosen->batch->digest == digest) return chosen->batch;
    if (proposal && proposal->batch->digest == digest) return proposal->batch;
    if (prepared && prepared->digest == digest) return prepared->batch;
  }
  const auto fetched = fetched_.find(digest);
  return fetched == fetched_.end() ? nullptr : fetched->second;
}

void BatchFetcher::request(Sequence n, const crypto::Digest& digest, std::optional<PeerId> from,
                           Actions& actions) {
  if (!wanted_.emplace(digest, n).second) return;
  actions.sends.push_back({from, fetch_batch_body(n, digest), nullptr, false});
}

bool BatchFetcher::request_missing(const HeldViewChange& held, Actions& actions) {
  bool has_all = true;
  for (const wire::Candidate& candidate : held.body.candidates()) {
    const Sequence n = candidate.sequence();
    const crypto::Digest digest = *crypto::Digest::from(candidate.digest());
    if (n <= log_.committed() || find(n, digest)) continue;
    request(n, digest, held.peer, actions);
    has_all = false;
  }
  return has_all;
}

void BatchFetcher::on_fetch_batch(const Message& message, Actions& actions) {
  if (message.from == options_.self) return;
  const Sequence n = message.body.fetch_batch().sequence();
  const auto digest = crypto::Digest::from(message.body.fetch_batch().digest());
  if (!digest) return rejections_.increment(counters::kMalformed);
  wire::BatchPtr batch = find(n, *digest);
  if (!batch) return rejections_.increment(counters::kMissingBatch);
  std::uint64_t& given = given_[message.from];
  if (given > kBatchBytesPerTick) return rejections_.increment(counters::kExcessBatchRequest);
  given += batch->encoded.size();
  wire::AgreementMessage body;
  body.mutable_batch_shown()->set_sequence(n);
  body.mutable_batch_shown()->set_digest(digest->str());
  actions.sends.push_back({message.from, std::move(body), std::move(batch), false});
}

void BatchFetcher::on_batch_shown(const Message& message) {
  const auto digest = crypto::Digest::from(message.body.batch_shown().digest());
  if (!digest || !message.batch || message.batch->digest != *digest) {
    return rejections_.increment(counters::kMalformed);
  }
  if (wanted_.erase(*digest) == 0) return rejections_.increment(counters::kStale);
  fetched_[*digest] = message.batch;
}

void BatchFetcher::on_view_left() {
  wanted_.clear();
  fetched_.clear();
}

void BatchFetcher::tick(Actions& actions) {
  given_.clear();
  std::size_t left = kRequestsPerTick;
  for (const auto& [digest, n] : wanted_) {
    if (left-- == 0) break;
    actions.sends.push_back({std::nullopt, fetch_batch_body(n, digest), nullptr, false});
  }
}

void BatchFetcher::encode_requests(Bytes& out) const {
  append_u32(out, static_cast<std::uint32_t>(wanted_.size()));
  for (const auto& [digest, n] : wanted_) {
    append_framed(out, digest.view());
    append_u64(out, n);
  }
  append_u32(out, static_cast<std::uint32_t>(fetched_.size()));
  for (const auto& [digest, batch] : fetched_) append_framed(out, batch->encoded);
}

bool BatchFetcher::decode_requests(Reader& in) {
  wanted_.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const crypto::Digest digest = in.digest();
    wanted_[digest] = in.u64();
  }
  fetched_.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    auto batch = wire::decode_batch(Bytes(in.framed()));
    if (!batch.ok()) return false;
    fetched_[(*batch)->digest] = *batch;
  }
  return true;
}

}  // namespace steward::agreement
