#include "protocol/steward/history.h"

#include <gtest/gtest.h>

namespace steward::hierarchy {
namespace {

const wire::BatchPtr kBatch = wire::make_batch({"an update"});

SiteWordPtr proposal(View global) {
  auto word = std::make_shared<SiteWord>();
  word->site = static_cast<SiteId>(global % 3);
  proto::Proposal& said = *word->body.mutable_proposal();
  said.set_global_view(global);
  said.set_sequence(1);
  said.set_digest(kBatch->digest.str());
  return word;
}

SiteWordPtr accept(SiteId site, View global) {
  auto word = std::make_shared<SiteWord>();
  word->site = site;
  proto::Accept& said = *word->body.mutable_accept();
  said.set_global_view(global);
  said.set_sequence(1);
  said.set_digest(kBatch->digest.str());
  return word;
}

// A site that accepted the same batch in a former view may have promised since to accept another.
TEST(StewardHistory, AcceptsCountInTheViewOfTheProposalOnly) {
  Appends out;
  for (const View of_accept : {0U, 1U, 2U}) {
    History history;
    history.keep_batch(1, kBatch, out);
    EXPECT_TRUE(history.accept(1, accept(2, of_accept)));
    EXPECT_TRUE(history.propose(1, proposal(1), out));
    EXPECT_EQ(history.agreeing(1).size(), of_accept == 1 ? 1U : 0U) << of_accept;
  }
}

TEST(StewardHistory, TheLeaderSiteIsNotCountedTwice) {
  Appends out;
  History history;
  history.keep_batch(1, kBatch, out);
  history.propose(1, proposal(1), out);
  history.accept(1, accept(1, 1));
  EXPECT_TRUE(history.agreeing(1).empty());
}

// A constraint may need several batches at one sequence, of which the slot itself refers to none.
TEST(StewardHistory, KeepsEachBatchThatIsNeeded) {
  Appends out;
  History history;
  std::vector<wire::BatchPtr> batches;
  for (std::size_t i = 0; i < 20; ++i) {
    batches.push_back(wire::make_batch({"update " + std::to_string(i)}));
    if (i > 1) history.need_batch(1, batches[i]->digest);
    history.keep_batch(1, batches[i], out);
    if (i == 1) {
      EXPECT_NE(history.batch(1, batches[0]->digest), nullptr) << "there is room";
    }
  }
  for (std::size_t i = 2; i < 20; ++i)
    EXPECT_NE(history.batch(1, batches[i]->digest), nullptr) << i;
  // And no more than that, once it is not needed any more.
  history.need_no_batches();
  const std::size_t places = history.find(1)->batches.size();
  for (int i = 0; i < 20; ++i) history.keep_batch(1, wire::make_batch({std::to_string(i)}), out);
  EXPECT_EQ(history.find(1)->batches.size(), places);
}

// Until the sequence is ordered: the Proposal that it led to may be known to one site alone.
TEST(StewardHistory, APrepareCertificateOutlivesItsGlobalView) {
  Appends out;
  History history;
  history.keep_batch(1, kBatch, out);
  history.prepare(1, {proto::EVIDENCE_PREPARED, {0, 3}, kBatch->digest, {"votes"}}, out);
  history.leave_global_view(out);
  EXPECT_FALSE(history.local(1, 1).has_value());
  ASSERT_TRUE(history.best(1).has_value());
  EXPECT_EQ(history.best(1)->digest, kBatch->digest);
  EXPECT_EQ(history.best(1)->view, (ViewPair{0, 3}));

  // And a restart.
  std::vector<agreement::Record> records;
  for (const agreement::Append& append : out) records.push_back(append.record);
  History again;
  ASSERT_TRUE(again.load(records, 0));
  ASSERT_TRUE(again.best(1).has_value());
  EXPECT_EQ(again.best(1)->digest, kBatch->digest);
}

}  // namespace
}  // namespace steward::hierarchy
