#include "process/monitor/status_counters.h"

#include <gtest/gtest.h>

#include <set>

#include "process/monitor/declarations.h"
#include "process/monitor/exposition.h"
#include "wire/status_counters.h"

namespace steward::monitor {
namespace {

std::string exported(const std::map<std::string, std::uint64_t>& counters) {
  wire::StatusReply status;
  for (const auto& [key, value] : counters) wire::add_counter(status, key, value);
  metrics::Samples samples;
  add_status_counters(status, samples);
  return exposition(samples);
}

TEST(StatusCounters, AreFoundUnderThePrefixOfTheirModule) {
  const std::string text = exported({{"local.stale", 1},
                                     {"wide.stale", 2},
                                     {"machine.update: executed before", 3},
                                     {"server.update: executed before", 4},
                                     {"hierarchy.propose: not now", 5},
                                     {"server.relay: not asked for", 6},
                                     {"bytes.records_written", 7},
                                     {"clients.unanswered_ms", 8000}});
  for (const char* line :
       {"agreement_stale_total{level=\"local\"} 1", "agreement_stale_total{level=\"wide\"} 2",
        "machine_update_executed_total 3", "ordering_update_executed_total 4",
        "hierarchy_cannot_propose_total 5", "trusted_answer_unasked_total 6",
        "state_records_written_bytes_total 7", "server_unanswered_seconds 8",
        "state_source_lies_total 0"}) {
    EXPECT_NE(text.find(std::string("\nsteward_") + line + "\n"), std::string::npos) << line;
  }
  EXPECT_EQ(text.find("steward_server_damaged_ranges"), std::string::npos);
}

TEST(StatusCounters, AreToldApartFromGaugesAndHistograms) {
  for (const char* key : {"wide.stale", "server.update: executed before", "scrub.passes",
                          "rejected.client frame: too long"}) {
    EXPECT_TRUE(is_status_counter(key)) << key;
  }
  for (const char* key : {"scrub.percent", "net.clients", "disk_write_count", "secret"}) {
    EXPECT_FALSE(is_status_counter(key)) << key;
  }
}

TEST(StatusCounters, FreeTextIsNeverExported) {
  const std::string text = exported({{"rejected.client frame: secret: one", 2},
                                     {"rejected.client frame: secret two", 3},
                                     {"secret", 4}});
  EXPECT_NE(text.find("\nsteward_runtime_rejected_client_frame_total 5\n"), std::string::npos);
  EXPECT_EQ(text.find("secret"), std::string::npos);
}

TEST(StatusCounters, NoTwoDeclarationsShareANameOrAKey) {
  std::set<std::string_view> names;
  std::set<std::pair<std::string_view, std::string_view>> keys;
  for (const auto& [module, declared] : declarations()) {
    const metrics::Metric& metric =
        *std::visit([](const metrics::Metric* one) { return one; }, declared);
    const bool has_own_prefix = module == "agreement" || module == "site" || module == "hierarchy";
    EXPECT_TRUE(names.insert(metric.name).second) << metric.name;
    EXPECT_TRUE(keys.emplace(has_own_prefix ? module : "", metric.status_key).second)
        << metric.name;
  }
}

}  // namespace
}  // namespace steward::monitor
