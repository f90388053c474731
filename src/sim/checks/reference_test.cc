#include "sim/checks/reference.h"

#include <gtest/gtest.h>

#include "service/kv/kv_store.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

class TimeRecorder final : public kv::KvStore {
 public:
  explicit TimeRecorder(std::vector<UnixMs>& times) : KvStore(kv::HashKey{}), times_(times) {}
  void advance_time(UnixMs now) override { times_.push_back(now); }

 private:
  std::vector<UnixMs>& times_;
};

TEST(Reference, AdvancesTimeInOneStepForEachReport) {
  const auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->sites.emplace_back().servers = {"a", "b", "c", "d"};
  keys->sites.emplace_back().servers = {"e", "f", "g", "h"};
  keys->sites.emplace_back().servers = {"i", "j", "k", "l"};
  std::vector<UnixMs> times;
  Reference reference(keys, std::make_unique<TimeRecorder>(times), 1);
  const std::map<Bytes, UnixMs> clocks = {{"a", 100}, {"b", 150}, {"e", 300}, {"f", 400}};
  for (const auto& [server, clock] : clocks) {
    wire::Update report;
    report.set_client(server);
    report.set_session(1);
    report.set_timestamp(1);
    report.set_clock_ms(clock);
    reference.report_clock(1, report, test_cluster(3, 4), *keys);
  }
  EXPECT_EQ(times, (std::vector<UnixMs>{0, 100, 100, 300}));
}

}  // namespace
}  // namespace steward::sim
