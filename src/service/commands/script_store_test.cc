// A listed digest admits one source. No two Lua scripts with one SHA-1 digest are published, so the
// tests pin a digest to another script, or put another script into the cache.

#include "service/commands/script_store.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "service/audit/testing/audited_service_case.h"
#include "service/testing/as_a_server.h"
#include "service/testing/guarded_store_case.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"
#include "steward/records.h"

namespace steward::kv {
namespace {

constexpr const char* kSentScript = "return(redis.call('incr','runs'))";
constexpr const char* kTwinScript = "return(0)";

ListedScript sent_script() { return ListedScript::of_source(kSentScript); }
Bytes pinned_to_twin() {
  return ListedScript{sent_script().digest, ListedScript::of_source(kTwinScript).pin}.encode();
}

Request listing_only(const Lines& entries) {
  ScriptOrder order;
  order.mutable_deny()->set_all(true);
  for (const Bytes& entry : entries) order.mutable_allow()->add_digests(entry);
  Request request;
  request.set_script_order(order.SerializeAsString());
  return request;
}

class PinnedScripts : public GuardedStoreTest {
 protected:
  bool list(const Lines& entries) { return send("operator", listing_only(entries)).has_scripts(); }
  Bytes listed() {
    Request question;
    question.set_script_order("");
    return send("operator", question).scripts().digests(0);
  }
  std::string eval() { return run("gateway", std::string("EVAL ") + kSentScript + " 0"); }
  std::string evalsha() { return run("gateway", "EVALSHA " + digest_ + " 0"); }
  std::string load() { return run("gateway", std::string("SCRIPT LOAD ") + kSentScript); }
  void plant_twin_in_cache() {
    store_.records_of_state().at(4)->put(RecordKey::of(digest_), kTwinScript);
  }
  void expect_refusal() {
    EXPECT_EQ(load(), "ERR");
    EXPECT_EQ(eval(), "ERR");
    EXPECT_EQ(run("gateway", std::string("EVAL_RO ") + kSentScript + " 0"), "ERR");
    const Response response =
        send("gateway", request_of_words({{"EVAL", kSentScript, "0"}, {"GET", "runs"}}));
    EXPECT_TRUE(response.values(0).error().ends_with("--allow-file`"));
    EXPECT_TRUE(response.values(1).has_null());
  }

  Bytes digest_ = sent_script().digest;
};

TEST_F(PinnedScripts, TheFirstSourceBecomesThePin) {
  for (const bool loads : {false, true}) {
    store_ = new_store();
    ASSERT_TRUE(list({digest_}));
    EXPECT_EQ(listed(), digest_ + ":");
    saved_.save(store_);
    EXPECT_EQ(loads ? load() : eval(), loads ? digest_ : "1");
    restart();
    EXPECT_EQ(listed(), sent_script().encode());
    EXPECT_EQ(evalsha(), loads ? "1" : "2");
    EXPECT_EQ(run("gateway", "SCRIPT FLUSH"), "OK");
    EXPECT_EQ(eval(), loads ? "2" : "3");
  }
}

TEST_F(PinnedScripts, ASecondSourceIsRefusedAfterAFlushARestartAndANewList) {
  ASSERT_TRUE(list({pinned_to_twin()}));
  expect_refusal();
  run("gateway", "SCRIPT FLUSH");
  restart();
  ASSERT_TRUE(list({digest_}));
  send("operator", allowing_all_scripts());
  expect_refusal();
  EXPECT_EQ(store_.settings(), "maxmemory none, scripts all");
}

TEST_F(PinnedScripts, AnOperatorsSourceReplacesTheFirstOne) {
  plant_twin_in_cache();
  ASSERT_TRUE(list({digest_}));
  EXPECT_EQ(listed(), pinned_to_twin());
  ASSERT_TRUE(list({sent_script().encode()}));
  EXPECT_EQ(evalsha(), "NOSCRIPT");
  EXPECT_EQ(eval(), "1");
  EXPECT_EQ(store_.settings(), "maxmemory none, scripts " + digest_);
}

TEST_F(PinnedScripts, ABadPinChangesNothing) {
  ASSERT_TRUE(list({sent_script().encode()}));
  EXPECT_FALSE(list({sent_script().encode(), pinned_to_twin()}));
  EXPECT_FALSE(list({digest_ + ":"}));
  EXPECT_FALSE(list({pinned_to_twin() + "0"}));
  EXPECT_EQ(listed(), sent_script().encode());
}

TEST_F(PinnedScripts, AnEntryOfVersion9IsPinnedToItsCachedSourceBeforeAFlush) {
  store_ = new_store(Rules(9));
  EXPECT_FALSE(list({sent_script().encode()}));
  ASSERT_TRUE(list({digest_}));
  plant_twin_in_cache();
  EXPECT_EQ(eval(), "1");
  EXPECT_EQ(listed(), digest_);
  run("gateway", "DEL runs");
  follow_rules(store_, Rules::newest(), Rules(9));
  run("gateway", "SCRIPT FLUSH");
  expect_refusal();
}

TEST_F(PinnedScripts, APinOutlastsTheRestoreOfASnapshotWithoutIt) {
  store_ = new_store(Rules(9));
  ASSERT_TRUE(list({digest_}));
  EXPECT_EQ(load(), digest_);
  follow_rules(store_, Rules::newest(), Rules(9));  // It changes no page.
  saved_.save(store_);
  store_ = new_store();
  ASSERT_TRUE(list({pinned_to_twin()}));
  restore(saved_);
  EXPECT_EQ(evalsha(), "NOSCRIPT");
  expect_refusal();
}

TEST_F(PinnedScripts, ASnapshotBringsItsPinsButNotToVersion9) {
  ASSERT_TRUE(list({pinned_to_twin()}));
  saved_.save(store_);
  store_ = new_store(Rules(9));
  EXPECT_FALSE(saved_.load_into(store_));
  store_ = new_store();
  restore(saved_);
  expect_refusal();
}

TEST_F(PinnedScripts, AnUnlistedDigestNamesOneSourceWhileThatIsCached) {
  plant_twin_in_cache();
  expect_refusal();
  run("gateway", "SCRIPT FLUSH");
  EXPECT_EQ(eval(), "1");
}

TEST_F(PinnedScripts, ADigestNamesOneSourceForAWholeRequest) {
  store_.records_of_state().at(4)->put(RecordKey::of(digest_), "redis.call('set','twin',1)");
  const Response response =
      send("gateway", request_of_lines({"EVALSHA " + digest_ + " 0", "SCRIPT FLUSH",
                                        std::string("EVAL ") + kSentScript + " 0"}));
  EXPECT_EQ(in_brief(response.values(0)), "nil");
  EXPECT_EQ(in_brief(response.values(2)), "ERR");
}

using PinnedScriptsInTheGraph = audit::AuditedServiceTest;

TEST_F(PinnedScriptsInTheGraph, AReplayRunsNoRefusedSourceAndAnAdoptionKeepsThePin) {
  const std::vector<Bytes> eval = {"EVAL", kSentScript, "0"};
  order_store(listing_only({sent_script().digest}));
  EXPECT_EQ(run(ann_, eval), "1");
  order_store(listing_only({pinned_to_twin()}));
  run(ann_, eval);
  run(eve_, {"SET", "bad", "1"});
  mark(audit::MARK_CORRUPT_UPDATE, last_);
  regenerate(audit::VIEW_CLEAN);
  EXPECT_EQ(read(bob_, "runs", audit::VIEW_CLEAN), "1");
  adopt(regenerated());
  EXPECT_EQ(read(bob_, "bad"), "nil");
  run(ann_, eval);
  EXPECT_EQ(read(bob_, "runs"), "1");
}

}  // namespace
}  // namespace steward::kv
