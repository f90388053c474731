#include "sim/cluster/epoch_driver.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(EpochDriver, ARunSettlesOnlyWhenEveryRunningServerIsInTheNewEpoch) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->inject(Pause{{0, 3}});
  world->reconfigurer().change([](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    draft.add_client("added", new_key(), wire::ROLE_CLIENT);
  });
  world->run_for(10s);
  EpochDriver& driver = world->epoch_driver();
  ASSERT_EQ(world->chain().current().number, 1U);
  EXPECT_EQ(&driver.checker_of(world->chain()), &world->checker().of_epoch(1));
  EXPECT_FALSE(driver.servers_are_settled());
  EXPECT_EQ(driver.receiver_of({0, 0}, {0, 1}, {}), &world->machine({0, 1}));
  EXPECT_EQ(driver.receiver_of({0, 0}, {0, 4}, {}), nullptr);
  world->heal();
  world->run_for(10s);
  EXPECT_TRUE(world->settle(60s));
  EXPECT_EQ(world->machine({0, 3}).epoch(), 1U);
}

TEST(EpochDriver, OnlyARunningMemberAnswersAQuestion) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->inject(Crash{{0, 3}});
  std::vector<ServerId> answered;
  for (const ServerId id : {ServerId{0, 2}, ServerId{0, 3}}) {
    world->epoch_driver().ask_as_client(
        0, world->machine(id).key(), world->chain().request(),
        [&answered, id](const wire::EpochReply& /*reply*/) { answered.push_back(id); });
  }
  world->run_for(1s);
  EXPECT_EQ(answered, (std::vector<ServerId>{{0, 2}}));
}

}  // namespace
}  // namespace steward::sim
