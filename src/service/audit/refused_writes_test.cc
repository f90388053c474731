// What the service inside refuses, and its limit, in the account and in regenerated states.

#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

class RefusedWrites : public AuditedServiceTest {
 protected:
  void limit(std::uint64_t bytes) {
    kv::Request inner;
    inner.set_new_maxmemory(bytes);
    order_store(inner);
    EXPECT_TRUE(service_->take_order().has_value());
  }

  Response pipeline(std::initializer_list<std::vector<Bytes>> commands) {
    return apply(ann_.key, Provenance().request(kv_request(commands), true));
  }

  const Bytes large_ = Bytes(100, 'x');
};

TEST_F(RefusedWrites, WashNoTaintAway) {
  limit(100);
  run(eve_, {"SET", "a", "bad"});
  mark(MARK_CORRUPT_UPDATE, last_);
  EXPECT_FALSE(pipeline({{"SET", "a", large_}}).has_written());
  pipeline({{"SET", "a", large_}, {"MSET", "a", "1", "odd"}, {"FLUSHALL", "?"}, {"SET", "b", ""}});
  EXPECT_EQ(read(bob_, "a"), "bad");
  run(bob_, {"SET", "c", ""});
  EXPECT_EQ(label(last_), Label::kSuspect);
}

TEST_F(RefusedWrites, StayRefusedAndTheLimitStaysWhenAStateIsAdopted) {
  run(bob_, {"SET", "early", large_ + large_});
  limit(400);
  run(eve_, {"SET", "junk", large_});
  mark(MARK_CORRUPT_UPDATE, last_);
  pipeline({{"SET", "refused", large_}, {"SET", "small", "1"}});
  regenerate(VIEW_CLEAN);
  limit(50);
  EXPECT_EQ(regenerated().different(), 0U);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  EXPECT_EQ(service_->memory().used, 211U) << "early and small";
  EXPECT_EQ(service_->memory().limit, 50U);

  SavedState saved;
  saved.save(*service_);
  const auto other = make_service();
  ASSERT_TRUE(saved.load_into(*other));
  EXPECT_EQ(other->memory().limit, 50U);
  limit(0);
  EXPECT_TRUE(pipeline({{"SET", "more", large_}}).has_written());
}

TEST_F(RefusedWrites, SearchesTaintAndAreNotExecutedAgain) {
  run(bob_, {"SET", "z", "1"});
  run(eve_, {"FLUSHALL"});
  mark(MARK_CORRUPT_UPDATE, last_);
  const Response done = pipeline({{"KEYS", "z"}, {"SCAN", "0"}, {"SET", "a", "1"}});
  EXPECT_EQ(label(done.written().update()), Label::kSuspect);
  regenerate(VIEW_CLEAN_AND_SUSPECT);
  EXPECT_EQ(regenerated().different(), 0U) << "they would find z";
  EXPECT_EQ(read(bob_, "a", VIEW_CLEAN_AND_SUSPECT), "1");
}

TEST_F(RefusedWrites, AnOrderedReadOfOlderRulesHasNoBudget) {
  service_ = make_service(1000, 1 << 30, Rules(2));
  for (int i = 0; i < 300; ++i) run(ann_, {"SET", Bytes(1000, 'a') + std::to_string(i), ""});
  const std::vector<Bytes> search = {"KEYS", Bytes(1000, 'b')};
  kv::Response response;
  ASSERT_TRUE(response.ParseFromString(pipeline({search, search}).service()));
  EXPECT_EQ(response.values_size(), 2);
}

}  // namespace
}  // namespace steward::audit
