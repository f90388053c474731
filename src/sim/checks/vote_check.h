// VoteCheck follows one correct voter, and demands the rule of docs/protocols/state-loss.md: it
// votes only if its store is admitted and its run is confirmed in this epoch. A breach of that rule
// loses a write only in rare schedules, so the check counts the answers that the server has had.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "server/replica/process_memory.h"
#include "server/replica/server.h"
#include "sim/checks/checker.h"
#include "sim/cluster/disk.h"

namespace steward::sim {

class VoteCheck {
 public:
  // A founding that the simulator has skipped lists this run.
  void note_founded(const replica::Run& run) { confirmed_ = {run.nonce, 0}; }
  // The server opens this store, which its host has prepared. `checker` outlives this object.
  void open(const replica::Server::Options& options, const Disk::Image& store, Checker& checker);

  void before_step(const replica::Input& input);
  void after_step(const step::Output& output, const replica::Server& server);

 private:
  struct RunInEpoch {
    std::uint64_t run = 0;
    std::uint32_t epoch = 0;
    bool operator==(const RunInEpoch&) const = default;
  };
  // It lasts from the opening of the store until the first vote.
  struct Wait {
    ServerId self;
    Quorums site;
    Checker* checker = nullptr;
    RunInEpoch run;
    std::uint64_t nonce = 0;
    bool is_admitted = false;
    bool is_confirmed = false;
    bool has_bounds = false;  // from an earlier run that was recovering
    std::uint32_t operators_needed = 1;
    std::map<ServerIndex, std::set<Bytes>> said_gone_by = {};
    std::set<ServerIndex> confirmers = {};
    std::set<ServerIndex> witnesses = {};
    std::set<ServerIndex> confirmers_or_gone = {};

    bool has_witnesses() const { return witnesses.size() >= site.quorum(); }
    bool allows_vote() const;
    void violation(const std::string& what) const;
  };

  std::optional<RunInEpoch> confirmed_;
  std::optional<Wait> wait_;
};

}  // namespace steward::sim
