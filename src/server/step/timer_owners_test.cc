#include "server/step/timer_owners.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace steward::step {
namespace {

template <class... Owners>
int count_timer_owners(TimerClass timer_class) {
  return (int{timer_of<Owners>(timer_class).has_value()} + ...);
}

TEST(TimerOwners, EachOwnerGetsItsOwnNameOfAClass) {
  EXPECT_EQ(timer_of<ServerTimer>(TimerClass::kForkWatch), ServerTimer::kForkWatch);
  EXPECT_EQ(timer_of<NodeTimer>(TimerClass::kForkWatch), NodeTimer::kForkWatch);
  EXPECT_FALSE(timer_of<ComposedTimer>(TimerClass::kForkWatch).has_value());
}

// The owner that is asked first would take the timer of the other.
TEST(TimerOwners, NoMemberRunsTwoOwnersOfOneClass) {
  for (std::uint64_t number = 0; number < 256; ++number) {
    SCOPED_TRACE(number);
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): it tries every number.
    const auto type = static_cast<TimerClass>(number);
    const int server = count_timer_owners<ServerTimer, HandoverTimer>(type);
    const int composed = count_timer_owners<SharedTimer, ComposedTimer>(type);
    const int integrated = count_timer_owners<SharedTimer, IntegratedTimer>(type);
    EXPECT_LE(server + composed, 1);
    EXPECT_LE(server + integrated, 1);
    EXPECT_LE(server + count_timer_owners<ExecutorTimer>(type), 1);
    EXPECT_LE(count_timer_owners<NodeTimer>(type) + composed, 1);
  }
}

}  // namespace
}  // namespace steward::step
