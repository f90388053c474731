// An operator who restores a snapshot into the simulated cluster before its users begin. The
// snapshot is of a cluster with another hash key, and sets the counters that the users increment.
#pragma once

#include <deque>
#include <functional>

#include "sim/workloads/site_clients.h"
#include "wire/restore.pb.h"

namespace steward::sim {

class RestoredStart {
 public:
  // `may_be_ended`: other clients write meanwhile, or the operator's whole site lies.
  RestoredStart(const Environment& environment, SiteClients& clients, bool may_be_ended,
                std::function<void()> done);

  void start() { send_step(); }
  void expect_end() { may_be_ended_ = true; }

 private:
  void send_step();
  void on_result(const Result<Bytes>& result);

  const Environment& env_;
  SiteClients& clients_;
  bool may_be_ended_;
  const std::function<void()> done_;
  std::deque<wire::RestoreStep> steps_;
};

}  // namespace steward::sim
