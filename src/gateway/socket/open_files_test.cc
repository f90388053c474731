#include "gateway/socket/open_files.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace steward::gateway {
namespace {

// What make_room_for gives in a process of its own with these limits, and the soft limit after it.
struct Outcome {
  std::uint32_t clients;  // 0: refused
  rlim_t limit;
};
Outcome with_limits(rlim_t soft, rlim_t hard, std::uint32_t clients) {
  int ends[2];
  EXPECT_EQ(::pipe(ends), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit before{soft, hard};
    ::setrlimit(RLIMIT_NOFILE, &before);
    const auto room = make_room_for(clients);
    rlimit after{};
    ::getrlimit(RLIMIT_NOFILE, &after);
    const Outcome outcome{room.ok() ? *room : 0, after.rlim_cur};
    ::_exit(::write(ends[1], &outcome, sizeof outcome) == sizeof outcome ? 0 : 1);
  }
  Outcome outcome{};
  EXPECT_EQ(::read(ends[0], &outcome, sizeof outcome), ssize_t{sizeof outcome});
  ::waitpid(child, nullptr, 0);
  ::close(ends[0]);
  ::close(ends[1]);
  return outcome;
}

TEST(OpenFiles, TheSoftLimitIsRaisedToTheHardOne) {
  const Outcome raised = with_limits(256, 4000, 1000);
  EXPECT_EQ(raised.clients, 1000U);
  EXPECT_EQ(raised.limit, 4000U);
  const Outcome enough = with_limits(2000, 4000, 1000);
  EXPECT_EQ(enough.clients, 1000U);
  EXPECT_EQ(enough.limit, 4000U);
}

TEST(OpenFiles, ClientsAreFewerWhereTheHardLimitIsLow) {
  const Outcome few = with_limits(256, 1024, 10'000);
  EXPECT_EQ(few.clients, 928U);
  EXPECT_EQ(few.limit, 1024U);
  EXPECT_EQ(with_limits(90, 90, 10'000).clients, 0U);
}

}  // namespace
}  // namespace steward::gateway
