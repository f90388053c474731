#include "server/trusted/order_table.h"

#include "server/state/execution.h"
#include "server/state/testing/memory_store.h"
#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class OrderTableTest : public NodePartTest {
 protected:
  void execute(std::vector<Bytes> updates) {
    table_.execute(table_.executed() + 1, wire::make_batch(std::move(updates)));
  }

  const state::ClientTable::Limits limits_{.sessions = 2};
  OrderTable table_{*keys_.directory, limits_, box_};
};

TEST_F(OrderTableTest, RecordsAnUpdateOnceAndOnlyInItsTurn) {
  execute({update(1, 1), update(1, 1), update(1, 3), update(1, 2), "no update"});
  EXPECT_EQ(table_.updates(), 2U);
  EXPECT_TRUE(table_.settled(key(1, 1)));
  EXPECT_TRUE(table_.has_reply(key(1, 1), Bytes(wire::kOriginBytes, 'a')));
  EXPECT_FALSE(table_.settled(key(1, 3)));
  EXPECT_TRUE(table_.due(key(1, 3)));
  EXPECT_EQ(table_.send_replies(), (std::vector{key(1, 1), key(1, 2)}));
  EXPECT_EQ(box_.output().settled.size(), 2U);
  EXPECT_TRUE(table_.send_replies().empty());
}

TEST_F(OrderTableTest, RefusesSessionsThatHaveExpiredOrAreOfAnotherProcess) {
  for (std::uint64_t session = 1; session <= 3; ++session) execute({update(session)});
  const Bytes owner(wire::kOriginBytes, 'a');
  EXPECT_EQ(table_.refusal(key(1, 2), owner).value().outcome(), wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(table_.refusal(key(3, 2), Bytes(wire::kOriginBytes, 'b')).value().outcome(),
            wire::OUTCOME_SESSION_TAKEN);
  EXPECT_FALSE(table_.refusal(key(3, 2), owner));
  execute({update(3, 2, 'b')});
  EXPECT_TRUE(table_.due(key(3, 2)));
}

TEST_F(OrderTableTest, DecidesAsAnExecutorDoes) {
  state::PageSet pages;
  state::Execution execution(std::make_unique<state::testing::Notebook>(), pages, keys_.directory,
                             limits_);
  std::uint64_t random = 1;
  const auto draw = [&random](std::uint64_t bound) {
    random = random * 6364136223846793005ULL + 1442695040888963407ULL;
    return (random >> 33) % bound;
  };
  for (Sequence sequence = 1; sequence <= 400; ++sequence) {
    const std::uint64_t session = 1 + sequence / 20 + draw(4);
    const std::uint64_t timestamp = 1 + draw(3);
    const auto batch = wire::make_batch({update(session, timestamp, draw(4) == 0 ? 'b' : 'a')});
    table_.execute(sequence, batch);
    execution.execute(sequence, batch);
    for (std::uint64_t one = 1; one <= 25; ++one) {
      ASSERT_EQ(table_.table().judge(key(one, 2)), execution.sessions().table().judge(key(one, 2)));
    }
    ASSERT_EQ(table_.updates(), execution.updates());
  }
  EXPECT_GT(table_.updates(), 20U);
}

TEST_F(OrderTableTest, OnlyAnOperatorRaisesTheClusterVersion) {
  crypto::KeyDirectory keys = *keys_.directory;
  const Rules first = Rules::first_with(Feature::kSessionOwners);
  keys.rules = first.number();
  keys.operators = {keys_.other_client->public_key()};
  OrderTable table(keys, limits_, box_);
  wire::Update raise;
  raise.set_session(1);
  raise.set_timestamp(1);
  raise.set_raise_rules(kNewestRules);
  raise.set_client(keys_.client->public_key());
  table.execute(1, wire::make_batch({sign(raise)}));
  EXPECT_TRUE(table.rules().is(first));
  raise.set_client(keys.operators[0]);
  table.execute(2, wire::make_batch({sign(raise)}));
  EXPECT_TRUE(table.rules().is(Rules::newest()));
}

TEST_F(OrderTableTest, AnInstalledTableGoesOnWithTheSameDigests) {
  for (std::uint64_t session = 1; session <= 3; ++session) execute({update(session)});
  OrderTable other(*keys_.directory, limits_, box_);
  other.execute(1, wire::make_batch({update(9)}));
  other.hold(3, table_.pages());
  EXPECT_TRUE(other.holds(3));
  other.install(3);
  EXPECT_FALSE(other.holds(3));
  for (std::uint64_t session = 3; session <= 6; ++session) {
    execute({update(session)});
    other.execute(table_.executed(), wire::make_batch({update(session)}));
    (void)other.checkpoint();  // Asking changes nothing.
  }
  EXPECT_EQ(other.checkpoint(), table_.checkpoint());
  EXPECT_FALSE(other.load({}));
}

}  // namespace
}  // namespace steward::trusted
