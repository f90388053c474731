// For tests: an ordering that gives the answers that a test sets, and does nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "server/ordering/ordering.h"

namespace steward::ordering {

class StandingOrdering final : public Ordering {
 public:
  Memory memory() const override { return known_loss; }

  void declare_gone(const wire::GoneRequest& /*statement*/) override {}
  bool load(const step::OrderingPages& /*pages*/) override { return true; }
  void replay() override {}
  void start(const std::optional<wire::StableCheckpoint>& /*installed*/) override {}
  void ask_for_certificate() override {}
  std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& /*message*/) const override {
    return std::nullopt;
  }
  bool submit(const verify::CheckedUpdate& /*update*/) override { return false; }
  void receive(ServerId /*from*/, const verify::Inbound& /*message*/) override {}
  void on_timer(step::TimerName /*timer*/) override {}
  void on_signing_result(const site::SigningResult& /*result*/) override {}
  void on_fetched(const step::Fetched& /*fetched*/) override {}
  std::uint64_t renew_keys(const Bytes& /*command*/) override { return 0; }
  void throttle(std::set<Bytes> /*clients*/, std::set<Bytes> /*liable*/) override {}
  void finish_step() override {}
  void seal_output() override {}
  bool voting() const override { return votes; }
  bool may_read() const override { return true; }
  Stable stable() const override { return {}; }
  bool is_spare(const wire::AgreementMessage& /*vote*/) const override { return false; }
  void add_status(wire::StatusReply& /*reply*/) const override {}
  void add_core_counters(wire::StatusReply& /*reply*/) const override {}
  void check_invariants() const override {}

  Memory known_loss = Memory::kConfirmed;
  bool votes = true;
};

}  // namespace steward::ordering
