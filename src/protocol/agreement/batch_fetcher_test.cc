#include "protocol/agreement/batch_fetcher.h"

#include <gtest/gtest.h>

#include "protocol/agreement/counters.h"
#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(BatchFetcher, FetchesABatchFromAPeerAndKeepsItForOneViewChange) {
  Parts leader(part_options(1));
  Parts holder(part_options(2));
  const wire::BatchPtr batch = wire::make_batch({"a"});
  holder.log.propose(1, {0, batch, {}, true}, holder.actions);
  for (int i = 0; i < 2; ++i) leader.batches.request(1, batch->digest, 2, leader.actions);
  ASSERT_EQ(leader.actions.sends.size(), 1U);
  leader.batches.tick(leader.actions);
  ASSERT_EQ(leader.actions.sends.size(), 2U);

  holder.batches.on_fetch_batch(message_from(1, leader.actions.sends[1].body), holder.actions);
  const Send& answer = holder.actions.sends.at(0);
  const Message shown = message_from(2, answer.body, answer.batch);
  leader.batches.on_batch_shown(shown);
  EXPECT_EQ(leader.batches.find(1, batch->digest), batch);
  EXPECT_FALSE(leader.batches.needs_tick());

  leader.batches.on_view_left();
  leader.batches.on_batch_shown(shown);
  EXPECT_EQ(leader.batches.find(1, batch->digest), nullptr);
  EXPECT_EQ(leader.rejections.value(counters::kStale), 1U);
}

}  // namespace
}  // namespace steward::agreement
