#include "server/state/backup/snapshot_walk.h"

#include <gtest/gtest.h>

#include "server/state/testing/kv_state.h"
#include "storage/records/leaf.h"

namespace steward::state {
namespace {

class SnapshotWalkTest : public ::testing::Test {
 protected:
  SnapshotWalkTest() {
    for (int i = 0; i < 40; ++i) state_.set("key" + std::to_string(i), Bytes(60, 'v'));
    state_.set("large", Bytes(9000, 'l'));
  }

  std::vector<Bytes> pieces(std::size_t answer_bytes) {
    std::vector<Bytes> all;
    state_.walk({[&all](BytesView piece) { all.emplace_back(piece); }}, answer_bytes);
    return all;
  }

  testing::KvState state_{1};
};

TEST_F(SnapshotWalkTest, VisitsEachRecordOnceAndNoSession) {
  std::multimap<Bytes, std::size_t> lengths;
  state_.walk(
      {{},
       [](PageKey key, BytesView) { EXPECT_FALSE(key >= kTablePages && key < kRecordsPages); },
       [&](std::uint8_t, RecordKey key, std::uint64_t, BytesView value) {
         lengths.emplace(key.name, value.size());
       }});
  EXPECT_EQ(lengths.size(), 41U);
  EXPECT_EQ(lengths.find("large")->second, 9000U);
}

TEST_F(SnapshotWalkTest, ThePiecesDoNotDependOnTheSizeOfAnswers) {
  EXPECT_EQ(pieces(1), pieces(1 << 20));
}

TEST_F(SnapshotWalkTest, RefusesEveryChangedByteAndThenGoesOn) {
  SnapshotWalk walk(state_.execution.digest(), {});
  for (const Bytes& piece : pieces(1 << 20)) {
    ASSERT_FALSE(walk.is_complete());
    for (std::size_t at = 0; at < piece.size(); ++at) {
      Bytes changed = piece;
      changed[at] = static_cast<char>(changed[at] ^ 1);
      ASSERT_FALSE(walk.take(changed));
    }
    ASSERT_FALSE(walk.take(piece + '\0'));
    ASSERT_FALSE(walk.take(BytesView(piece).substr(0, piece.size() - 1)));
    ASSERT_TRUE(walk.take(piece));
  }
  EXPECT_TRUE(walk.is_complete());
  EXPECT_EQ(walk.record_bytes(), walk.total_record_bytes());
}

TEST(ForgedSnapshot, AMalformedLeafIsRefusedAlthoughItsDigestMatches) {
  Bytes content;
  records::append_content(content, {records::Node::Kind::kLeaf, {}, "cut off"});
  records::Root root;
  root.link.digest = records::content_digest(content);
  const Bytes summary = root.summary();
  const PageMap group = {{kRecordsPages, {std::make_shared<Bytes>(summary), page_digest(summary)}}};
  const Pages pages = {{kRecordsGroup, make_group(kRecordsGroup, group)}};
  SnapshotWalk walk(pages_root(pages), {});
  ASSERT_TRUE(walk.take(encode_groups(pages)) && walk.take(encode_group(group)) &&
              walk.take(summary));
  Bytes piece;
  append_framed(piece, content);
  EXPECT_FALSE(walk.take(piece));
}

}  // namespace
}  // namespace steward::state
