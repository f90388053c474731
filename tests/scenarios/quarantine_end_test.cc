// A quarantine also ends if a server or a site is away when the others change the configuration
// (docs/protocols/state-loss.md#quarantine).
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "reconfiguration.h"

namespace steward::sim {
namespace {

class QuarantineEnd : public Reconfiguration {
 protected:
  static constexpr SiteId kCopied = 1;

  void start_with(ClusterConfig config) {
    config.epoch_recovery = true;
    make(config);
    start();
    ASSERT_TRUE(serves(kCopied));
  }
  wire::StatusReply status(ServerId id) { return world_->machine(id).server().status(); }
  bool is_contradicted(ServerId id) {
    return world_->machine(id).running() &&
           status(id).quarantine().reason() == wire::QUARANTINE_CONTRADICTED;
  }
  bool votes_in(std::uint32_t number, ServerId id) {
    Machine& host = world_->machine(id);
    return host.running() && host.epoch() == number && !status(id).has_quarantine() &&
           host.server().voting() && status(id).site_silence() == wire::SITE_VOTES;
  }
  void restore_without_declaration() {
    strike<Backup>(kCopied);
    ASSERT_TRUE(serves(kCopied));
    ASSERT_TRUE(serves(kCopied));
    world_->disk_faults().lose_site(kCopied, DiskFaults::Disks::kBackups);
  }
};

TEST_F(QuarantineEnd, ASiteThatNeedsReadmissionNamesTheSilentSitesThatItWaitsFor) {
  const ServerId copy{kCopied, 0};
  ASSERT_NO_FATAL_FAILURE(start_with(test_cluster(5, 1, LocalProtocol::kSingle)));
  strike<Crash>(4);
  ASSERT_NO_FATAL_FAILURE(restore_without_declaration());
  ASSERT_TRUE(within(20s, [&] { return is_contradicted(copy); }));
  world_->run_for(1s);
  EXPECT_TRUE(status(copy).quarantine().needs_readmission());
  EXPECT_EQ(status(copy).quarantine().free_from(), 0U);
  world_->inject(DeclareGone{4});
  world_->run_for(1s);
  EXPECT_EQ(status(copy).quarantine().free_from(), 1U);
  EXPECT_FALSE(status(copy).has_wait());

  ASSERT_TRUE(changes(adding_client("first")));
  EXPECT_TRUE(within(20s, [&] {
    world_->inject(DeclareGone{4});
    return votes_in(1, copy);
  }));
}

TEST_F(QuarantineEnd, AServerThatTooFewPeersRememberVotesInTheNextEpoch) {
  const ServerId absent{kCopied, 0};
  ASSERT_NO_FATAL_FAILURE(
      start_with(test_cluster(3, 7, LocalProtocol::kPbft, WideProtocol::kSteward)));
  world_->inject(Wipe{absent});
  for (ServerIndex i = 1; i <= 3; ++i) {
    world_->inject(Wipe{{kCopied, i}});
    world_->inject(Restart{{kCopied, i}});
    ASSERT_TRUE(within(60s, [&] { return serves(kCopied) && votes_in(0, {kCopied, i}); }));
  }
  world_->inject(Restart{absent});
  EXPECT_FALSE(within(5s, [&] { return votes_in(0, absent); }));
  ASSERT_TRUE(changes(adding_client("first")));
  EXPECT_TRUE(within(10s, [&] { return votes_in(1, absent); }));
}

// No other site has heard from this one, so the empty servers order its first batches again.
TEST_F(QuarantineEnd, ACopyWhosePeersHaveBegunAgainVotesInTheNextEpoch) {
  const ServerId copy{kCopied, 3};
  ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft);
  config.epoch_recovery = true;
  make(config);
  world_->network().lose([](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    return from.site == kCopied && to.site != kCopied && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_SITE_DATA;
  });
  start();
  ASSERT_TRUE(within(5s, [&] { return status(copy).local_committed() > 0; }));
  world_->inject(Backup{copy});
  for (ServerIndex i = 0; i < copy.server; ++i) world_->inject(Wipe{{kCopied, i}});
  world_->inject(Rollback{copy});
  world_->machine(copy).declare_restored();
  world_->run_for(500ms);
  world_->checker().site_lost_memory(kCopied);
  world_->network().lose([](ServerId, ServerId, const Bytes&) { return false; });
  strike<Restart>(kCopied);

  ASSERT_TRUE(serves(kCopied));
  world_->run_for(2s);
  EXPECT_TRUE(status(copy).quarantine().needs_readmission());
  ASSERT_TRUE(changes(adding_client("first")));
  EXPECT_TRUE(within(20s, [&] { return votes_in(1, copy); })) << status(copy).silent();
}

TEST_F(QuarantineEnd, ACopyThatHasMetNobodyInItsEpochNeedsNoChange) {
  const ServerId copy{kCopied, 2};
  ASSERT_NO_FATAL_FAILURE(start_with(test_cluster(3, 4, LocalProtocol::kPbft)));
  world_->network().lose([&](ServerId from, ServerId to, const Bytes& /*frame*/) {
    return world_->machine(copy).epoch() == 1 && (from == copy || to == copy);
  });
  world_->reconfigurer().change(adding_client("first"));
  ASSERT_TRUE(within(30s, [&] { return world_->machine(copy).epoch() == 1; }));
  world_->run_for(1s);
  world_->inject(Backup{copy});
  world_->inject(Rollback{copy});
  world_->machine(copy).declare_restored();
  world_->network().lose([](ServerId, ServerId, const Bytes&) { return false; });
  world_->inject(Restart{copy});
  EXPECT_TRUE(within(15s, [&] { return votes_in(1, copy); })) << status(copy).silent();
}

TEST_F(QuarantineEnd, AContradictedSiteThatHadNoAnswersBeforeTheChangeNeedsNoSecondOne) {
  const ServerId copy{kCopied, 0};
  ASSERT_NO_FATAL_FAILURE(start_with(test_cluster(3, 1, LocalProtocol::kSingle)));
  ASSERT_NO_FATAL_FAILURE(restore_without_declaration());
  ASSERT_TRUE(within(
      20s, [&] { return is_contradicted(copy); }, 5ms));
  ASSERT_EQ(status(copy).quarantine().free_from(), 0U);
  world_->inject(Crash{copy});

  ASSERT_TRUE(changes(adding_client("first")));
  ASSERT_TRUE(world_->chain().current().config.epoch_recovery);
  world_->inject(Restart{copy});
  EXPECT_TRUE(within(20s, [&] { return votes_in(1, copy); })) << status(copy).silent();
}

TEST_F(QuarantineEnd, AContradictedSiteThatHasWitnessedAnEarlierChangeNeedsNoSecondOneEither) {
  const ServerId copy{kCopied, 0};
  ASSERT_NO_FATAL_FAILURE(start_with(test_cluster(3, 1, LocalProtocol::kSingle)));
  ASSERT_TRUE(changes(adding_client("earlier")));
  ASSERT_TRUE(serves(kCopied));
  ASSERT_NO_FATAL_FAILURE(restore_without_declaration());
  ASSERT_TRUE(within(
      20s, [&] { return is_contradicted(copy); }, 5ms));
  ASSERT_EQ(status(copy).quarantine().free_from(), 0U);
  world_->inject(Crash{copy});

  ASSERT_TRUE(changes(adding_client("first")));
  ASSERT_TRUE(world_->chain().current().config.epoch_recovery);
  world_->inject(Restart{copy});
  EXPECT_TRUE(within(20s, [&] { return votes_in(2, copy); })) << status(copy).silent();
}

}  // namespace
}  // namespace steward::sim
