// Has a counter proved, and checks the claim and its signatures as a third party would
// (docs/protocols/proofs.md). One thread uses it, and it does not move.
#pragma once

#include <cstdint>

#include "sim/workloads/roving_operator.h"

namespace steward::sim {

class Prover {
 public:
  explicit Prover(World& world) : world_(world), operator_(world) {}  // `world` outlives it.

  void prove();  // It is idle.
  bool is_idle() const { return nonce_.empty(); }

 private:
  void check(const Bytes& payload, const client::Completion& completion);
  bool has_enough_signatures(BytesView claim, const client::Completion& completion);

  World& world_;
  RovingOperator operator_;
  std::uint64_t proofs_ = 0;
  Bytes nonce_;
};

}  // namespace steward::sim
