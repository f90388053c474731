#include "server/ordering/composed/timeout_extension.h"

#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/site/machine_timers.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class TimeoutExtensionTest : public ComposedPartTest {
 protected:
  Duration extension(step::TimerClass timer_class, std::uint64_t number) const {
    return extension_of({timer_class, number}, epoch_.cluster, transit_, sender_, votes_);
  }
};

TEST_F(TimeoutExtensionTest, OnlyLargeMessagesExtendTheLeadersTimeout) {
  EXPECT_EQ(extension(step::TimerClass::kCore, agreement::ProgressWatch::kTimer), 0ms);
  transit_.saw(1 << 20);
  EXPECT_GT(extension(step::TimerClass::kCore, agreement::ProgressWatch::kTimer), 0ms);
  EXPECT_EQ(extension(step::TimerClass::kCore, agreement::StatusExchange::kTimer), 0ms);
  EXPECT_EQ(extension(step::TimerClass::kSigning, 0), 0ms);
}

TEST_F(TimeoutExtensionTest, ALinkGetsTimeForItsLargeMessagesOnlyUntilTheFirstVote) {
  constexpr site::LmTimerId kTimer = site::kLinkTimer | 1;
  execute({site::testing::event_of_update(update(1, Bytes(100'000, 'x')).encoded)});
  EXPECT_GT(extension(step::TimerClass::kLogicalMachine, kTimer), 0ms);
  EXPECT_TRUE(waits_for_links(site::kWideTimer | agreement::StatusExchange::kTimer, sender_));
  EXPECT_FALSE(waits_for_links(kTimer, sender_));
  votes_.on_vote(epoch_.self, {kTimer, votes_.generation_of(kTimer).value(), "proof"});
  EXPECT_EQ(extension(step::TimerClass::kLogicalMachine, kTimer), 0ms);
}

TEST_F(TimeoutExtensionTest, ASlowLinkDoesNotDelayTheVotesAgainstAnother) {
  constexpr site::LmTimerId kTimer = site::kLinkTimer | 2;
  execute({site::testing::event_of_update(update(1).encoded)});
  sender_.flush_all();
  sender_.on_timer({step::TimerClass::kRetransmit, 1});
  execute({site::testing::event(acknowledgement_of_site_1(1))});
  sender_.flush_all();
  ASSERT_GT(sender_.extra_delay(), 0ms);
  votes_.on_vote(epoch_.self, {kTimer, votes_.generation_of(kTimer).value(), "proof"});
  EXPECT_EQ(extension(step::TimerClass::kLogicalMachine, kTimer), 0ms);
}

}  // namespace
}  // namespace steward::ordering
