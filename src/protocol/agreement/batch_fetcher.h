// A view change names batches only by their digests. BatchFetcher gets a new leader the batches
// that it lacks, and answers the same requests of other peers. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/agreement/core.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_codec.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {

class BatchFetcher {
 public:
  // All references outlive this object.
  BatchFetcher(const Options& options, const OrderedLog& log, metrics::Counters& rejections)
      : options_(options), log_(log), rejections_(rejections) {}

  // This returns the batch from the log or from those that were fetched, or null.
  wire::BatchPtr find(Sequence n, const crypto::Digest& digest) const;
  // This asks one peer or all for a batch, unless it has been asked for already.
  void request(Sequence n, const crypto::Digest& digest, std::optional<PeerId> from,
               Actions& actions);
  // This asks the sender of a view change for its batches that are missing here. It returns true if
  // none is.
  bool request_missing(const HeldViewChange& held, Actions& actions);

  void on_fetch_batch(const Message& message, Actions& actions);
  void on_batch_shown(const Message& message);
  void on_view_left();
  void on_view_installed() { wanted_.clear(); }

  bool needs_tick() const { return !given_.empty() || !wanted_.empty(); }
  // This repeats the open requests, and renews each peer's allowance of bytes.
  void tick(Actions& actions);
  void renew_allowance(PeerId peer) { given_.erase(peer); }

  // A saved core holds the requests and the allowances in separate places.
  void encode_requests(Bytes& out) const;
  bool decode_requests(Reader& in);
  void encode_given(Bytes& out) const { encode_by_peer(given_, out); }
  void decode_given(Reader& in) { decode_by_peer(in, given_); }

 private:
  const Options& options_;
  const OrderedLog& log_;
  metrics::Counters& rejections_;
  std::map<crypto::Digest, Sequence> wanted_;
  std::map<crypto::Digest, wire::BatchPtr> fetched_;
  std::map<PeerId, std::uint64_t> given_;  // Each peer has had so many bytes since the last tick.
};

}  // namespace steward::agreement
