#include "protocol/agreement/ordered_log.h"

#include <gtest/gtest.h>

#include "protocol/agreement/core.h"

namespace steward::agreement {
namespace {

Record prepared(Sequence n) {
  wire::CertificateRecord certificate;
  certificate.set_digest(crypto::sha256("a batch").str());
  return {n, kPreparedRecord, certificate.SerializeAsString()};
}

Options options_of_log() {
  Options options;
  options.quorums = {4, 1, true};
  options.checkpoint_interval = 8;
  return options;
}

Status open(const std::vector<Record>& records) {
  auto core = open_core(Protocol::kPbft, options_of_log(), records);
  return core ? Status() : Status(core.error());
}

// A certificate without its proposal is damage where it is still needed, and else of no interest:
// what is forgotten may be gone in part.
TEST(OrderedLog, RecordsBelowTheTailDoNotKeepAServerFromStarting) {
  wire::StableCheckpoint stable;
  stable.set_sequence(16);
  stable.set_digest(crypto::sha256("a state").str());
  const Record checkpoint{0, kStableRecord, stable.SerializeAsString()};
  EXPECT_TRUE(open({checkpoint, prepared(8)}).ok());
  EXPECT_FALSE(open({checkpoint, prepared(17)}).ok());
}

TEST(OrderedLog, APreparedBatchOutlastsAVoteForAnotherAndARestart) {
  const wire::BatchPtr first = wire::make_batch({"first"});
  OrderedLog log(options_of_log());
  Actions actions;
  log.propose(1, {0, first, {}}, actions);
  log.prepare(1, {0, first->digest, {"a", "b", "c"}, first}, actions);
  wire::ViewRecord view;
  view.set_view(1);
  log.record_view(view, actions);
  log.propose(1, {1, wire::make_batch({"second"}), {}}, actions);

  std::vector<Record> stored;
  for (const Append& append : actions.appends) {
    std::erase_if(stored, [&append](const Record& old) { return old.kind == append.record.kind; });
    stored.push_back(append.record);
  }
  OrderedLog restarted(options_of_log());
  ASSERT_TRUE(restarted.load(stored).ok());
  EXPECT_EQ(restarted.at(1).prepared.value().batch->digest, first->digest);
}

}  // namespace
}  // namespace steward::agreement
