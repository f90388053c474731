// The last report of each executor, and what a trusted node may believe of them: whatever f+1
// executors say, because one of those is correct. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "steward/cluster_config.h"
#include "wire/trusted.pb.h"

namespace steward::trusted {

class ExecutorReports {
 public:
  // `site` outlives it.
  explicit ExecutorReports(const SiteConfig& site) : site_(site) {}

  void on_report(ServerIndex from, const wire::ExecutorReport& report);

  // The executors to which this trusted node delivers.
  std::vector<ServerIndex> fed_by(ServerIndex node) const;
  // What a correct executor has reached, or nullopt if too few have reported.
  std::optional<Sequence> executed() const;
  // The digests of the last few checkpoints that are certain.
  const std::map<Sequence, Bytes>& checkpoints() const { return agreed_; }
  // Whether they want a checkpoint after `last`, which is the last one that has been ordered.
  bool want_checkpoint(Sequence last) const;

  struct Sessions {
    wire::SessionsOffer offer;
    std::vector<ServerIndex> sources;
  };
  std::optional<Sessions> sessions_at(Sequence checkpoint) const;
  bool have_moved_on_from(Sequence checkpoint) const;

  // The executors that have reported a wrong digest.
  const std::set<ServerIndex>& dissenters() const { return dissenters_; }
  void check_invariants() const;

 private:
  static constexpr std::size_t kKeptCheckpoints = 4;

  template <class Predicate>
  std::vector<ServerIndex> executors_where(Predicate holds) const;
  bool are_enough(const std::vector<ServerIndex>& executors) const {
    return executors.size() >= site_.holders().one_correct();
  }
  void find_dissenters();

  const SiteConfig& site_;
  std::map<ServerIndex, wire::ExecutorReport> reports_;
  std::map<Sequence, Bytes> agreed_;
  std::set<ServerIndex> dissenters_;
};

}  // namespace steward::trusted
