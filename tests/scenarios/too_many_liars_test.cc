// More liars than a cluster tolerates: correct servers may then execute different things. But they
// lose nothing that they hold, go on keeping their own word, blame no correct server or site, and
// hold proofs against a liar where two of them were deceived.
#include <gtest/gtest.h>

#include <algorithm>

#include "sim/testing/violations.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class TooManyLiars : public WorldCase {
 protected:
  // Only what servers and sites agree on may break, and what follows from that.
  void SetUp() override {
    for (const char* kind : kDisagreement) allow_violation(std::string(kind) + ":");
  }

  void make(const ClusterConfig& config, std::uint64_t seed = 1) {
    config_ = config;
    WorldOptions options;
    options.seed = seed;
    options.beyond_tolerance = true;
    options.workload.users = 4;
    options.workload.think = 20ms;
    world_ = *World::make(config_, options);
    world_->checker().on_violation(
        [this](const std::string& what) { violations_.push_back(what); });
    world_->start_clients();
  }

  bool correct(ServerId id) const { return !world_->checker().distrusts(id); }

  bool disagree() const {
    return std::any_of(violations_.begin(), violations_.end(), [](const std::string& what) {
      return what.starts_with("agreement:") || what.starts_with("one site:");
    });
  }

  bool holds_proof(ServerId id, bool of_site, std::uint32_t accused) {
    const wire::StatusReply status = world_->machine(id).server().status();
    return std::any_of(status.evidence().begin(), status.evidence().end(), [&](const auto& one) {
      return one.has_site() == of_site && (of_site ? one.site() : one.server()) == accused &&
             one.offence() == wire::OFFENCE_TWO_PROPOSALS && !one.header().empty();
    });
  }
  void expect_proof_against_site(SiteId accused) {
    for (const auto& [id, machine] : world_->machines()) {
      EXPECT_TRUE(!correct(id) || holds_proof(id, true, accused)) << to_string(id);
    }
  }

  // All correct servers at once, which find what they held.
  void restart() {
    std::vector<ServerId> all;
    for (const auto& [id, machine] : world_->machines()) {
      if (correct(id)) all.push_back(id);
    }
    for (const ServerId id : all) world_->inject(Crash{id});
    for (const ServerId id : all) world_->inject(Restart{id});
    world_->run_for(2s);
    for (const ServerId id : all) EXPECT_TRUE(world_->machine(id).running()) << to_string(id);
  }

  static constexpr const char* kDisagreement[] = {"agreement",    "one site",     "one voice",
                                                  "links",        "acknowledged", "order",
                                                  "exactly once", "no fork"};
  std::vector<std::string> violations_;
};

TEST_F(TooManyLiars, InASiteLeaveProofsAgainstItsLeader) {
  make(test_cluster(3, 4));
  // Otherwise they ignore the leader before they have committed its batches.
  for (const ServerId id : {ServerId{0, 2}, ServerId{0, 3}}) {
    world_->inject(Crash{id});
    world_->machine(id).hear_convicted(true);
    world_->inject(Restart{id});
  }
  world_->run_for(2s);
  world_->corrupt({{0, 0}, {0, 1}}, equivocate());
  world_->run_for(3s);
  EXPECT_TRUE(disagree());
  for (const ServerId id : {ServerId{0, 2}, ServerId{0, 3}}) {
    EXPECT_TRUE(holds_proof(id, false, 0)) << to_string(id);
  }
  restart();
  EXPECT_TRUE(holds_proof({0, 2}, false, 0));
}

TEST_F(TooManyLiars, WhichAreAllOfASiteLeaveProofsAgainstIt) {
  for (const std::size_t servers : {4U, 1U}) {
    make(test_cluster(3, servers, servers == 1 ? LocalProtocol::kSingle : LocalProtocol::kPbft));
    world_->run_for(500ms);
    world_->corruption().corrupt_site(0, equivocating_site(world_->corruption().seal_of(0)));
    world_->run_for(3s);
    EXPECT_TRUE(disagree());
    expect_proof_against_site(0);
    restart();
    expect_proof_against_site(0);
  }
}

TEST_F(TooManyLiars, WhichAreTwoOfFourSitesLeaveProofsAgainstTheOneThatLed) {
  for (const std::size_t servers : {4U, 1U}) {
    const LocalProtocol local = servers == 1 ? LocalProtocol::kSingle : LocalProtocol::kPbft;
    make(test_cluster(4, servers, local, WideProtocol::kPbft));
    world_->run_for(500ms);
    const auto faces = std::make_shared<Faces>();
    for (const SiteId site : {0U, 1U}) {
      world_->corruption().corrupt_site(
          site, equivocating_site(world_->corruption().seal_of(site), faces));
    }
    world_->run_for(3s);
    EXPECT_TRUE(disagree());
    expect_proof_against_site(0);
    restart();
    expect_proof_against_site(0);
  }
}

// There are two of each, which talk to different servers: one site that is two.
TEST_F(TooManyLiars, WhoAreTwoEachDoNoOtherHarm) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    make(test_cluster(3, 4), seed);
    world_->corruption().make_twins({0, 0}, 3600s);
    world_->corruption().make_twins({0, 1}, 3600s);
    world_->run_for(6s);
    restart();
  }
}

TEST_F(TooManyLiars, DoNoOtherHarmWhateverTheyDo) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const bool wide_pbft = seed % 2 == 0;
    make(test_cluster(wide_pbft ? 4 : 3, 4, LocalProtocol::kPbft,
                      wide_pbft ? WideProtocol::kPbft : WideProtocol::kPaxos),
         seed);
    SCOPED_TRACE(testing::PrintToString(world_->corruption().corrupt_at_random()));
    world_->run_for(5s);
    restart();
  }
}

}  // namespace
}  // namespace steward::sim
