// The Accountability Graph follows deadlines, scripts and the other later commands.

#include "service/audit/testing/audited_service_case.h"
#include "service/testing/new_store.h"

namespace steward::audit {
namespace {

class LaterCommands : public AuditedServiceTest {
 protected:
  LaterCommands() {
    time_ = 1000;
    order_store(kv::allowing_all_scripts());
  }

  // An update of a gateway that heeds its own time.
  Response heeding(UnixMs time, std::initializer_list<std::vector<Bytes>> commands) {
    kv::Request request = kv::request_of_words(commands, time);
    request.set_heeds_own_time(true);
    request.set_sender(77);
    return apply(bob_.key, Provenance().request(request.SerializeAsString(), true));
  }

  void pass_time(UnixMs now) {
    service_->advance_time({time_ = now});
    service_->remove_expired();
  }
  // The label of a write by a new user who has read only this key.
  Label label_after_reading(const Bytes& key) {
    User reader{Bytes(32, ++readers_), {}};
    read(reader, key);
    run(reader, {"SET", "unread", ""});
    return label(last_);
  }
  void adopt_clean_state() {
    regenerate(VIEW_CLEAN);
    EXPECT_EQ(regenerated().different(), 0U);
    ASSERT_FALSE(adopt(regenerated()).has_error());
  }

  char readers_ = 0;
};

TEST_F(LaterCommands, AKeyThatABadUpdateLetExpireTaintsItsReadersAndComesBack) {
  run(ann_, {"SET", "a", "good"});
  run(eve_, {"PEXPIRE", "a", "10"});
  mark(MARK_CORRUPT_UPDATE, last_);
  pass_time(2000);
  EXPECT_EQ(service_->size(), 0U);
  EXPECT_EQ(label_after_reading("a"), Label::kSuspect);
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "a"), "good");
}

TEST_F(LaterCommands, RegenerationExecutesEachUpdateAtItsOwnTime) {
  run(ann_, {"SET", "n", "5", "PX", "100"});
  EXPECT_EQ(run(ann_, {"INCR", "n"}), "6");
  pass_time(2000);
  EXPECT_EQ(run(ann_, {"INCR", "n"}), "1");
  run(ann_, {"SET", "lease", "ann", "PX", "100"});
  run(eve_, {"SET", "junk", ""});
  mark(MARK_CORRUPT_UPDATE, last_);
  service_->advance_time({2050});
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "n"), "1");
  EXPECT_EQ(run(bob_, {"PTTL", "lease"}), "50");
  pass_time(3000);
  EXPECT_EQ(read(bob_, "lease"), "nil");
}

TEST_F(LaterCommands, ExpiredKeysOfScriptsPileUpNeitherInTheLiveNorInTheRegeneratedState) {
  constexpr std::uint64_t kKeys = 1200;
  static_assert(kKeys > kRemovedEachBatch);
  const Bytes script = "for i=1,ARGV[2] do redis.call('psetex',ARGV[1]..i,100,'') end";
  for (const char* prefix : {"a", "b", "c"}) {
    service_->begin_batch();
    service_->advance_time({time_ += 200});
    run(ann_, {"EVAL", script, "0", prefix, std::to_string(kKeys)});
    service_->remove_expired();
    EXPECT_EQ(service_->size(), kKeys);
  }
  run(eve_, {"SET", "junk", ""});
  mark(MARK_CORRUPT_UPDATE, last_);
  service_->begin_batch();
  adopt_clean_state();
  EXPECT_EQ(service_->size(), kKeys);
  // The batch of the adoption has added no deadline, whatever the regeneration has replayed.
  pass_time(time_ + 200);
  EXPECT_EQ(service_->size(), kKeys - kRemovedEachBatch);
}

TEST_F(LaterCommands, AnUpdateThatAwaitsTimeEntersTheHistoryOnlyAsFarAsItRan) {
  run(ann_, {"SET", "a", "1", "PX", "100"});
  const Response stopped = heeding(1200, {{"GET", "a"}, {"SET", "b", "1"}, {"INCR", "a"}});
  EXPECT_TRUE(stopped.has_written());
  EXPECT_FALSE(heeding(1200, {{"INCR", "a"}}).has_written());
  EXPECT_FALSE(heeding(1200, {{"EVAL", "redis.call('incr', 'b') redis.call('get', 'a')", "0"}})
                   .has_written());
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "a"), "1");
  EXPECT_EQ(read(bob_, "b"), "1");
}

TEST_F(LaterCommands, AReplayDoesNotStopAtAKeyThatIsOverdueOnlyWithoutABadUpdate) {
  run(ann_, {"SET", "a", "1", "PX", "100"});
  run(eve_, {"PERSIST", "a"});
  mark(MARK_CORRUPT_UPDATE, last_);
  heeding(1200,
          {{"INCR", "a"}, {"EVAL", "redis.call('incrby', 'a', redis.call('get', 'a'))", "0"}});
  regenerate(VIEW_CLEAN_AND_SUSPECT);
  EXPECT_EQ(read(bob_, "a", VIEW_CLEAN_AND_SUSPECT), "4");
}

TEST_F(LaterCommands, AReplayedScriptIsToldTheSameTime) {
  heeding(5000, {{"TIME"}});
  heeding(3000, {{"EVAL", "redis.call('set', 'at', redis.call('time')[1])", "0"}});
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "at"), "5");
  heeding(3000, {{"EVAL", "redis.call('set', 'later', redis.call('time')[1])", "0"}});
  EXPECT_EQ(read(bob_, "later"), "5");
}

TEST_F(LaterCommands, AReplayedTimeCommandIsToldTheTimeOfTheWriteThatOvertookIt) {
  heeding(5000, {{"SET", "at", "5"}});
  heeding(3000, {{"TIME"}, {"SET", "b", ""}});
  heeding(3000, {{"EVAL", "redis.call('set', 'seen', redis.call('time')[1])", "0"}});
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "seen"), "5");
}

TEST_F(LaterCommands, AnOverdueKeyIsNoAlternative) {
  run(ann_, {"SET", "a", "1", "PX", "100"});
  run(eve_, {"SET", "b", "1"});
  EXPECT_EQ(heeding(1050, {{"GETANY", "a", "b"}}).read_any_size(), 2);
  EXPECT_EQ(heeding(1200, {{"GETANY", "a", "b"}}).read_any_size(), 0);
}

TEST_F(LaterCommands, AScriptDependsOnWhatItReadsAndWritesOnlyWhatItChanges) {
  run(eve_, {"SET", "bad", "1"});
  mark(MARK_CORRUPT_UPDATE, last_);
  run(ann_,
      {"EVAL", "redis.call('set', 'copy', redis.call('getdel', 'bad')) error()", "1", "other"});
  EXPECT_EQ(label(last_), Label::kSuspect);
  EXPECT_EQ(label_after_reading("copy"), Label::kSuspect);
  EXPECT_EQ(label_after_reading("bad"), Label::kSuspect);
  EXPECT_EQ(label_after_reading("other"), Label::kNotAffected);
}

TEST_F(LaterCommands, AScriptIsExecutedAgainAlthoughItsSourceWasForgotten) {
  const Bytes digest = run(eve_, {"SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])"});
  run(ann_, {"EVALSHA", digest, "1", "n"});
  run(eve_, {"SCRIPT", "FLUSH"});
  run(eve_, {"SET", "junk", ""});
  mark(MARK_CORRUPT_UPDATE, last_);
  adopt_clean_state();
  EXPECT_EQ(run(bob_, {"EVAL", "return redis.call('get', 'n')", "0"}), "1");
}

TEST_F(LaterCommands, TaintFollowsAValueAndACommandThatIsDeclinedWashesNoneAway) {
  run(eve_, {"SET", "a", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  const std::uint64_t updates = overview().updates();
  run(ann_, {"SET", "a", "x", "IFEQ", "good"});
  run(ann_, {"DELIFEQ", "a", "good"});
  run(ann_, {"MSETNX", "a", "x"});
  run(ann_, {"PERSIST", "a"});
  run(ann_, {"WATCH", "a"});
  EXPECT_EQ(overview().updates(), updates);
  run(bob_, {"RENAME", "a", "b"});
  EXPECT_EQ(label_after_reading("a"), Label::kSuspect);
  EXPECT_EQ(label_after_reading("b"), Label::kSuspect);
}

TEST_F(LaterCommands, AScriptThatCopiesAKeyHasNotWrittenIt) {
  run(ann_, {"SET", "a", "good"});
  run(eve_, {"EVAL", "redis.call('copy', 'a', 'b')", "0"});
  mark(MARK_CORRUPT_UPDATE, last_);
  EXPECT_EQ(label_after_reading("a"), Label::kNotAffected);
  EXPECT_EQ(label_after_reading("b"), Label::kSuspect);
}

// The state that executes the history has no limit, and would complete the script.
TEST_F(LaterCommands, AScriptThatMeetsMaxmemoryIsUndoneAndLeavesNoUpdate) {
  kv::Request limit;
  limit.set_new_maxmemory(100);
  order_store(limit);
  run(ann_, {"EVAL", "redis.call('incr', 'a') redis.pcall('set', 'b', ('x'):rep(200))", "0"});
  EXPECT_EQ(service_->size(), 0U);
  EXPECT_EQ(overview().updates(), 0U);
}

TEST_F(LaterCommands, RegenerationUsesTheWorkFactorOfEachUpdate) {
  const auto set_factor = [this](std::uint32_t factor) {
    kv::Request request;
    request.set_work_factor(factor);
    order_store(request);
  };
  const std::vector<Bytes> heavy = {"EVAL", "for i=1,6e6 do end redis.call('incr', 'n')", "0"};
  run(ann_, heavy);
  EXPECT_EQ(read(bob_, "n"), "nil");
  set_factor(4);
  run(ann_, heavy);
  set_factor(1);
  run(eve_, {"SET", "n", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "n"), "1");
}

TEST_F(LaterCommands, TheHistoryHoldsAllSourcesOfTheLargestTransaction) {
  kv::Request request;
  request.set_work_factor(kv::kMaxWorkFactor);
  order_store(request);
  const Bytes digest =
      run(ann_, {"SCRIPT", "LOAD", "redis.call('incr', 'n') --" + Bytes(60'000, 'x')});
  for (const std::size_t calls : {60U, 18U}) {  // The first transaction is refused.
    request.Clear();
    request.set_atomic(true);
    const Bytes argument(2'000'000 / calls, 'y');
    for (std::size_t i = 0; i < calls; ++i) {
      request.MergeFrom(kv::request_of_words({{"EVALSHA", digest, "0", argument}}, time_));
    }
    apply(ann_.key, Provenance().request(request.SerializeAsString(), true));
  }
  run(eve_, {"SET", "n", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "n"), "18");
}

// The history omits the first script, which writes nothing.
TEST_F(LaterCommands, RegenerationRepeatsRandomChoices) {
  run(ann_, {"EVAL", "for i=1,500 do redis.call('sadd', 's', i) end", "0"});
  kv::Request request =
      kv::request_of_words({{"EVAL", "return 1", "0"},
                            {"EVAL", "redis.call('set', 'chosen', redis.call('spop', 's'))", "0"},
                            {"SPOP", "s"}},
                           time_);
  request.set_random_seed(12345);
  apply(ann_.key, Provenance().request(request.SerializeAsString(), true));
  const Bytes chosen = read(ann_, "chosen");
  run(eve_, {"SET", "chosen", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  adopt_clean_state();
  EXPECT_EQ(read(bob_, "chosen"), chosen);
}

}  // namespace
}  // namespace steward::audit
