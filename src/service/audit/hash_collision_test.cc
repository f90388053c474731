// The graph names a key by a hash of 64 bits. Two keys with one hash must not hide taint.
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

class HashCollision : public AuditedServiceTest {
 protected:
  void SetUp() override {
    const kv::PagedMap map(kv::HashKey{});
    ASSERT_EQ(map.hash(poisoned_), map.hash(other_));
  }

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

TEST_F(HashCollision, HidesNoTaintWhileKeysOfOlderRulesMoveToDisk) {
  service_ = make_service(1000, 1 << 30, Rules(3));
  poison();
  follow_rules(*service_, Rules::newest(), Rules(3));
  run(ann_, {"SET", other_, "harmless"});
  EXPECT_EQ(label_of_a_copy(), Label::kSuspect);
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
