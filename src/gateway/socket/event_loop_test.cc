#include "gateway/socket/event_loop.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "gateway/socket/asio_host.h"

namespace steward::gateway {
namespace {

TEST(BusyPolling, PollsOnlyWhileEventsFollowEachOtherClosely) {
  BusyPolling polling;
  for (int wait = 0; wait < BusyPolling::kShortWaits; ++wait) {
    EXPECT_EQ(polling.poll_until(1s), 1s);
    polling.waited(100us);
  }
  EXPECT_EQ(polling.poll_until(1s), 1s + BusyPolling::kLongest);
  polling.waited(1ms);
  EXPECT_EQ(polling.poll_until(1s), 1s);
}

TEST(BusyPolling, PausesWhenAnotherThreadKeepsTheProcessor) {
  BusyPolling polling;
  for (int wait = 0; wait < BusyPolling::kShortWaits; ++wait) polling.waited(100us);
  polling.yielded(1s - 50us, 1s);
  EXPECT_GT(polling.poll_until(1s), 1s);
  polling.yielded(1s - 3ms, 1s);
  EXPECT_EQ(polling.poll_until(1100ms), 1100ms);
  EXPECT_GT(polling.poll_until(1200ms), 1200ms);
}

TEST(EventLoop, RunsUntilItHasNoWorkOrIsStopped) {
  boost::asio::io_context context;
  boost::asio::steady_timer timer(context, 1ms);
  bool has_fired = false;
  timer.async_wait([&](const boost::system::error_code&) { has_fired = true; });
  run_event_loop(context);
  EXPECT_TRUE(has_fired);

  context.restart();
  has_fired = false;
  timer.expires_after(3600s);
  timer.async_wait([&](const boost::system::error_code&) { has_fired = true; });
  boost::asio::post(context, [&context] { context.stop(); });
  run_event_loop(context);
  EXPECT_FALSE(has_fired);
}

TEST(AsioHost, AReleasedTimerIsCancelledEvenIfItWasDue) {
  boost::asio::io_context context;
  AsioHost host(context);
  Host::Timer second;
  const Host::Timer first = host.after(-1s, [&second] { second.reset(); });
  second = host.after(-1ms, [] { ADD_FAILURE(); });
  context.run();
  EXPECT_EQ(second, nullptr);
}

}  // namespace
}  // namespace steward::gateway
