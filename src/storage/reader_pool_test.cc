#include "storage/reader_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>

namespace steward::storage {
namespace {

TEST(ReaderPool, RunsJobsAtTheSameTimeAndDropsThoseBeyondItsQueue) {
  constexpr int kThreads = 4;
  constexpr int kWaiting = 10;
  std::latch begun(kThreads);
  std::latch may_end(1);
  std::latch ended(kWaiting);
  std::atomic<int> runs = 0;
  {
    ReaderPool pool(kThreads, kWaiting);
    for (int i = 0; i < kThreads; ++i) {
      pool.post([&] {
        begun.count_down();
        may_end.wait();
      });
    }
    begun.wait();
    for (int i = 0; i < 2 * kWaiting; ++i) {
      pool.post([&, i] {
        ++runs;
        if (i < kWaiting) ended.count_down();
      });
    }
    may_end.count_down();
    ended.wait();
  }
  EXPECT_EQ(runs, kWaiting);
}

}  // namespace
}  // namespace steward::storage
