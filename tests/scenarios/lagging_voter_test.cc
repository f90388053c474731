// A PBFT site needs the vote of a lagging server for its next checkpoint, and the servers that are
// ahead have restarted or taken the state of other sites. That server must still catch up.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <limits>

#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

// Votes for no checkpoint above `*last`, and hears no such vote.
class WithholdCheckpoints final : public Strategy {
 public:
  explicit WithholdCheckpoints(const Sequence* last) : last_(last) {}
  std::string name() const override { return "withhold checkpoints"; }

  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    const auto body = agreement_in(parcel.message);
    if (!body || passes(*body)) out.push_back(std::move(parcel));
  }

  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    wire::AgreementMessage body;
    const bool is_withheld = envelope.ParseFromString(*frame) &&
                             envelope.kind() == wire::KIND_AGREEMENT &&
                             body.ParseFromString(envelope.body()) && !passes(body);
    return is_withheld ? nullptr : frame;
  }

 private:
  bool passes(const wire::AgreementMessage& body) const {
    return body.checkpoint().sequence() <= *last_;
  }

  const Sequence* last_;
};

// One server of the last site is faulty and another one is down. The remaining two are ahead.
class SiteWithLaggingVoter : public WorldCase {
 protected:
  void begin(const ClusterConfig& config, const WorldOptions& options) {
    config_ = config;
    site_ = static_cast<SiteId>(config.sites.size() - 1);
    world_ = *World::make(config, options);
    world_->corrupt({{site_, kFaulty}}, std::make_unique<WithholdCheckpoints>(&last_vote_));
    world_->start_clients();
    world_->run_for(200ms);
    world_->inject(Crash{{site_, kLagging}});
  }

  // Runs until the status of both servers that are ahead meets the condition.
  testing::AssertionResult reach(const std::function<bool(const wire::StatusReply&)>& condition) {
    for (const Duration end = world_->now() + 60s; world_->now() < end; world_->run_for(1ms)) {
      if (condition(status({site_, 0})) && condition(status({site_, 1}))) {
        return testing::AssertionSuccess();
      }
    }
    return testing::AssertionFailure() << where_they_are();
  }

  Sequence window_end() const {
    return last_vote_ + 2 * Sequence{config_.ordering.checkpoint_interval};
  }

  void fill_the_window() {
    ASSERT_TRUE(reach([this](const auto& now) { return now.local_committed() == window_end(); }));
    world_->run_for(100ms);
    ASSERT_EQ(status({site_, 0}).local_stable(), last_vote_);
  }

  void restart_those_ahead() {
    for (const ServerIndex server : {0U, 1U}) {
      world_->inject(Crash{{site_, server}});
      world_->inject(Restart{{site_, server}});
    }
  }

  void expect_progress_without_the_faulty_server() {
    world_->inject(Crash{{site_, kFaulty}});
    world_->inject(Restart{{site_, kLagging}});
    EXPECT_TRUE(reach([this](const auto& now) { return now.local_stable() > window_end(); }));
  }

  static constexpr ServerIndex kFaulty = 2;
  static constexpr ServerIndex kLagging = 3;
  SiteId site_ = 0;
  Sequence last_vote_ = std::numeric_limits<Sequence>::max();  // of the faulty server
};

class LaggingVoter : public SiteWithLaggingVoter {
 protected:
  static constexpr Sequence kInterval = 16;

  void SetUp() override {
    ClusterConfig config = test_cluster(1, 4);
    config.ordering.checkpoint_interval = kInterval;
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = 20ms;
    last_vote_ = 5 * kInterval;
    begin(config, options);
    ASSERT_NO_FATAL_FAILURE(fill_the_window());
    restart_those_ahead();
  }
};

TEST_F(LaggingVoter, GetsACheckpointThatWasStableBeforeTheRestart) {
  expect_progress_without_the_faulty_server();
}

TEST_F(LaggingVoter, GetsACheckpointThatBecameStableAfterTheRestart) {
  last_vote_ += kInterval;
  ASSERT_TRUE(reach([this](const auto& now) { return now.local_stable() == last_vote_; }));
  expect_progress_without_the_faulty_server();
}

class LaggingVoterAfterMerge : public SiteWithLaggingVoter {
 protected:
  static bool has_counted(const wire::StatusReply& status, const std::string& name) {
    return std::ranges::any_of(status.counters(), [&name](const wire::Counter& counter) {
      return counter.name() == name && counter.value() > 0;
    });
  }

  // The site is cut off until it needs the state of the others. It installs that after its last
  // stable checkpoint.
  void merge(std::uint32_t interval) {
    ClusterConfig config = test_cluster(3, 4);
    config.ordering.checkpoint_interval = interval;
    config.ordering.wide_checkpoint_interval = 64;
    config.ordering.link_queue_bytes = 1 << 20;
    WorldOptions options;
    options.workload.users = 3;
    options.workload.think = 50ms;
    options.workload.payload_bytes = 12'000;
    options.workload.read_percent = 0;
    begin(config, options);
    ASSERT_TRUE(reach([&](const auto& now) { return now.local_stable() > 2 * interval; }));
    world_->inject(CutSite{site_, true});
    // Until then, the site could catch up from the link's queue.
    ASSERT_TRUE(reach([&](const auto& /*now*/) {
      return has_counted(status({0, 0}), "machine.link: pruned");
    }));
    world_->inject(CutSite{site_, false});
    ASSERT_TRUE(
        reach([](const auto& now) { return has_counted(now, "machine.wide state: installed"); }));
    last_vote_ = status({site_, 0}).local_stable();
    world_->run_for(10ms);
  }
};

TEST_F(LaggingVoterAfterMerge, GetsTheStableCheckpointFromServersThatRestartedAtOnce) {
  ASSERT_NO_FATAL_FAILURE(merge(32));
  restart_those_ahead();
  ASSERT_NO_FATAL_FAILURE(fill_the_window());
  expect_progress_without_the_faulty_server();
}

TEST_F(LaggingVoterAfterMerge, SkipsAnInstallationWhoseStateIsGone) {
  ASSERT_NO_FATAL_FAILURE(merge(128));
  ASSERT_NO_FATAL_FAILURE(fill_the_window());
  // The lagging server gets no wide-area state, as if all sources had discarded it.
  world_->network().lose([this](ServerId from, ServerId /*to*/, const Bytes& frame) {
    wire::Envelope envelope;
    wire::StateRequest request;
    return from == ServerId{site_, kLagging} && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_STATE_REQUEST &&
           request.ParseFromString(envelope.body()) && request.wide();
  });
  expect_progress_without_the_faulty_server();
}

}  // namespace
}  // namespace steward::sim
