// Two keys with the same 64-bit hash have last writers of their own.
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

class HashCollision : public AuditedServiceTest {
 protected:
  void SetUp() override { ASSERT_EQ(kv::hash_of({}, poisoned_), kv::hash_of({}, other_)); }

  void poison() {
    run(eve_, {"SET", poisoned_, "poison"});
    mark_client(eve_.key, 0);
  }

  // The label of what Bob writes after he has read the poisoned key.
  Label label_of_a_copy() {
    EXPECT_EQ(read(bob_, poisoned_), "poison");
    run(bob_, {"SET", "copy", "poison"});
    return label(last_);
  }

  // A birthday search finds such a pair in under a minute.
  const Bytes poisoned_ = "\xce\x7f\x34\xad\x13\x44\xd4\xf8";
  const Bytes other_ = "\xf3\x38\x12\x52\x4f\x67\x52\xcd";
};

TEST_F(HashCollision, AWriteOfTheOtherKeyHidesNoTaint) {
  poison();
  run(ann_, {"SET", other_, "harmless"});
  EXPECT_EQ(label(last_), Label::kNotAffected);
  EXPECT_EQ(label_of_a_copy(), Label::kSuspect);
}

TEST_F(HashCollision, AWriteOfTheOtherKeyHidesNoTaintedDeletion) {
  run(eve_, {"DEL", poisoned_});
  run(ann_, {"SET", other_, "harmless"});
  mark_client(eve_.key, 0);
  EXPECT_EQ(read(bob_, poisoned_), "nil");
  run(bob_, {"SET", "copy", "nothing"});
  EXPECT_EQ(label(last_), Label::kSuspect);
}

TEST_F(HashCollision, HidesNoTaintInARegeneratedState) {
  User mal{Bytes(32, 'm'), {}};
  run(eve_, {"SET", poisoned_, "poison"});
  run(mal, {"DEL", poisoned_});
  run(ann_, {"SET", other_, "harmless"});
  mark_client(mal.key, 0);
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  ASSERT_FALSE(adopt(regenerated()).has_error());
  mark_client(eve_.key, 0);
  EXPECT_EQ(label_of_a_copy(), Label::kSuspect);
}

TEST_F(HashCollision, ADeletionOfTheOtherKeyHidesNoTaint) {
  poison();
  run(ann_, {"DEL", other_});
  EXPECT_EQ(label_of_a_copy(), Label::kSuspect);
}

TEST_F(HashCollision, OverwritingTheSameKeyStillEndsItsTaint) {
  poison();
  run(ann_, {"SET", poisoned_, "poison"});
  EXPECT_EQ(label_of_a_copy(), Label::kNotAffected);
}

// Under rules 3 the last writers are in buckets, and under rules 6 in records without names.
TEST_F(HashCollision, AWriterFromOlderRulesCountsUntilItsKeyIsWritten) {
  for (const Rules older : {Rules(3), Rules(6)}) {
    service_ = make_service(1000, 1 << 30, older);
    eve_.provenance = ann_.provenance = bob_.provenance = {};
    poison();
    ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
    follow_rules(*service_, Rules::newest(), older);
    EXPECT_EQ(overview().regenerated_size(), 0);
    EXPECT_EQ(label_of_a_copy(), Label::kSuspect);
    run(ann_, {"SET", poisoned_, "clean"});
    while (service_->unmoved_bytes() > 0) service_->move_to_records(1 << 20);
    User reader{Bytes(32, 'r'), {}};
    EXPECT_EQ(read(reader, poisoned_), "clean");
    EXPECT_EQ(read(reader, other_), "nil");
    run(reader, {"SET", "report", "clean"});
    EXPECT_EQ(label(last_), Label::kNotAffected);
  }
}

// Stored logs must execute as they did when they were written.
TEST_F(HashCollision, HidesTaintUnderOlderRules) {
  service_ = make_service(1000, 1 << 30, Rules(6));
  poison();
  run(ann_, {"SET", other_, "harmless"});
  EXPECT_EQ(label_of_a_copy(), Label::kNotAffected);
}

}  // namespace
}  // namespace steward::audit
