// The Accountability Graph meets access rules and messages.

#include "service/audit/testing/audited_service_case.h"
#include "service/testing/guarded_store_case.h"

namespace steward::audit {
namespace {

class GuardedGraph : public AuditedServiceTest {
 protected:
  GuardedGraph() {
    time_ = 1000;
    service_->name_clients({{eve_.key, "eve"}, {kOperator, "operator"}});
    set(kv::allowing_all_scripts());
    set(kv::editing_rule(true, "eve", "+@all ~own:* &*"));
    run(ann_, {"SET", "secret", "good"});
  }

  void set(const kv::Request& order) {
    service_->apply_from({kOperator, "order", true}, order.SerializeAsString());
  }
  void regenerate_without_junk() {
    run(bob_, {"SET", "junk", ""});
    mark(MARK_CORRUPT_UPDATE, last_);
    regenerate(VIEW_CLEAN);
    EXPECT_EQ(regenerated().different(), 0U);
  }
  // The label of a write by a new user who has received only the last message.
  Label label_after_message() {
    follower_.run(*service_);
    User receiver{Bytes(32, ++receivers_), {}};
    receiver.provenance.note(kv::decoded_as<Response>(follower_.last.source()));
    run(receiver, {"SET", "unread", ""});
    return label(last_);
  }

  kv::TestFollower follower_;
  char receivers_ = 0;
};

TEST_F(GuardedGraph, ARefusalNamesNoWriterInAnyState) {
  regenerate_without_junk();
  for (const View view : {VIEW_LIVE, VIEW_CLEAN}) {
    const Bytes request = Provenance().request(kv_request({{"GET", "secret"}}), false, view);
    const Response response = *parse_response(service_->query_from(eve_.key, request));
    EXPECT_NE(response.service().find("NOPERM"), Bytes::npos);
    EXPECT_EQ(response.read_size(), 0);
  }
  const Response response = apply(
      eve_.key, Provenance().request(kv_request({{"DEL", "secret"}, {"GET", "secret"}}), true));
  EXPECT_EQ(response.read_size(), 0);
  EXPECT_FALSE(response.has_written());
}

TEST_F(GuardedGraph, AScriptIsExecutedAgainUnderItsRuleAndPublishesOnce) {
  const auto channel = follower_.subscribe(kv::Topic::CHANNEL, "a");
  const auto keys = follower_.subscribe(kv::Topic::PREFIX, "secret");
  follower_.run(*service_);
  kv::Request request = kv::request_of_words(
      {{"EVAL",
        "for _, key in ipairs(redis.call('keys', '*')) do redis.call('del', key) end "
        "redis.call('set', 'own:n', redis.call('publish', 'a', 'x'))",
        "0"}},
      time_);
  request.set_login(kv::key_only_login());  // Only a sender that knows of rules gets filtered keys.
  apply(eve_.key, Provenance().request(request.SerializeAsString(), true));
  regenerate_without_junk();
  ASSERT_FALSE(adopt(regenerated()).has_error());
  run(eve_, {"SET", "secret", "bad"});
  run(eve_, {"PUBLISH", "a", "y"});
  EXPECT_EQ(read(ann_, "secret"), "good");
  EXPECT_EQ(read(ann_, "own:n"), "1");
  follower_.run(*service_);
  EXPECT_EQ(follower_.seen[channel], (kv::Lines{"a=x", "a=y"}));
  EXPECT_EQ(follower_.seen[keys], kv::Lines{"LOST"});
}

TEST_F(GuardedGraph, AGatewaysFillerDoesNotUndoItsTransactionInTheHistory) {
  kv::Request request =
      kv::request_of_words({{"exists", ""}, {"EVAL", "redis.call('set','own:a',1)", "0"}});
  request.set_atomic(true);
  request.set_wants_memory(true);
  apply(eve_.key, Provenance().request(request.SerializeAsString(), true));
  regenerate_without_junk();
  EXPECT_EQ(read(ann_, "own:a", VIEW_CLEAN), "1");
}

TEST_F(GuardedGraph, AScriptThatMayRunOnlyByItsDigestStaysInTheHistory) {
  set(kv::editing_rule(true, "eve", "-eval"));
  run(eve_, {"EVALSHA", run(ann_, {"SCRIPT", "LOAD", "redis.call('set','own:a',1)"}), "0"});
  regenerate_without_junk();
  EXPECT_EQ(read(ann_, "own:a", VIEW_CLEAN), "1");
}

TEST_F(GuardedGraph, AnAdoptionTellsOfEachExpiryOnceAndNoWatchResumesAcrossIt) {
  const auto expired = follower_.subscribe(kv::Topic::CHANNEL, "__keyevent@0__:expired");
  follower_.run(*service_);
  kv::TestFollower watch{"watcher"};
  watch.subscribe(kv::Topic::PREFIX, "");
  run(ann_, {"NOTIFYEVENTS", "Ex"});
  constexpr std::size_t kJobs = kRemovedEachBatch + 100;
  for (std::size_t i = 0; i < kJobs; ++i) run(ann_, {"SET", std::to_string(i), "1", "PX", "5"});
  service_->begin_batch();
  service_->advance_time({2000});
  service_->remove_expired();
  regenerate_without_junk();
  watch.run(*service_);
  const std::uint64_t position = watch.core.position();
  ASSERT_FALSE(adopt(regenerated()).has_error());
  follower_.run(*service_);
  ASSERT_EQ(follower_.seen[expired].size(), kRemovedEachBatch + 1);
  EXPECT_EQ(follower_.seen[expired].back(), "LOST");
  const auto again = follower_.subscribe(kv::Topic::CHANNEL, "__keyevent@0__:expired");
  follower_.run(*service_);
  service_->remove_expired();
  service_->remove_expired();
  follower_.run(*service_);
  EXPECT_EQ(follower_.seen[again].size(), kJobs - kRemovedEachBatch);
  watch.run(*service_);
  EXPECT_EQ(watch.core.position(), position);
}

TEST_F(GuardedGraph, AReceiverDependsOnTheCauseOfItsMessage) {
  follower_.subscribe(kv::Topic::CHANNEL, "a");
  follower_.subscribe(kv::Topic::PREFIX, "own:");
  follower_.run(*service_);
  run(eve_, {"PUBLISH", "a", "x"});
  mark_client(eve_.key, last_);
  EXPECT_EQ(label_after_message(), Label::kSuspect);
  run(eve_, {"SET", "own:a", "x", "PX", "5"});
  EXPECT_EQ(label_after_message(), Label::kSuspect);
  run(ann_, {"PUBLISH", "a", "y"});
  EXPECT_EQ(label_after_message(), Label::kNotAffected);
  service_->advance_time({2000});
  service_->remove_expired();
  EXPECT_EQ(label_after_message(), Label::kSuspect);
}

TEST_F(GuardedGraph, AnOperatorNeedsAccessToAllKeys) {
  regenerate_without_junk();
  set(kv::editing_rule(true, "operator", "+@all %R~*"));
  EXPECT_TRUE(adopt(regenerated()).error().starts_with("NOPERM"));
  set(kv::editing_rule(true, "operator", "resetkeys"));
  Question question;
  question.set_export_from(0);
  EXPECT_TRUE(ask(question).error().starts_with("NOPERM"));
  EXPECT_FALSE(service_->may_read_everything(kOperator));
}

}  // namespace
}  // namespace steward::audit
