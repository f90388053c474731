#include "runtime/telemetry.h"

#include <gtest/gtest.h>

#include "runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

// Programs read these keys from `steward status --json`.
TEST(Telemetry, ReportsUnderTheReleasedKeys) {
  const ClusterConfig config;
  const Telemetry::Clock::time_point start;
  Telemetry telemetry(config, start);
  telemetry.reject(counters::kRejectedClientFrame, "too long");
  telemetry.reject(counters::kRejectedClientFrame, "too long");
  telemetry.on_disk_write(300us);
  telemetry.on_disk_write(200us);
  wire::StatusReply status;
  telemetry.add_status(status, {}, {.bytes_from_clients = 9}, start);
  std::map<std::string, std::uint64_t> values;
  for (const wire::Counter& counter : status.counters()) values[counter.name()] = counter.value();
  EXPECT_EQ(values.at("rejected.client frame: too long"), 2U);
  EXPECT_EQ(values.at("disk_write_count"), 2U);
  EXPECT_EQ(values.at("disk_write_us"), 500U);
  EXPECT_EQ(values.at("bytes.from_clients"), 9U);
  EXPECT_EQ(values.at("net.dropped_frames"), 0U);
}

}  // namespace
}  // namespace steward::runtime
