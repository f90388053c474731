#include "service/audit/request_form.h"

#include "service/audit/store_without_graph.h"
#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

const Rules kWithoutBothForms(Rules::first_with(Feature::kChangeableAccountability).number() - 1);

std::vector<Bytes> plain_requests() {
  kv::Request limit;
  limit.set_new_maxmemory(0);
  kv::Request scripts;
  scripts.set_script_order("");
  kv::Request memory;
  memory.set_wants_memory(true);
  return {kv_request({{"GET", "\n"}}), kv_request({{"SET", "k", Bytes(1 << 20, '\n')}}),
          limit.SerializeAsString(), scripts.SerializeAsString(), memory.SerializeAsString()};
}

TEST(RequestForm, EveryRequestOfAClientHasOneForm) {
  for (const Bytes& plain : plain_requests()) {
    const Bytes wrapped = Provenance().request(plain, true, VIEW_LIVE, "user");
    EXPECT_EQ(plain_form_of(plain, Rules::newest()), Plain::kUntracked);
    EXPECT_EQ(plain_form_of(wrapped, Rules::newest()), Plain::kNo);
    EXPECT_FALSE(parse_wrapped(plain, Rules::newest()));
    EXPECT_EQ(parse_wrapped(wrapped, Rules::newest()).value().service(), plain);
    EXPECT_EQ(plain_form_of(plain, kWithoutBothForms), Plain::kNo);
    EXPECT_FALSE(parse_wrapped(wrapped, kWithoutBothForms));
  }
}

TEST(RequestForm, AStoreWithoutAGraphNeverAnswersForARegeneratedState) {
  StoreWithoutGraph store(kv::HashKey{});
  follow_rules(store, Rules::newest());
  Provenance reader;
  const Bytes get = kv_request({{"GET", "k"}});
  EXPECT_EQ(reader.result(store.query(reader.request(get, false))).value(), store.query(get));
  EXPECT_FALSE(reader.result(store.query(reader.request(get, false, VIEW_CLEAN))));
}

using PlainRequestTest = AuditedServiceTest;

TEST_F(PlainRequestTest, AnUntrackedWriteIsRecordedAndDependsOnAllEarlierUpdates) {
  run(eve_, {"SET", "bad", "1"});
  EXPECT_EQ(value(service_->apply_from({ann_.key, "signed"}, kv_request({{"INCR", "n"}}))), "1");
  const Node untracked = service_->graph().graph().end() - 1;
  EXPECT_EQ(service_->graph().key_of(untracked), ann_.key);
  mark_client(eve_.key, 0);
  EXPECT_EQ(label(untracked), Label::kSuspect);
}

TEST_F(PlainRequestTest, ASenderThatCanTrackIsToldToAndNothingIsExecuted) {
  kv::Request flag;
  flag.set_can_track(true);
  const Bytes set = kv_request({{"SET", "k", "1"}}) + flag.SerializeAsString();
  EXPECT_EQ(service_->apply_from({ann_.key, "signed"}, set), needs_tracking());
  EXPECT_EQ(service_->query(kv_request({{"GET", "k"}}) + flag.SerializeAsString()),
            needs_tracking());
  EXPECT_EQ(read(ann_, "k"), "nil");
}

}  // namespace
}  // namespace steward::audit
