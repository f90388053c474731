// The account of a state that is, or becomes, records.
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

using AccountOfRecords = AuditedServiceTest;

TEST_F(AccountOfRecords, TaintOutlastsTheMoveFromOlderRulesAndIsLeftOutAfterIt) {
  service_ = make_service(200, 1 << 30, Rules(3));
  for (int i = 0; i < 220; ++i) run(i % 2 == 0 ? ann_ : bob_, {"SET", std::to_string(i % 20), "1"});
  run(eve_, {"SET", "0", "1000"});
  run(eve_, {"DEL", "1"});
  mark_client(eve_.key, 0);
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  follow_rules(*service_, Rules::newest(), Rules(3));
  EXPECT_EQ(overview().regenerated_size(), 0);
  EXPECT_TRUE(regenerate(VIEW_CLEAN).has_error());
  while (service_->unmoved_bytes() > 0) {
    service_->move_to_records(1);
    User reader{bob_.key, {}};
    EXPECT_EQ(read(reader, "1"), "nil");
    run(reader, {"SET", "rests on a deletion", "1"});
    EXPECT_EQ(label(last_), Label::kSuspect);
  }
  run(bob_, {"INCR", "0"});
  EXPECT_EQ(label(last_), Label::kSuspect);
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  const Bytes before = regenerated().digest();
  run(ann_, {"INCR", "2"});
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_NE(regenerated().digest(), before);
  ASSERT_FALSE(adopt(regenerated()).has_error());
  EXPECT_EQ(read(ann_, "0") + read(ann_, "1") + read(ann_, "2"), "112");
  EXPECT_EQ(service_->size(), 20U);
}

TEST_F(AccountOfRecords, AReserveHoldsAgainstAFlood) {
  service_ = make_service(50);
  run(ann_, {"SET", "a", "1"});
  for (int i = 0; i < 500; ++i) run(eve_, {"INCR", "a"});
  mark_client(eve_.key, 0);
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_TRUE(regenerated().from_reserve());
  ASSERT_FALSE(adopt(regenerated()).has_error());
  EXPECT_EQ(read(ann_, "a"), "1");
}

TEST_F(AccountOfRecords, SettledDeletionsGo) {
  service_ = make_service(50, 1 << 19);
  for (int i = 0; i < 30'000; ++i) run(ann_, {"DEL", std::to_string(i)});
  for (const Records* records : service_->records_of_state()) EXPECT_LT(records->size(), 15'000U);
}

}  // namespace
}  // namespace steward::audit
