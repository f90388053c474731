// The Accountability Graph of a running cluster: all answers to clients and operators are compared
// with those of a naive one (sim/checks/naive_account.h), and the servers' graphs with each other.
#include <gtest/gtest.h>

#include <set>

#include "service/audit/audit.pb.h"
#include "service/audit/views.h"
#include "sim/run.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

// An operator at a site who does one thing after the other: marks an update, has the state without
// it made, looks at it, has it adopted, and takes the mark back; and so on.
class Operator {
 public:
  Operator(World& world, SiteId site) : clients_(world.clients(site)) {
    for (const auto& clients : world.client_pool().all_clients()) clients->may_lose_writes();
  }

  // The next thing, if the last one is done.
  void act() {
    if (next_ != nullptr) (this->*std::exchange(next_, nullptr))();
  }

  std::uint64_t adopted() const { return adopted_; }
  std::uint64_t refused() const { return refused_; }
  std::uint64_t left_out() const { return left_out_; }

 private:
  using Next = void (Operator::*)();

  void order(const audit::Order& order, Next next) {
    audit::Request request;
    *request.mutable_order() = order;
    clients_.submit(request.SerializeAsString(), [this, next](const Result<Bytes>& result) {
      audit::Response response;
      next_ = next;
      if (!result || !response.ParseFromString(*result)) return;
      if (response.has_error()) ++refused_;
      overview_ = response.answer().overview();
    });
  }

  void mark() {
    audit::Order out;
    ++round_;
    mark_.Clear();
    if (round_ % 3 == 0) {
      mark_.set_kind(audit::MARK_CLIENT_FROM);
      mark_.set_client(clients_.public_key());
      mark_.set_from(overview_.end());
    } else {
      mark_.set_kind(round_ % 3 == 1 ? audit::MARK_HONEST_BAD : audit::MARK_CORRUPT_UPDATE);
      mark_.set_update(overview_.end() * 3 / 4);
    }
    *out.mutable_mark() = mark_;
    order(out, &Operator::regenerate);
  }

  void regenerate() {
    audit::Order out;
    out.set_regenerate(audit::kViews[round_ / 2 % std::size(audit::kViews)]);
    order(out, &Operator::look);
  }

  void look() {
    audit::Request request;
    request.mutable_question()->set_overview(true);
    clients_.query(request.SerializeAsString(), [this](const Result<Bytes>& result) {
      audit::Response response;
      next_ = &Operator::look;
      if (!result || !response.ParseFromString(*result)) return;
      const audit::Overview& seen = response.answer().overview();
      if (seen.regenerated_size() == 0 || seen.regenerated(0).digest().empty()) return;
      regenerated_ = seen.regenerated(0);
      left_out_ += regenerated_.excluded();
      next_ = &Operator::adopt;
    });
  }

  void adopt() {
    audit::Order out;
    out.mutable_adopt()->set_view(regenerated_.view());
    out.mutable_adopt()->set_upto(regenerated_.upto());
    out.mutable_adopt()->set_digest(regenerated_.digest());
    ++adopted_;
    order(out, &Operator::withdraw);
  }

  void withdraw() {
    audit::Order out;
    *out.mutable_withdraw() = mark_;
    order(out, &Operator::mark);
  }

  SiteClients& clients_;
  audit::Overview overview_;
  audit::GraphMark mark_;
  audit::Regenerated regenerated_;
  Next next_ = &Operator::mark;
  std::uint64_t round_ = 0;
  std::uint64_t adopted_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t left_out_ = 0;
};

class Accountability : public WorldCase {
 protected:
  void make(std::size_t sites, Duration think, WideProtocol wide = WideProtocol::kPaxos) {
    ClusterConfig config = test_cluster(sites, 4, LocalProtocol::kPbft, wide);
    config.accountability.enabled = true;
    config.ordering.checkpoint_interval = 16;
    WorldCase::make(config, 4, think);
    world_->run_for(2s);
    operator_.emplace(*world_, 0);
  }

  void run_for(Duration duration) {
    for (const Duration end = world_->now() + duration; world_->now() < end;) {
      operator_->act();
      world_->run_for(100ms);
    }
  }

  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << where_they_are();
    EXPECT_GT(operator_->adopted(), 3U);
    EXPECT_GT(operator_->left_out(), 0U);
    EXPECT_EQ(operator_->refused(), 0U);
    std::set<Bytes> graphs;
    for (const auto& [id, machine] : world_->machines()) graphs.insert(status(id).graph().digest());
    EXPECT_EQ(graphs.size(), 1U);
  }

  std::optional<Operator> operator_;
};

// One server is away until the others have truncated their logs, one restarts, one lies to clients
// and in the transfer.
TEST_F(Accountability, TheGraphSurvivesRestartTransferAndALiar) {
  make(1, 20ms);
  world_->corrupt({{0, 1}}, lie_to_clients());
  world_->inject(Crash{{0, 3}});
  run_for(4s);
  EXPECT_GT(status({0, 0}).local_stable(), 32U);
  world_->inject(Restart{{0, 3}});
  run_for(3s);
  EXPECT_GT(status({0, 3}).transfer().fetched_bytes(), 0U);
  world_->inject(Crash{{0, 2}});
  world_->inject(Restart{{0, 2}});
  run_for(3s);
  finish();
}

TEST_F(Accountability, SitesAgreeOnTheGraph) {
  make(3, 50ms);
  world_->inject(Crash{{1, 0}});
  run_for(8s);
  world_->heal();
  run_for(2s);
  finish();
}

TEST_F(Accountability, SitesOfStewardAgreeOnTheGraph) {
  make(3, 100ms, WideProtocol::kSteward);
  run_for(5s);
  finish();
}

}  // namespace
}  // namespace steward::sim
