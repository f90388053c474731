#include "service/audit/testing/audited_service_case.h"
#include "service/request/key_hash.h"

namespace steward::audit {
namespace {

class MembersInTheGraph : public AuditedServiceTest {
 protected:
  MembersInTheGraph() { time_ = 1000; }

  User new_user() { return {crypto::sha256(std::to_string(++users_)).str(), {}}; }
  Bytes run_as_new_user(std::vector<Bytes> command) {
    User user = new_user();
    return run(user, std::move(command));
  }
  void run_bad(std::vector<Bytes> command) {
    run(eve_, std::move(command));
    mark(MARK_CORRUPT_UPDATE, last_);
  }
  // Whether it taints the next write of a new user.
  bool taints(std::vector<Bytes> command) {
    User user = new_user();
    run(user, std::move(command));
    run(user, {"SET", "unread", ""});
    return label(last_) != Label::kNotAffected;
  }

  int users_ = 0;
};

TEST_F(MembersInTheGraph, ABadFieldTaintsOnlyItsReadersAndThoseOfTheWholeHash) {
  run_bad({"HSET", "h", "bad", "1"});
  EXPECT_FALSE(taints({"HSET", "h", "good", "1"}));
  EXPECT_FALSE(taints({"HMGET", "h", "good", "missing"}));
  EXPECT_TRUE(taints({"HGET", "h", "bad"}));
  for (const char* name : {"HLEN", "HGETALL", "EXISTS", "GET"}) EXPECT_TRUE(taints({name, "h"}));
  EXPECT_TRUE(taints({"SISMEMBER", "h", "good"}));
  EXPECT_TRUE(taints({"HSET", "h", "bad", "2"}));  // Its reply says that the field was there.
  EXPECT_FALSE(taints({"HGETALL", "h"}));
}

TEST_F(MembersInTheGraph, ABadRemovalIsNotLostAmongManyLaterWrites) {
  run(ann_, {"ZADD", "z", "1", "first", "2", "second"});
  run_bad({"ZREM", "z", "first"});
  int tainted = 0;
  for (int i = 0; i < 1000; ++i) tainted += taints({"ZADD", "z", "3", std::to_string(i)}) ? 1 : 0;
  EXPECT_GT(tainted, 0);
  EXPECT_LT(tainted, 20);
  EXPECT_TRUE(taints({"ZSCORE", "z", "first"}));
  EXPECT_TRUE(taints({"ZRANK", "z", "second"}));
  EXPECT_TRUE(taints({"ZPOPMIN", "z"}));
  EXPECT_TRUE(taints({"ZSCORE", "z", "second"}));
}

TEST_F(MembersInTheGraph, AllMembersDecideWhetherAKeyAndItsDeadlineStay) {
  run(ann_, {"SADD", "s", "a", "b"});
  run_bad({"SREM", "s", "a"});
  run_as_new_user({"SREM", "s", "b"});
  EXPECT_TRUE(taints({"EXISTS", "s"}));

  run(ann_, {"SADD", "t", "a"});
  run(ann_, {"EXPIRE", "t", "100"});
  run_bad({"SADD", "t", "b"});
  EXPECT_TRUE(taints({"SREM", "t", "a"}));
}

TEST_F(MembersInTheGraph, EmptyingAndRefillingInOneRequestHidesNoWriter) {
  run(ann_, {"SADD", "banned", "a", "eve"});
  run_bad({"SMOVE", "banned", "other", "eve"});
  const Bytes both = kv_request({{"SREM", "banned", "a"}, {"SADD", "banned", "b"}});
  apply(bob_.key, Provenance().request(both, true));
  EXPECT_TRUE(taints({"SISMEMBER", "banned", "eve"}));
}

TEST_F(MembersInTheGraph, AnOverwrittenUpdateDecidesNoRandomChoice) {
  // An overwrite ends a dependency only if no other member shares the group.
  const auto group = [](BytesView member) { return kv::hash_of({}, member) % 256; };
  for (int i = 0; i < 50; ++i) {
    const Bytes member = std::to_string(i);
    if (group(member) != group("x")) run(ann_, {"SADD", "s", member});
  }
  run_bad({"SADD", "s", "x"});
  run_as_new_user({"SREM", "s", "x"});
  const Bytes popped = run(ann_, {"SPOP", "s"});
  ASSERT_EQ(label(last_), Label::kNotAffected);
  regenerate(VIEW_CLEAN);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  EXPECT_EQ(run(bob_, {"SISMEMBER", "s", popped}), "0");
}

TEST_F(MembersInTheGraph, AWriterOfManyMembersCountsOnce) {
  run_bad({"SET", "unrelated", "1"});
  std::vector<Bytes> exists = {"EXISTS"};
  std::vector<Bytes> add = {"SADD"};
  for (int i = 0; i < 1000; ++i) add.push_back(std::to_string(i));
  for (int key = 0; key < 12; ++key) {
    add[1] = exists.emplace_back(std::to_string(key));
    run(ann_, add);
  }
  EXPECT_FALSE(taints(exists));
}

TEST_F(MembersInTheGraph, TooManyWritersCountAsAllEarlierUpdates) {
  std::vector<Bytes> exists = {"EXISTS"};
  for (int key = 0; key < 30; ++key) {
    exists.push_back(std::to_string(key));
    for (int i = 0; i < 100; ++i) run(ann_, {"SADD", exists.back(), std::to_string(i)});
  }
  EXPECT_FALSE(taints(exists));
  run_bad({"SADD", exists.back(), "bad"});
  EXPECT_TRUE(taints(exists));
  const Bytes both = kv_request({exists, {"SET", "x", "1"}});
  EXPECT_EQ(label(apply(bob_.key, Provenance().request(both, true)).written().update()),
            Label::kSuspect);
}

TEST_F(MembersInTheGraph, TheCleanStateKeepsHonestMembersAndRandomChoices) {
  service_ = make_service(20);
  for (int i = 0; i < 300; ++i) run(ann_, {"SADD", "s", std::to_string(i)});
  const Bytes popped = run(ann_, {"SPOP", "s"});
  run(ann_, {"SADD", "admins", "ann", "bob"});
  run_bad({"SADD", "admins", "eve"});
  run_bad({"SREM", "admins", "bob"});
  EXPECT_EQ(run_as_new_user({"SREM", "admins", "bob"}), "0");

  SavedState saved;
  saved.save(*service_);
  service_ = make_service(20);
  ASSERT_TRUE(saved.load_into(*service_));
  regenerate(VIEW_CLEAN);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  EXPECT_EQ(run(bob_, {"SCARD", "s"}), "299");
  EXPECT_EQ(run(bob_, {"SISMEMBER", "s", popped}), "0");
  EXPECT_EQ(run(bob_, {"SCARD", "admins"}), "1");
  EXPECT_FALSE(taints({"SMEMBERS", "admins"}));
}

}  // namespace
}  // namespace steward::audit
