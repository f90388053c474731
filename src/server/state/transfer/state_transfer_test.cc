#include "server/state/transfer/state_transfer.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_state.h"

namespace steward::state {
namespace {

class StateTransferTest : public ::testing::Test {
 protected:
  StateTransferTest() { source_.execute_up_to(3); }

  static wire::StableCheckpoint certificate(Sequence sequence, const crypto::Digest& digest) {
    wire::StableCheckpoint certificate;
    certificate.set_sequence(sequence);
    certificate.set_digest(digest.str());
    return certificate;
  }

  // The one source answers for whichever server is asked, until the fetch has ended.
  step::Fetched carry() {
    step::Fetched fetched;
    while (!lagging_.box.output().sends.empty()) {
      for (const step::Outgoing& message : std::exchange(lagging_.box.output().sends, {})) {
        if (const auto answer = answer_to(message); answer && !fetched.certificate) {
          fetched = lagging_.transfer.on_answer(message.to.at(0), *answer);
        }
      }
    }
    return fetched;
  }
  std::optional<wire::StateAnswer> answer_to(const step::Outgoing& message) {
    wire::StateRequest request;
    EXPECT_TRUE(request.ParseFromString(message.body));
    source_.snapshots.on(lagging_.box.self(), request);
    source_.snapshots.on_donor_timer(request.wide());
    const auto sent = std::exchange(source_.box.output().sends, {});
    wire::StateAnswer answer;
    if (sent.empty() || !answer.ParseFromString(sent.back().body)) return std::nullopt;
    return answer;
  }
  step::Fetched fetch_own() {
    lagging_.transfer.fetch(certificate(128, source_.checkpoints.take(128, {{1, "new"}}, false)),
                            1);
    return carry();
  }

  testing::StoredState source_{{0, 1}};
  testing::StoredState lagging_{{0, 0}};
};

TEST_F(StateTransferTest, ChangesTheStateOnlyWhenTheOrderingInstallsIt) {
  ASSERT_EQ(fetch_own().certificate.value().sequence(), 128U);
  EXPECT_EQ(lagging_.execution.executed(), 0U);
  EXPECT_EQ(lagging_.transfer.install({{2, "old"}}), (step::OrderingPages{{1, "new"}}));
  EXPECT_EQ(lagging_.execution.service().read("", "x"), "xxx");
  EXPECT_EQ(lagging_.on_disk().snapshot, 128U);
  lagging_.transfer.release_replaced();
  lagging_.transfer.check_invariants();
}

TEST_F(StateTransferTest, ADiscardedSnapshotLeavesNothing) {
  ASSERT_TRUE(fetch_own().certificate.has_value());
  lagging_.transfer.discard();
  lagging_.transfer.check_invariants();
  const step::layout::Stored stored = lagging_.on_disk();
  EXPECT_EQ(stored.snapshot, 0U);
  EXPECT_TRUE(stored.fetched.empty());
}

TEST_F(StateTransferTest, HoldsAWideSnapshotUntilItIsDropped) {
  const crypto::Digest digest = source_.execution.checkpoint();
  source_.checkpoints.keep_wide();
  lagging_.transfer.fetch_wide(certificate(3, digest), source_.box.self());
  EXPECT_TRUE(carry().wide);
  EXPECT_TRUE(lagging_.transfer.holds_wide(3));
  EXPECT_EQ(lagging_.execution.executed(), 0U);
  lagging_.transfer.drop_wide();
  EXPECT_FALSE(lagging_.transfer.holds_wide(3));
}

TEST_F(StateTransferTest, GivesTheSessionsOfAKeptCheckpointWithoutTheirResults) {
  const crypto::Digest digest = source_.execution.checkpoint();
  source_.checkpoints.keep_wide();
  source_.execute_up_to(5);
  EXPECT_TRUE(source_.transfer.sessions_at(5).empty());
  const step::OrderingPages pages = source_.transfer.sessions_at(3);
  ASSERT_TRUE(pages.contains(kExecutionPage));
  std::map<PageKey, Bytes> of_table;
  for (const auto& [page, content] : pages) {
    if (page != kExecutionPage) of_table[page - kTablePages] = content;
  }
  ClientTable table;
  ASSERT_TRUE(table.load(of_table, 3));
  const ClientTable::Session* session = table.find(source_.keys.client->public_key(), 1);
  ASSERT_NE(session, nullptr);
  EXPECT_EQ(session->timestamp, 3U);
  EXPECT_EQ(session->result, "");

  lagging_.transfer.fetch_wide(certificate(3, digest), source_.box.self());
  ASSERT_TRUE(carry().wide);
  EXPECT_EQ(lagging_.transfer.sessions_at(3), pages);
}

}  // namespace
}  // namespace steward::state
