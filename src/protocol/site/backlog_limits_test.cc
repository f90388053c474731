// These tests bound what a backlog keeps, and how much of it one step executes.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "protocol/site/backlog.h"
#include "protocol/site/testing/sites.h"

namespace steward::site {
namespace {

// Site 3 of four follows the order. Site 0 leads, and site 1 is Byzantine.
class BacklogLimits : public ::testing::Test {
 protected:
  static constexpr Sequence kState = 8;

  // It keeps only the size of a large value, so that a flood takes no memory.
  struct SizedStore final : BacklogStore {
    std::optional<Bytes> get(BytesView name) const override {
      const auto found = values.find(Bytes(name));
      return found == values.end() ? std::nullopt : std::optional(found->second);
    }
    void put(BytesView name, BytesView value) override {
      std::size_t& size = sizes[Bytes(name)];
      total = total - size + value.size();
      appended += 128 + name.size() + value.size();
      size = value.size();
      values[Bytes(name)] = size < 1024 ? value : BytesView();
    }
    void clear() override {}
    std::uint64_t bytes() const override { return total; }

    std::map<Bytes, Bytes> values;
    std::map<Bytes, std::size_t> sizes;
    std::uint64_t total = 0;
    std::uint64_t appended = 0;  // A trusted node counts this, because it frees nothing.
  };
  struct StoringApplication : testing::RecordingApplication {
    BacklogStore* backlog() override { return &store; }
    SizedStore store;
  };

  void propose(SiteId from, Sequence sequence, const wire::BatchPtr& batch) {
    agreement::Message message;
    message.from = from;
    message.batch = batch;
    message.body.mutable_pre_prepare()->set_sequence(sequence);
    message.body.mutable_pre_prepare()->set_digest(batch->digest.str());
    backlog_.on_message(message);
  }
  void commit(Sequence sequence, const wire::BatchPtr& batch) {
    for (SiteId from = 0; from < 3; ++from) {
      agreement::Message message;
      message.from = from;
      message.body.mutable_commit()->set_sequence(sequence);
      message.body.mutable_commit()->set_digest(batch->digest.str());
      backlog_.on_message(message);
    }
  }

  ClusterConfig config_ = testing::cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
  StoringApplication application_;
  metrics::Counters rejections_;
  MachineTimers timers_;
  SiteMemory memory_{3, config_.quorums(), kState};
  SiteLinks links_{config_, 3, memory_, timers_, rejections_};
  Backlog backlog_{config_, 3, application_, timers_, links_, rejections_};
};

TEST_F(BacklogLimits, FalseProposalsForEachNextBatchDoNotAddUp) {
  constexpr Sequence kLast = kState + 300;
  const wire::BatchPtr junk = wire::make_batch({Bytes(2 << 20, 'x')});
  const wire::BatchPtr batch = wire::make_batch({"update"});
  backlog_.follow(kState);
  for (Sequence n = kState + 1; n <= kLast; ++n) {
    propose(1, n, junk);
    propose(0, n, batch);
    commit(n, batch);
  }
  EXPECT_LT(backlog_.bytes(), Backlog::kMaxUnprovenBytes + (4 << 20));

  // The batch of a site that has sent too much stays if it is the one that is committed.
  propose(1, kLast + 1, batch);
  commit(kLast + 1, batch);
  Sequence given = kState;
  while (backlog_.is_active()) {
    backlog_.replay([&](const auto& message) {
      EXPECT_EQ(message->batch->digest, batch->digest);
      return ++given;
    });
  }
  EXPECT_EQ(given, kLast + 1);
}

TEST_F(BacklogLimits, AByzantineSiteCannotFillTheMemoryOfTrustedNodes) {
  config_.sites[3].executors.resize(3);
  const wire::BatchPtr junk = wire::make_batch({Bytes(2 << 20, 'x')});
  backlog_.follow(kState);
  for (Sequence n = kState + 2; n < kState + 200; ++n) propose(1, n, junk);
  EXPECT_LT(backlog_.bytes(), Backlog::kMaxBytesInMemory / 4 + (4 << 20));
}

TEST_F(BacklogLimits, ProposalsForTheNextBatchCannotFillTheMemoryOfTrustedNodes) {
  config_.sites[3].executors.resize(3);
  const wire::BatchPtr junk = wire::make_batch({Bytes(2 << 20, 'x')});
  const wire::BatchPtr batch = wire::make_batch({"update"});
  backlog_.follow(kState);
  for (int i = 0; i < 100; ++i) propose(1, kState + 1, junk);
  for (Sequence n = kState + 1; n <= kState + 100; ++n) {
    propose(1, n, junk);
    propose(0, n, batch);
    commit(n, batch);
    // The site that has sent too much can still end the wait.
    agreement::Message shown;
    shown.from = 1;
    shown.batch = batch;
    shown.body.mutable_committed()->set_sequence(n);
    shown.body.mutable_committed()->set_digest(batch->digest.str());
    backlog_.on_message(shown);
    ASSERT_EQ(backlog_.followed(), n);
  }
  EXPECT_LT(application_.store.appended, Backlog::kMaxBytesInMemory / 4 + (4 << 20));
}

TEST_F(BacklogLimits, EmptyProposalsCannotFillTheMemoryOfTrustedNodes) {
  config_.sites[3].executors.resize(3);
  const wire::BatchPtr empty = wire::make_batch({});
  backlog_.follow(kState);
  config_.site_faults = 16;  // This makes the share of each site small.
  for (Sequence n = kState + 2; n < 20'000; ++n) propose(1, n, empty);
  EXPECT_LT(application_.store.appended, Backlog::kMaxBytesInMemory / 4 / 16);
}

TEST_F(BacklogLimits, AFilledGapDoesNotReplayAllBehindItInOneStep) {
  constexpr Sequence kLast = kState + 1000;
  const wire::BatchPtr batch = wire::make_batch({"update"});
  backlog_.follow(kState);
  for (Sequence n = kLast; n > kState; --n) {
    propose(0, n, batch);
    commit(n, batch);
  }
  ASSERT_EQ(backlog_.followed(), kLast);
  Sequence given = kState;
  backlog_.replay([&](const auto& /*message*/) { return ++given; });
  EXPECT_EQ(given, kState + config_.ordering.wide_window + 64);
}

}  // namespace
}  // namespace steward::site
