#include "process/monitor/pages.h"

#include <gtest/gtest.h>

#include <ctime>

#include "common/time.h"
#include "process/monitor/counters.h"

namespace steward::monitor {
namespace {

class PagesTest : public testing::Test {
 protected:
  void publish(const std::string& why_not_ready = "") {
    const auto source = [this, why_not_ready] {
      ++reports_;
      Report report{{}, why_not_ready};
      report.samples.add(counters::kSequence, 5);
      return report;
    };
    pages_.publish(source, now_);
  }
  http::Response get(const std::string& path) { return pages_.answer(path, now_); }
  bool shows(const std::string& line) {
    return get("/metrics").body.find("\n" + line + "\n") != std::string::npos;
  }
  double processor_seconds() {
    const std::string text = get("/metrics").body;
    const std::string name = "\nsteward_cpu_seconds_total ";
    return std::stod(text.substr(text.find(name) + name.size()));
  }
  // By how much the exported time rises while the process computes for 20 ms.
  double rise_of_processor_seconds() {
    const double before = processor_seconds();
    const std::clock_t end = std::clock() + CLOCKS_PER_SEC / 50;
    while (std::clock() < end) {
    }
    return processor_seconds() - before;
  }

  Pages pages_{metrics::Labels{{"own_role", "server"}}};
  Pages::Clock::time_point now_;
  int reports_ = 0;
};

TEST_F(PagesTest, AStartingProcessIsHealthyAndNotReady) {
  for (int run = 0; run < 2; ++run) {
    now_ += 100 * Pages::kStaleAfter;
    EXPECT_EQ(get("/health").status, 200U);
    EXPECT_EQ(get("/ready").body, "not ready: it is starting\n");
    EXPECT_TRUE(shows("steward_info{own_role=\"server\"} 1"));
    publish();
    EXPECT_EQ(get("/ready").status, 200U);
    pages_.withdraw();
  }
}

TEST_F(PagesTest, TheIdentityChangesBetweenTwoRuns) {
  publish();
  EXPECT_TRUE(shows("steward_info{own_role=\"server\"} 1"));
  pages_.withdraw();
  pages_.set_identity({{"own_server", "0.1"}});
  EXPECT_TRUE(shows("steward_info{own_server=\"0.1\"} 1"));
  publish();
  EXPECT_TRUE(shows("steward_info{own_server=\"0.1\"} 1"));
  EXPECT_FALSE(shows("steward_info{own_role=\"server\"} 1"));
}

TEST_F(PagesTest, ReadySaysWhyNot) {
  publish("lags");
  EXPECT_EQ(get("/ready").status, 503U);
  EXPECT_EQ(get("/ready").body, "not ready: it lags\n");
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_TRUE(shows("steward_ready 0"));
}

TEST_F(PagesTest, HealthFailsWhileNothingIsPublished) {
  publish();
  now_ += Pages::kStaleAfter;
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_TRUE(shows("steward_sequence 5"));
  now_ += 1ms;
  EXPECT_EQ(get("/health").status, 503U);
  EXPECT_EQ(get("/ready").status, 503U);
  EXPECT_TRUE(shows("steward_healthy 0"));
  EXPECT_FALSE(shows("steward_sequence 5"));
  publish();
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_TRUE(shows("steward_ready 1"));
}

TEST_F(PagesTest, AStuckStepShowsDuringTheStartAndAfterIt) {
  pages_.report_stuck(60s);
  EXPECT_TRUE(shows("steward_stuck_seconds 60"));
  EXPECT_EQ(get("/health").status, 200U) << "a liveness probe must not end a long replay";
  publish();
  EXPECT_EQ(get("/ready").body, "not ready: it is stuck in one step\n");
  pages_.report_stuck(0s);
  EXPECT_TRUE(shows("steward_stuck_seconds 0"));
  EXPECT_EQ(get("/ready").status, 200U);
}

TEST_F(PagesTest, OtherStuckWorkFailsBothProbesAlthoughPublicationsGoOn) {
  pages_.report_stuck(5s, "a write");
  publish();
  EXPECT_EQ(get("/ready").body, "not ready: it is stuck in a write\n");
  EXPECT_EQ(get("/health").status, 200U);
  pages_.report_stuck(Pages::kStaleAfter, "a write");
  EXPECT_EQ(get("/health").body, "not healthy: it is stuck in a write\n");
  EXPECT_TRUE(shows("steward_stuck_seconds 10"));
  pages_.report_stuck(0s);
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_EQ(get("/ready").status, 200U);
}

TEST_F(PagesTest, ProcessorTimeRisesWhileStartingOrStuck) {
  EXPECT_GT(rise_of_processor_seconds(), 0.019);
  publish();
  now_ += 2 * Pages::kStaleAfter;
  EXPECT_GT(rise_of_processor_seconds(), 0.019);
}

TEST_F(PagesTest, AStoppingProcessIsNotReadyWhateverItStillPublishes) {
  publish();
  EXPECT_EQ(get("/ready").status, 200U);
  pages_.announce_stop(now_);
  publish();
  EXPECT_EQ(get("/ready").body, "not ready: it is stopping\n");
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_TRUE(shows("steward_ready 0"));
  pages_.withdraw();
  publish();
  EXPECT_EQ(get("/ready").status, 200U);
}

TEST_F(PagesTest, AReportIsMadeOnlyOnRequestAndOnlyOnce) {
  publish();
  publish();
  EXPECT_EQ(reports_, 0);
  for (int i = 0; i < 10; ++i) get("/metrics");
  EXPECT_EQ(reports_, 1);
}

TEST_F(PagesTest, OtherPathsAreNotFound) { EXPECT_EQ(get("/metrics/").status, 404U); }

}  // namespace
}  // namespace steward::monitor
