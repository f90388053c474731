// KeptBatches is the backlog of one server of the Steward protocol
// (docs/protocols/steward.md#catching-up). It stores Proposals with their batches and Accepts, and
// knows which sequence numbers they order. Its memory does not grow with their number.
//
// Only sites sign what it takes, and it holds one Proposal and one Accept of each site for a
// sequence number. Byzantine servers therefore cannot add to it. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <vector>

#include "common/ids.h"
#include "protocol/site/application.h"
#include "protocol/steward/core.h"

namespace steward::ordering {

class KeptBatches {
 public:
  // With more gaps than this, it forgets that some batches are ordered.
  static constexpr std::size_t kMaxRuns = 1024;

  // The store is empty, and outlives this object, which leaves it empty again.
  KeptBatches(site::BacklogStore& store, std::size_t sites) : store_(store), sites_(sites) {}
  KeptBatches(const KeptBatches&) = delete;
  KeptBatches& operator=(const KeptBatches&) = delete;
  ~KeptBatches() { store_.clear(); }

  // These take a Proposal or an Accept, and an `Ordered`. They return whether it was new.
  bool add_vote(Sequence n, const hierarchy::SiteWordPtr& vote);
  bool add_ordered(Sequence n, const hierarchy::Message& ordered);

  // Returns the end of the run of ordered batches that follows `n`, or `n` if there is none.
  Sequence followed_from(Sequence n) const;
  // The batch must be ordered here.
  hierarchy::Recalled read(Sequence n) const;
  // Frees the space of some of the batches up to `n`, which the caller adds and reads no more.
  void release_some(Sequence n);
  Sequence highest() const { return highest_; }  // for which it has taken anything
  std::uint64_t bytes() const { return store_.bytes(); }

 private:
  using Votes = std::vector<hierarchy::SiteWordPtr>;

  bool is_ordered(Sequence n) const { return followed_from(n - 1) >= n; }
  Votes read_votes(Sequence n) const;
  void write_votes(Sequence n, const Votes& votes);
  void write_batch(Sequence n, const wire::Batch& batch);
  void note_ordered(Sequence n);

  site::BacklogStore& store_;
  const std::size_t sites_;
  std::map<Sequence, Sequence> runs_;  // the first and last number of each run of ordered batches
  Sequence lowest_ = std::numeric_limits<Sequence>::max();  // that may not be released yet
  Sequence highest_ = 0;
};

}  // namespace steward::ordering
