// A PBFT site needs the vote of a lagging server for its next checkpoint, and the servers that are
// ahead have restarted. They must still supply the stable checkpoint.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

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

class LaggingVoter : public WorldCase {
 protected:
  static constexpr Sequence kInterval = 16;
  static constexpr Sequence kStable = 5 * kInterval;
  static constexpr std::array<ServerId, 2> kAhead{{{0, 0}, {0, 1}}};
  static constexpr ServerId kFaulty{0, 2};
  static constexpr ServerId kLagging{0, 3};

  // The servers that are ahead fill their window, which holds two checkpoints, and restart.
  void SetUp() override {
    ClusterConfig config = test_cluster(1, 4);
    config.ordering.checkpoint_interval = kInterval;
    make(config);
    world_->corrupt({kFaulty}, std::make_unique<WithholdCheckpoints>(&last_vote_));
    ASSERT_NO_FATAL_FAILURE(run_until(1, 0));
    world_->inject(Crash{kLagging});
    ASSERT_NO_FATAL_FAILURE(run_until(kStable + 2 * kInterval, kStable));
    world_->run_for(100ms);
    for (const ServerId server : kAhead) {
      world_->inject(Crash{server});
      world_->inject(Restart{server});
    }
  }

  void run_until(Sequence committed, Sequence stable) {
    const auto is_there = [&](ServerId server) {
      const wire::StatusReply now = status(server);
      return now.local_committed() >= committed && now.local_stable() == stable;
    };
    for (const Duration end = world_->now() + 30s; !std::ranges::all_of(kAhead, is_there);) {
      ASSERT_LT(world_->now(), end) << where_they_are();
      world_->run_for(1ms);
    }
  }

  void expect_live_without_the_faulty_server() {
    world_->inject(Crash{kFaulty});
    world_->inject(Restart{kLagging});
    expect_live(5s, 100);
    EXPECT_EQ(world_->checker().violations(), std::vector<std::string>{});
  }

  Sequence last_vote_ = kStable;
};

TEST_F(LaggingVoter, GetsACheckpointThatWasStableBeforeTheRestart) {
  expect_live_without_the_faulty_server();
}

TEST_F(LaggingVoter, GetsACheckpointThatBecameStableAfterTheRestart) {
  last_vote_ += kInterval;
  ASSERT_NO_FATAL_FAILURE(run_until(0, last_vote_));
  expect_live_without_the_faulty_server();
}

}  // namespace
}  // namespace steward::sim
