// What becomes of a history at a restart, a restore and an adoption, and how the graph treats it.

#include <gmock/gmock.h>

#include "service/audit/state_layout.h"
#include "service/audit/testing/audited_service_case.h"
#include "service/testing/history_case.h"

namespace steward::kv {
namespace {

TEST_F(KeyHistoryTest, OutlastsARestartButNoOlderVersionLoadsIt) {
  ask("SET c:a 1");
  const std::string before = last_change("c:a");
  restart();
  EXPECT_EQ(last_change("c:a"), before);
  EXPECT_EQ(ask("SET c:a 2 IFREV 1000-2"), "OK");
  EXPECT_FALSE(new_store(Rules(9)).load(saved_.pages()));
}

TEST_F(KeyHistoryTest, ARestoreBringsTheSnapshotsEntriesAndVoidsAllRevisions) {
  EXPECT_THAT(store_.why_not_empty().value_or(""), ::testing::HasSubstr("history"));
  ask("SET c:a 1");
  SavedState snapshot;
  snapshot.save(store_);
  ask("SET c:a 2");
  ask("DEL c:a");
  remove_history();
  EXPECT_FALSE(store_.why_not_empty());
  restore(snapshot);
  EXPECT_THAT(ask("HISTORY c:a"), ::testing::MatchesRegex("1000-68719476741 event restore "
                                                          "1000-2 event write .* new 1"));
  EXPECT_EQ(ask("SET c:a 3 IFREV 1000-2"), "nil");
  EXPECT_EQ(ask("SET c:a 3 IFREV 1000-68719476741"), "OK");
  EXPECT_EQ(ask("XREAD STREAMS __history__:c: 1000-3"), "LOST");
}

TEST_F(KeyHistoryTest, ARestoreProlongsOnlyTheEntriesThatItsSnapshotHadNotSettled) {
  ask("SET c:a 1");
  pass_time(2000);
  ask("SET c:b 1");
  pass_time(3000, 2000);
  SavedState snapshot;
  snapshot.save(store_);
  ask("DEL c:a c:b");
  remove_history();
  pass_time(4000);
  restore(snapshot);
  pass_time(100'000, 4000);
  EXPECT_THAT(ask("HISTORY c:a"), ::testing::EndsWith("new 1"));
  EXPECT_THAT(ask("HISTORY c:b"), ::testing::EndsWith("new 1 latest-ms 100000"));
}

class HistoryWithGraph : public audit::AuditedServiceTest {
 protected:
  HistoryWithGraph() { order_store(requesting(adding_history("c:"))); }

  std::string ask_live(User& user, const std::string& line) {
    const Bytes request = request_of_lines({line}).SerializeAsString();
    const auto result =
        user.provenance.result(service_->query(user.provenance.request(request, false)));
    return in_brief(decoded_as<Response>(result.value()).values(0));
  }
};

TEST_F(HistoryWithGraph, AnAdoptionKeepsTheEvidenceAndIndexesAgain) {
  run(ann_, {"MSET", "c:a", "1", "c:b", "2"});
  run(eve_, {"MSET", "c:a", "evil", "c:planted", "evil"});
  const audit::Node attack = last_;
  run(eve_, {"DEL", "c:b"});
  EXPECT_EQ(run(bob_, {"SET", "c:c", "3", "IFREV", "0"}), "OK");
  const std::string revision = ask_live(ann_, "REVISION c:c");
  mark(audit::MARK_CORRUPT_UPDATE, attack);
  regenerate(audit::VIEW_CLEAN);
  EXPECT_EQ(regenerated().different(), 0U);
  ASSERT_EQ(adopt(regenerated()).error(), "");
  EXPECT_EQ(ask_live(ann_, "KEYRANGE c:"), "TRYAGAIN");
  while (service_->has_garbage()) service_->remove_expired();
  EXPECT_EQ(ask_live(ann_, "KEYRANGE c:"), "c:a c:b c:c");
  EXPECT_EQ(ask_live(ann_, "MGET c:a c:b c:c"), "1 2 3");
  EXPECT_EQ(run(bob_, {"SET", "c:c", "4", "IFREV", revision}), "nil");
  for (const char* key : {"c:a", "c:planted"}) {
    EXPECT_THAT(ask_live(ann_, std::string("HISTORY ") + key),
                ::testing::MatchesRegex("0-8 event adoption 0-. event write .* new evil.*"));
  }
  EXPECT_EQ(service_->records_of_state().size(), audit::records_of_live(kRecordsOfHistory) + 1);
}

TEST_F(HistoryWithGraph, AnAdoptionSettlesNoEntry) {
  run(ann_, {"SET", "c:a", "1"});
  service_->advance_time({1000, 0});
  run(eve_, {"SET", "c:b", "evil"});
  mark(audit::MARK_CORRUPT_UPDATE, last_);
  regenerate(audit::VIEW_CLEAN);
  ASSERT_EQ(adopt(regenerated()).error(), "");
  service_->advance_time({100'000, 0});
  EXPECT_THAT(ask_live(ann_, "HISTORY c:a"), ::testing::EndsWith("new 1 latest-ms 100000"));
}

TEST_F(HistoryWithGraph, AReaderOfOldValuesDependsOnTheirWriters) {
  run(eve_, {"SET", "c:a", "evil"});
  const audit::Node attack = last_;
  run(ann_, {"SET", "c:a", "good"});
  ask_live(ann_, "REVISION c:a");
  run(ann_, {"SET", "x", "1"});
  const audit::Node after_revision = last_;
  ask_live(bob_, "HISTORY c:a");
  run(bob_, {"SET", "y", "1"});
  mark(audit::MARK_CORRUPT_UPDATE, attack);
  EXPECT_EQ(label(after_revision), accountability::Label::kNotAffected);
  EXPECT_EQ(label(last_), accountability::Label::kSuspect);
}

}  // namespace
}  // namespace steward::kv
