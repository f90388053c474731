#include "protocol/site/relays.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "protocol/site/testing/machine_parts.h"
#include "protocol/site/wide_status.h"

namespace steward::site {
namespace {

class RelaysTest : public testing::MachinePartsTest {
 protected:
  bool has_asked() {
    return std::ranges::any_of(flush(), [](const SiteLinks::Output& output) {
      wire::AgreementMessage body;
      return decode_from_site(output.message.body, body) && body.status().asks_for_relays();
    });
  }

  Relays relays_{application_, links_};
};

TEST_F(RelaysTest, ASiteAsksOnlyIfItFetchesAgainSoonAfterItsBacklog) {
  relays_.on_backlog(64, 64, 0);
  relays_.on_backlog(64, 100, 0);
  EXPECT_FALSE(has_asked());
  relays_.on_backlog(2048, 2048, 100 + Relays::kLasts);
  relays_.on_backlog(0, 5000, 4000);
  EXPECT_FALSE(has_asked());
  relays_.on_backlog(8192, 8192, 5001);
  EXPECT_TRUE(has_asked());
}

TEST_F(RelaysTest, ARequestIsRenewedOnlyWhileRelaysBringNews) {
  relays_.on_batch_shown(501, 500);
  relays_.on_backlog(512, 512, 500);
  EXPECT_FALSE(has_asked());
  relays_.on_backlog(576, 576, 500);
  EXPECT_TRUE(has_asked());
  const Sequence due = 576 + Relays::kRenewedAfter;
  relays_.on_batch_shown(due, due - 1);
  relays_.on_batch_shown(due, due);
  EXPECT_FALSE(has_asked());
  relays_.on_batch_shown(due + 1, due);
  EXPECT_TRUE(has_asked());
  relays_.on_batch_shown(due + Relays::kLasts + 1, due + Relays::kLasts);
  EXPECT_FALSE(has_asked());
}

TEST_F(RelaysTest, RequestsDoNotAddUpAndSurviveASnapshot) {
  wire::MachinePage page;
  relays_.collect(page);
  EXPECT_FALSE(page.has_relays());
  relays_.on_request(2, 10);
  relays_.on_request(2, 10);
  relays_.collect(page);
  Relays loaded(application_, links_);
  loaded.load(page);
  EXPECT_EQ(loaded.askers(10 + Relays::kLasts), std::vector<SiteId>{2});
  EXPECT_TRUE(loaded.askers(11 + Relays::kLasts).empty());
}

}  // namespace
}  // namespace steward::site
