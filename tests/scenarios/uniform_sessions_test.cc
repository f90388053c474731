// A trusted node has no results, so their size must never decide whether a session expires.
#include <gtest/gtest.h>

#include <memory>

#include "server/state/execution.h"
#include "server/state/testing/memory_store.h"
#include "server/trusted/order_table.h"
#include "server/trusted/testing/node_part_test.h"
#include "wire/limits.h"

namespace steward::trusted {
namespace {

class UniformSessions : public NodePartTest {};

TEST_F(UniformSessions, LargeResultsOfUpdatesWithoutAnOriginExpireNoSession) {
  crypto::KeyDirectory keys = *keys_.directory;
  keys.rules = Rules::first_with(Feature::kSessionOwners).number();
  state::PageSet pages;
  state::Execution execution(std::make_unique<state::testing::Notebook>(), pages,
                             std::make_shared<const crypto::KeyDirectory>(keys));
  OrderTable node(keys, {}, box_);
  constexpr std::size_t kResultBytes = 256 << 10;
  constexpr std::uint64_t kSessions = 2 * limits::kMaxClientResultBytes / kResultBytes;
  for (std::uint64_t session = 1; session <= kSessions; ++session) {
    wire::Update old_style;
    old_style.set_client(keys_.client->public_key());
    old_style.set_session(session);
    old_style.set_timestamp(1);
    old_style.set_payload(Bytes(session == 1 ? kResultBytes : 1, 'x'));  // The result is the page.
    const auto batch = wire::make_batch({sign(old_style)});
    execution.execute(session, batch);
    node.execute(session, batch);
  }
  std::size_t kept_bytes = 0;
  for (std::uint64_t session = 1; session <= kSessions; ++session) {
    EXPECT_TRUE(node.due(key(session, 2)));
    ASSERT_TRUE(execution.due(key(session, 2)));
    kept_bytes += execution.sessions().table().find(key(session).client, session)->result.size();
  }
  EXPECT_GT(kept_bytes, limits::kMaxClientResultBytes / 2);
  EXPECT_LE(kept_bytes, limits::kMaxClientResultBytes);
}

// A trusted node does not know agreed time either, so no window may apply to what it follows.
TEST_F(UniformSessions, AnOperatorsStepIsTakenAlikeHoweverLateItIs) {
  crypto::KeyDirectory keys = *keys_.directory;
  keys.rules = kNewestRules;
  keys.operators = {keys_.client->public_key()};
  state::PageSet pages;
  state::Execution execution(std::make_unique<state::testing::Notebook>(), pages,
                             std::make_shared<const crypto::KeyDirectory>(keys));
  OrderTable node(keys, {}, box_);
  wire::Update raise;
  raise.set_client(keys_.client->public_key());
  raise.set_session(1);
  raise.set_timestamp(1);
  raise.set_raise_rules(kNewestRules);
  raise.set_stamp_ms(1'000'000);
  raise.set_margin_ms(1);
  const auto batch = wire::make_batch({sign(raise)});
  execution.execute(1, batch);
  node.execute(1, batch);
  EXPECT_EQ(execution.take_replies().at(0).result(), std::to_string(kNewestRules));
  EXPECT_TRUE(execution.due(key(1, 2)) && node.due(key(1, 2)));
}

}  // namespace
}  // namespace steward::trusted
