#include "server/runtime/telemetry.h"

#include <gtest/gtest.h>

#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

std::map<std::string, std::uint64_t> counters_of(Telemetry& telemetry,
                                                 const net::LinksStats& links) {
  wire::StatusReply status;
  telemetry.add_status(status, links, {}, {});
  std::map<std::string, std::uint64_t> values;
  for (const wire::Counter& counter : status.counters()) values[counter.name()] = counter.value();
  return values;
}

TEST(Telemetry, TimesAnUpdateOnceAndOnlyIfItsClientSentItHere) {
  const ClusterConfig config;
  const crypto::KeyDirectory keys;
  Telemetry telemetry(config, keys, {});
  telemetry.on_update({"client", 1, 1});
  telemetry.on_answer({"client", 1, 1}, true);
  telemetry.on_update({"client", 1, 1});
  telemetry.on_answer({"client", 1, 1}, false);
  telemetry.on_answer({"client", 2, 1}, true);
  EXPECT_EQ(counters_of(telemetry, {}).at("client_update_count"), 1U);
}

TEST(Telemetry, TheRoundTripToASiteIsTheMedianOfTheServersThatAreHeard) {
  const ClusterConfig config;
  const crypto::KeyDirectory keys;
  Telemetry telemetry(config, keys, {});
  net::LinksStats links;
  const auto add = [&links](ServerId id, bool hears, Duration round_trip) {
    net::PeerStats& peer = links.peers.emplace_back();
    peer.id = id;
    peer.hears = hears;
    peer.round_trip = round_trip;
  };
  add({1, 0}, true, 9s);
  add({1, 1}, true, 70us);
  add({1, 2}, true, 80us);
  add({1, 3}, false, 5s);
  add({2, 0}, false, 60us);
  const auto values = counters_of(telemetry, links);
  EXPECT_EQ(values.at("net.round_trip_us.1"), 80U);
  EXPECT_FALSE(values.contains("net.round_trip_us.2"));
}

TEST(Telemetry, CountersAndTheAgeOfTheScrubOutliveAnEpoch) {
  const ClusterConfig config;
  const crypto::KeyDirectory keys;
  const Telemetry::Clock::time_point start;
  const auto lasting = std::make_shared<Telemetry::Lasting>(
      [](std::string_view key) { return key == "scrub.passes" || key.starts_with("rejected."); });
  wire::StatusReply status;
  for (std::uint64_t epoch = 0; epoch < 3; ++epoch) {
    Telemetry telemetry(config, keys, start, lasting);
    if (epoch < 2) telemetry.reject(counters::kRejectedClientFrame, "too long");
    telemetry.on_disk_write(100us);
    status.Clear();
    status.mutable_transfer()->set_fetched_bytes(10);
    wire::RecordHealth{.scrubs = epoch == 0 ? 1U : 0U, .scrub_percent = 100}.put_into(status);
    telemetry.add_status(status, {}, {}, start + std::chrono::minutes(epoch));
  }
  std::map<std::string, std::uint64_t> values;
  for (const wire::Counter& counter : status.counters()) values[counter.name()] = counter.value();
  EXPECT_EQ(values.at("rejected.client frame: too long"), 2U);
  EXPECT_EQ(values.at("disk_write_count"), 3U);
  EXPECT_EQ(status.transfer().fetched_bytes(), 30U);
  EXPECT_EQ(values.at("scrub.passes"), 1U);
  EXPECT_EQ(values.at("scrub.age_s"), 120U);
  EXPECT_EQ(values.at("scrub.percent"), 100U);
}

// Programs read these keys from `steward status --json`.
TEST(Telemetry, ReportsUnderTheReleasedKeys) {
  const ClusterConfig config;
  const crypto::KeyDirectory keys;
  const Telemetry::Clock::time_point start;
  Telemetry telemetry(config, keys, start);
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
