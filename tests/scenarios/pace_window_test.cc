// A correct leader keeps its role when the settings, and not its speed, limit the throughput
// (docs/protocols/pace.md#the-leader-site).
#include <gtest/gtest.h>

#include <cstdint>
#include <ostream>
#include <string>

#include "pace_case.h"

namespace steward::sim {
namespace {

struct WindowCase {
  std::string name;
  std::uint32_t users = 0;
  Duration latency{0};
  void (*narrow)(OrderingConfig&) = nullptr;
};

std::ostream& operator<<(std::ostream& out, const WindowCase& one) { return out << one.name; }

class PaceOfFullWindow : public PaceCase, public testing::WithParamInterface<WindowCase> {};

TEST_P(PaceOfFullWindow, DoesNotBlameTheLeaderSite) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.topology.wide.latency = GetParam().latency;
  GetParam().narrow(config.ordering);
  begin(config, with_users(GetParam().users));
  run(8s);
  expect_calm();
}

INSTANTIATE_TEST_SUITE_P(
    Settings, PaceOfFullWindow,
    testing::Values(
        WindowCase{"Defaults", 100, 150ms, [](OrderingConfig& /*unused*/) {}},
        WindowCase{"OneBatch", 24, 150ms, [](OrderingConfig& it) { it.wide_window = 1; }},
        WindowCase{"FourBatches", 40, 150ms, [](OrderingConfig& it) { it.wide_window = 4; }},
        WindowCase{"ShortLog", 24, 150ms,
                   [](OrderingConfig& it) { it.wide_checkpoint_interval = 1; }},
        WindowCase{"Unoptimised", 60, 50ms, [](OrderingConfig& it) { it.optimised = false; }},
        WindowCase{"SingleUpdatesInAShortLog", 12, 50ms,
                   [](OrderingConfig& it) {
                     it.max_proposal_items = 1;
                     it.wide_checkpoint_interval = 1;
                   }},
        WindowCase{"SmallBatches", 40, 50ms,
                   [](OrderingConfig& it) {
                     it.max_batch_bytes = 512;
                     it.wide_window = 2;
                   }}),
    testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
