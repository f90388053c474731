#include "server/state/state_conversion.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "server/state/testing/kv_state.h"
#include "service/audit/state_layout.h"
#include "service/audit/store_without_graph.h"

namespace steward::state {
namespace {

using testing::KvState;

// One server, which is opened again for each epoch and keeps its records.
class ConversionTest : public ::testing::Test {
 protected:
  struct Opened {
    std::unique_ptr<PageSet> pages;
    StateMachine* service = nullptr;
    std::unique_ptr<Execution> execution;
  };

  Opened open(bool keeps_graph, std::optional<crypto::Digest> initial = std::nullopt) const {
    std::unique_ptr<StateMachine> service;
    if (keeps_graph) {
      service = std::make_unique<audit::AuditedService>(
          std::make_unique<kv::KvStore>(kv::HashKey{}), audit::AuditOptions{1000, 1 << 30, epoch_});
    } else {
      service = std::make_unique<audit::StoreWithoutGraph>(kv::HashKey{});
    }
    Opened out{std::make_unique<PageSet>(forest_), service.get(), nullptr};
    out.execution = std::make_unique<Execution>(
        std::move(service), *out.pages, KvState::make_keys(), ClientTable::Limits(), initial);
    return out;
  }

  void begin_epoch(bool keeps_graph) {
    const Pages last = now_.execution->pages().shared();
    ++epoch_;
    Opened next = open(keeps_graph, pages_root(last));
    next.execution->pages().hold_initial(last);
    next.execution->install(0);
    next.execution->pages().hold_initial(std::nullopt);
    std::swap(now_, next);
  }

  Bytes order(const Bytes& payload, bool restores = false) {
    wire::Update update;
    update.set_client(Bytes(KvState::kOperator));
    update.set_session(++sessions_);
    update.set_timestamp(1);
    update.set_payload(payload);
    update.set_restores(restores);
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    now_.execution->execute(now_.execution->executed() + 1,
                            wire::make_batch({outer.SerializeAsString()}));
    return now_.execution->take_replies().at(0).result();
  }

  audit::Response order(const audit::Request& request) {
    audit::Response response;
    EXPECT_TRUE(response.ParseFromString(order(request.SerializeAsString())));
    return response;
  }

  // It sends the wrapped form in every epoch, with what `reader_` remembers.
  audit::Response run(std::initializer_list<BytesView> words) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const BytesView word : words) command.add_args(Bytes(word));
    const Bytes result = order(reader_.request(request.SerializeAsString(), true));
    EXPECT_TRUE(reader_.result(result));
    return audit::parse_response(result).value();
  }

  Bytes get(BytesView key) {
    kv::Response response;
    EXPECT_TRUE(response.ParseFromString(run({"GET", key}).service()));
    return response.values(0).bulk();
  }

  audit::Overview overview() const {
    audit::Request request;
    request.mutable_question()->set_overview(true);
    const Bytes answer = now_.service->query_from(KvState::kOperator, request.SerializeAsString());
    return audit::parse_response(answer).value().answer().overview();
  }

  void undo(std::uint64_t update) {
    audit::Request request;
    request.mutable_order()->mutable_mark()->set_kind(audit::MARK_HONEST_BAD);
    request.mutable_order()->mutable_mark()->set_update(update);
    ASSERT_FALSE(order(request).has_error());
    request.mutable_order()->set_regenerate(audit::VIEW_CLEAN);
    ASSERT_FALSE(order(request).has_error());
    const audit::Regenerated made = overview().regenerated(0);
    audit::Adoption& adoption = *request.mutable_order()->mutable_adopt();
    adoption.set_view(made.view());
    adoption.set_upto(made.upto());
    adoption.set_digest(made.digest());
    ASSERT_FALSE(order(request).has_error());
  }

  const std::shared_ptr<records::Forest> forest_ = std::make_shared<records::Forest>();
  std::uint32_t epoch_ = 0;
  std::uint64_t sessions_ = 0;
  audit::Provenance reader_;
  Opened now_ = open(false);
};

TEST_F(ConversionTest, ARegenerationBeginsWithTheStateAtTheStart) {
  run({"SET", "old", "before"});
  begin_epoch(true);
  EXPECT_EQ(overview().start_epoch(), 1U);
  EXPECT_EQ(run({"GET", "old"}).read_size(), 0);
  const std::uint64_t bad = run({"SET", "old", "bad"}).written().update();
  run({"SET", "new", "good"});
  undo(bad);
  EXPECT_EQ(get("old"), "before");
  EXPECT_EQ(get("new"), "good");
}

TEST_F(ConversionTest, ALaterGraphKnowsNeitherTheTagsNorTheDependenciesOfAnEarlierOne) {
  run({"SET", "older", "value"});
  begin_epoch(true);
  const std::uint64_t earlier = run({"SET", "key", "value"}).written().update();
  EXPECT_EQ(run({"GET", "key"}).read_size(), 1);
  begin_epoch(false);
  EXPECT_EQ(get("key"), "value");
  begin_epoch(true);
  ASSERT_FALSE(reader_.empty());
  EXPECT_EQ(run({"GET", "key"}).read_size(), 0);
  const std::uint64_t later = run({"SET", "other", "value"}).written().update();
  EXPECT_GT(later, earlier);
  const auto& graph = dynamic_cast<audit::AuditedService&>(*now_.service).graph().graph();
  EXPECT_TRUE(graph.at(later).words.empty());
}

TEST_F(ConversionTest, AStopKeepsOnlyThePagesAndRecordsOfTheLiveStore) {
  run({"SET", "old", "value"});
  begin_epoch(true);
  run({"DEL", "old"});
  run({"SET", "key", "value"});
  begin_epoch(false);
  (void)now_.execution->digest();
  EXPECT_EQ(records_pages(now_.pages->pages()).size(), 1U);
  const auto pages = now_.pages->range(kServicePages + audit::kWriters, 0);
  ASSERT_EQ(pages.size(), 1U);
  EXPECT_EQ(pages.begin()->first + audit::kWriters, audit::kEndOfLastGraph);
}

TEST_F(ConversionTest, EachCollectionOfTheStoreKeepsItsMeaning) {
  kv::HistoryOrder order;
  order.mutable_add();
  kv::Request request;
  request.set_history_order(order.SerializeAsString());
  now_.service->apply_from({"operator", {}, true}, request.SerializeAsString());
  std::vector<Bytes> digests;
  for (Records* records : now_.service->records_of_state()) {
    records->put(RecordKey::of("name"), std::to_string(digests.size()));
    digests.push_back(records->digest());
  }
  ASSERT_EQ(digests.size(), kv::kRecordsOfHistory + 1);
  begin_epoch(true);
  const std::vector<Records*> all = now_.service->records_of_state();
  EXPECT_EQ(audit::records_of_live(kv::kRecordsOfHistory) + 1, all.size());
  for (std::size_t own = 0; own < digests.size(); ++own) {
    EXPECT_EQ(all.at(audit::records_of_live(own))->digest(), digests[own]);
    if (own == kv::kRecordsOfHistory) continue;
    EXPECT_EQ(all.at(audit::records_of_base(own))->digest() == digests[own],
              kv::KvStore::are_records_of_data(own));
  }
}

TEST_F(ConversionTest, AStartEndsARestoreAndSurvivesAReloadWithoutAnyUpdate) {
  KvState other(1);
  other.set("key", "value");
  order(other.steps(1).front().SerializeAsString(), true);
  ASSERT_TRUE(now_.execution->is_restoring());
  begin_epoch(true);
  EXPECT_FALSE(now_.execution->is_restoring());
  Opened restarted = open(true);
  restarted.pages->replace(now_.execution->pages().shared());
  ASSERT_TRUE(restarted.execution->pages().load());
  EXPECT_EQ(restarted.execution->digest(), now_.execution->digest());
}

}  // namespace
}  // namespace steward::state
