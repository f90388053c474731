// The history lies in records, and the last writer of a key beside its value.
#include "common/split_mix.h"
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

class HistoryInRecords : public AuditedServiceTest {
 protected:
  // Where AuditedService::records_of_state has them.
  static constexpr std::size_t kBaseValues = 6;
  static constexpr std::size_t kLiveWriters = 10;
  static constexpr std::size_t kHistory = 12;

  static Bytes increments(std::uint64_t first, std::uint64_t keys) {
    kv::Request request;
    for (std::uint64_t key = first; key < first + keys; ++key) {
      kv::Command& command = *request.add_commands();
      command.add_args(key % 97 == 0 ? "DEL" : "INCR");
      command.add_args("a rather long key with the number " + std::to_string(key));
    }
    Request outer;
    outer.set_service(request.SerializeAsString());
    return outer.SerializeAsString();
  }

  std::uint64_t size_of(std::size_t tree) { return service_->records_of_state().at(tree)->size(); }
};

TEST_F(HistoryInRecords, LeavesLittleInPagesAndNoWriterOfAKeyThatExists) {
  for (int i = 0; i < 900; ++i) run(ann_, {"SET", std::to_string(i), Bytes(2000, 'v')});
  std::size_t in_pages = 0;
  for (const auto& [key, content] : service_->collect()) in_pages += content.value_or("").size();
  EXPECT_LT(in_pages, 3 * PagedLog::kPageBytes);
  EXPECT_GT(size_of(kHistory), 20U);
  EXPECT_EQ(size_of(kLiveWriters), 0U);
}

TEST_F(HistoryInRecords, AnUpdateThatDeletesAKeyDependsOnItsWriter) {
  run(eve_, {"SET", "a", "1"});
  mark_client(eve_.key, 0);
  EXPECT_EQ(run(ann_, {"GETDEL", "a"}), "1");
  EXPECT_EQ(label(last_), Label::kSuspect);
}

TEST_F(HistoryInRecords, ALargeUpdateLeavesItPieceByPiece) {
  service_ = make_service(8000);
  apply(ann_.key, increments(1, 2000));
  std::uint64_t before = 0;
  for (int i = 0; i < 10'000 && before < 1900; ++i) {
    run(i % 2 == 0 ? ann_ : bob_, {"SET", "small", "1"});
    ASSERT_LE(size_of(kBaseValues), before + 5);
    before = size_of(kBaseValues);
  }
  EXPECT_GE(before, 1900U);
}

TEST_F(HistoryInRecords, StaysNearItsLimitWhileLargeUpdatesLeaveIt) {
  service_ = make_service(100);
  for (int i = 0; i < 5; ++i) apply(ann_.key, increments(1, 2000));
  for (int i = 0; i < 600; ++i) {
    run(i % 2 == 0 ? ann_ : bob_, {"SET", "small", "1"});
    ASSERT_LE(last_ - service_->base(), 140U);
  }
}

TEST_F(HistoryInRecords, APipelineThatRanOutOfRoomUnderRules2DoesSoInTheBaseToo) {
  service_ = make_service(400, 1 << 30, Rules(2));  // these rules keep its refused commands
  run(bob_, {"SET", "big", Bytes(512 << 10, 'b')});
  const Bytes get = kv_request({{"GET", "big"}});
  Request pipeline;
  for (int i = 0; i < 20; ++i) *pipeline.mutable_service() += get;
  *pipeline.mutable_service() += kv_request({{"SET", "k", "1"}, {"SET", "p", Bytes(20'000, 'p')}});
  apply(ann_.key, pipeline.SerializeAsString());
  follow_rules(*service_, Rules::newest(), Rules(2));
  while (service_->unmoved_bytes() > 0) service_->move_to_records(1 << 20);
  for (int i = 0; i < 600; ++i) run(i % 2 == 0 ? ann_ : bob_, {"SET", "small", "1"});
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(read(ann_, "k"), "nil");
  EXPECT_EQ(read(ann_, "k", VIEW_CLEAN), "nil");
}

// The twin takes the other's state now and then, as after a restart or a transfer.
TEST_F(HistoryInRecords, IsEqualAtAServerThatLoadsItAtAnyPoint) {
  constexpr std::uint64_t kHeld = 40;
  service_ = make_service(kHeld);
  auto twin = make_service(kHeld);
  SavedState saved;
  SavedState saved_by_twin;
  std::uint64_t random = 1;
  const auto below = [&random](std::uint64_t end) { return split_mix(random) % end; };
  for (int i = 0; i < 400; ++i) {
    const Bytes payload = increments(below(500), below(8) == 0 ? 1500 : 1 + below(40));
    const Bytes client = i % 3 == 0 ? bob_.key : ann_.key;
    const Author author{client, payload};
    const Bytes result = service_->apply_from(author, payload);
    const bool away = below(10) == 0;
    ASSERT_TRUE(away || twin->apply_from(author, payload) == result) << i;
    const PageChanges changes = saved.save(*service_);
    if (away && below(2) == 0) {
      ASSERT_TRUE(saved.load_changes_into(*twin, changes) || saved.load_into(*twin)) << i;
    } else if (away) {
      ASSERT_TRUE(saved.load_into(*(twin = make_service(kHeld)))) << i;
    }
    if (away) saved_by_twin = saved;
    saved_by_twin.save(*twin);
    ASSERT_TRUE(saved == saved_by_twin) << i;
  }
  ASSERT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(regenerated().different(), 0U);
  for (std::uint64_t key = 0; key < 2000; key += 7) {
    const Bytes name = "a rather long key with the number " + std::to_string(key);
    ASSERT_EQ(read(ann_, name, VIEW_CLEAN), read(ann_, name)) << key;
  }
}

}  // namespace
}  // namespace steward::audit
