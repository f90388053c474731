// These tests cover what a site's timers send to other sites (docs/protocols/repeats.md).
#include "protocol/site/late_names.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>

#include "protocol/agreement/status_exchange.h"
#include "protocol/site/testing/copied_sites.h"

namespace steward::site {
namespace {

class TimersOfSites : public ::testing::Test {
 protected:
  void deliver(SiteId from, SiteId to) { sites_.execute(to, sites_.events_from_to(from, to)); }
  std::ptrdiff_t queued(SiteId from, SiteId to, wire::LeafType type) {
    return std::ranges::count(sites_.machine(from).links().at(to).unacknowledged(), type,
                              &blink::OutMessage::type);
  }
  std::ptrdiff_t queued_batches(SiteId from, SiteId to) {
    return std::ranges::count_if(sites_.machine(from).links().at(to).unacknowledged(),
                                 [](const auto& one) { return one.attachment != nullptr; });
  }
  // Site 2 learns of a late update of site 1, and reminds the leader site of it.
  void remind() {
    sites_.execute(1, {testing::event_of_update(sites_.update(1))});
    deliver(1, 2);
    for (int tick = 0; tick < 2; ++tick) sites_.expire(2, kPendingTimer);
    EXPECT_EQ(queued(2, 0, wire::LEAF_NAMES), 1);
    EXPECT_EQ(queued(2, 0, wire::LEAF_UPDATE), 0);
  }

  testing::Sites sites_{3, WideProtocol::kPaxos};
};

TEST_F(TimersOfSites, TheLeaderSiteGetsOneCopyOfALateUpdateThatItLacks) {
  remind();
  deliver(2, 0);
  for (int tick = 0; tick < 4; ++tick) sites_.expire(2, kPendingTimer);
  deliver(2, 0);
  ASSERT_EQ(queued(0, 2, wire::LEAF_NAMES), 2);
  for (const Bytes& event : sites_.events_from_to(0, 2)) sites_.execute(2, {event});
  EXPECT_EQ(queued(2, 0, wire::LEAF_UPDATE), 1);
  deliver(2, 0);
  EXPECT_TRUE(sites_.machine(0).pending_updates().knows(*update_key(sites_.update(1))));
}

TEST_F(TimersOfSites, TheLeaderSiteDoesNotAskForALateUpdateThatItHas) {
  remind();
  deliver(1, 0);
  deliver(2, 0);
  EXPECT_EQ(queued(0, 2, wire::LEAF_NAMES), 0);
}

TEST_F(TimersOfSites, AFloodOfNamesGetsABoundedNumberOfAnswers) {
  wire::LateNames names;
  names.add_keys(encode_update_key({"client", 1, 1}));
  wire::SiteData data;
  data.set_site(2);
  for (std::uint64_t sequence = 1; sequence <= 200; ++sequence) {
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_type(wire::LEAF_NAMES);
    leaf.set_link_sequence(sequence);
    leaf.set_body(names.SerializeAsString());
  }
  sites_.execute(0, {testing::event(data)});
  EXPECT_EQ(queued(0, 2, wire::LEAF_NAMES), 64);
}

TEST_F(TimersOfSites, ATimedStatusBringsABatchOnlyIfItIsStillMissingAfterTheAnswer) {
  sites_.execute(2, {testing::event_of_update(sites_.update(1))});
  deliver(2, 0);
  deliver(0, 1);
  deliver(1, 2);
  sites_.expire(2, kWideTimer | agreement::StatusExchange::kTimer);
  deliver(2, 1);
  EXPECT_EQ(queued_batches(1, 2), 0);
  deliver(1, 2);
  deliver(2, 1);
  EXPECT_EQ(queued_batches(1, 2), 1);
}

}  // namespace
}  // namespace steward::site
