// A site that loses its disks before the opening batch is ordered may start anew. It must not have
// signed a report by then, because a Byzantine server could replay that to hide later votes.
#include <gtest/gtest.h>

#include <cstddef>

#include "protocol/steward/testing/sites.h"

namespace steward::hierarchy {
namespace {

class StewardOpening : public testing::Test {
 protected:
  void expire(SiteId site, TimeOuts::Timer timer) {
    for (const ServerId server : sites_.servers()) {
      if (server.site == site) sites_.expire(server, timer);
    }
    sites_.run_for(40ms);
  }

  std::size_t reports_of(SiteId site) const {
    const auto is_report = [](const proto::ServerMessage& body) {
      return body.has_local_state() || body.has_global_state();
    };
    return sites_.signed_by(site, is_report).size();
  }

  void expect_order_in(ViewPair view) {
    sites_.ask(2);
    EXPECT_TRUE(sites_.run_until_done(250ms)) << sites_.standings();
    const auto leader = static_cast<SiteId>(view.global);
    EXPECT_EQ(sites_.core({leader, 2}).progress().view, view);
  }

  Sites sites_{{.t1 = 2s, .liars = {{0, 0}, {1, 3}}, .opens_with_empty_batch = true}};
};

TEST_F(StewardOpening, AnUnheardLeaderSiteReportsNothingForALocalView) {
  sites_.cut_site(0, true);
  for (int view = 1; view <= 4; ++view) expire(0, TimeOuts::kLocal);
  ASSERT_EQ(sites_.core({0, 2}).progress().view.local, 4U);
  proto::ServerMessage request;
  request.mutable_request_local_state()->set_local_view(4);
  sites_.send_as({0, 0}, {0, 2}, request, nullptr);
  sites_.run_for(50ms);
  EXPECT_EQ(reports_of(0), 0U);
  sites_.cut_site(0, false);
  expect_order_in({0, 4});
}

TEST_F(StewardOpening, AnIdleLeaderSiteRestsAfterALocalViewChange) {
  expire(0, TimeOuts::kLocal);
  sites_.ask(0);
  sites_.run_for(60s);
  EXPECT_EQ(sites_.core({0, 2}).last_possible_vote(), Position());
  expect_order_in({0, 1});
}

TEST_F(StewardOpening, ANewRepresentativeSendsAWithheldOpeningAtOnce) {
  sites_.set_word_mask([](ServerId, ServerId to, const SiteWord&) { return to.site == 0; });
  sites_.ask(1);
  sites_.run_for(4s);
  ASSERT_EQ(sites_.executed({0, 2}), 0U);
  expire(0, TimeOuts::kLocal);
  expect_order_in({0, 1});
}

TEST_F(StewardOpening, AnUnheardLeaderSiteReportsNothingForAGlobalView) {
  SiteWordPtr request;
  sites_.on_word([&request](const SiteWordPtr& word) {
    if (word->site == 2 && word->body.has_global_view_change()) request = word;
  });
  sites_.cut_site(1, true);
  expire(1, TimeOuts::kGlobal);
  expire(2, TimeOuts::kGlobal);
  ASSERT_TRUE(request);
  sites_.send_word_as({1, 3}, {1, 0}, request);
  sites_.run_for(50ms);
  ASSERT_EQ(sites_.core({1, 2}).progress().view.global, 1U);
  ASSERT_EQ(sites_.core({2, 2}).progress().view.global, 0U);
  EXPECT_EQ(reports_of(1), 0U);
  sites_.cut_site(1, false);
  sites_.run_for(1s);
  EXPECT_TRUE(sites_.core({1, 2}).progress().constrained) << sites_.standings();
  expect_order_in({1, 0});
}

}  // namespace
}  // namespace steward::hierarchy
