#include "steward/simulation.h"

#include <gtest/gtest.h>

#include "sim/testing/violations.h"

namespace steward {
namespace {

// Counts its updates in a record; or, by mistake, in the process.
class Tally final : public StateMachine {
 public:
  explicit Tally(std::uint64_t* outside) : outside_(outside) {}

  Bytes apply(BytesView payload) override {
    records_->append(RecordKey::of("all"), payload);
    return std::to_string(outside_ == nullptr ? records_->bytes() : ++*outside_);
  }
  Bytes query(BytesView) const override { return {}; }
  PageChanges collect() override { return {}; }
  bool load(const std::map<PageKey, Bytes>&) override { return true; }
  std::uint64_t size() const override { return 1; }
  void use_records(const Records& empty) override { records_ = empty; }
  std::vector<Records*> records_of_state() override { return {&*records_}; }

 private:
  std::uint64_t* outside_;
  std::optional<Records> records_;
};

Simulation tally(std::uint64_t* outside = nullptr) {
  const auto cluster = parse_cluster_config(R"(
    name = "tally"
    wide = "paxos"
    site_faults = 0
    site = [{name = "a", protocol = "pbft", servers = 4, base_port = 7000}])",
                                            "test");
  return {*cluster, [outside] { return std::make_unique<Tally>(outside); },
          [](std::uint64_t) { return "x"; }};
}

TEST(Simulate, AServiceWithRecordsAndEqualUpdatesPasses) {
  const auto updates = simulate(tally());
  ASSERT_TRUE(updates) << updates.error().message;
  EXPECT_GT(*updates, 10U);
}

TEST(Simulate, OneThatIsNoFunctionOfItsCallsIsFound) {
  sim::expect_violation("");  // Servers that differ break many promises.
  std::uint64_t outside = 0;
  const Error error = simulate(tally(&outside)).error();
  EXPECT_EQ(error.code, ErrorCode::kUnhealthy);
  EXPECT_NE(error.message.find("VIOLATION"), std::string::npos);
}

TEST(Simulate, AccountabilityIsRefusedAndNotLeftOut) {
  Simulation simulation = tally();
  simulation.cluster.accountability.enabled = true;
  EXPECT_EQ(simulate(simulation).error().code, ErrorCode::kBadInput);
}

}  // namespace
}  // namespace steward
