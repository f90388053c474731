// A repair ends although its sources are few, slow, faulty, or at other checkpoints.
#include <gtest/gtest.h>

#include "sim/attacks/attacks.h"
#include "storage/records/ranges.h"
#include "stored_keys.h"
#include "wire/state.pb.h"

namespace steward::sim {
namespace {

// Keeps an old snapshot, and gives one true node of it for each request, just in time.
class Dribble final : public Strategy {
 public:
  explicit Dribble(state::StoredRecords old) : old_(std::move(old)) {}

  std::string name() const override { return "dribble"; }

  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    wire::StateRequest request;
    if (envelope.ParseFromString(*frame) && envelope.kind() == wire::KIND_STATE_REQUEST &&
        request.ParseFromString(envelope.body())) {
      asked_ = request.ranges();
    }
    return frame;
  }

  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    wire::StateAnswer answer;
    if (parcel.message.kind == wire::KIND_STATE && !asked_.empty() &&
        answer.ParseFromString(parcel.message.body)) {
      const auto tree = [this](std::uint8_t /*number*/) { return old_.trees()[0]; };
      answer.set_lacking(false);
      answer.set_ranges(records::give_ranges(asked_, tree, 1));
      parcel.message.body = answer.SerializeAsString();
      parcel.delay = 450ms;
    }
    out.push_back(std::move(parcel));
  }

 private:
  state::StoredRecords old_;
  Bytes asked_;
};

class RepairSources : public StoredKeys {
 protected:
  static ClusterConfig steward_cluster() {
    return test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  }

  void restart(ServerId id) {
    world_->inject(Crash{id});
    world_->inject(Restart{id});
  }

  // The first leaf below `link` that has many chunks, and lies behind this address.
  static std::optional<records::Link> find_chunk(records::Forest& forest, const records::Link& link,
                                                 std::uint64_t behind) {
    if (link.empty()) return std::nullopt;
    const auto node = forest.read(link, {}, records::Forest::Use::kOnce);
    if (!node->is_branch()) {
      const bool fits = node->links.size() >= 8 && node->links[0].address >= behind;
      return fits ? std::optional(node->links[0]) : std::nullopt;
    }
    for (const records::Link& below : node->links) {
      if (auto found = find_chunk(forest, below, behind)) return found;
    }
    return std::nullopt;
  }

  // The outermost leaf on that side of the tree.
  records::Link leaf_of(ServerId id, unsigned side) {
    const state::StoredRecords all = stored(id);
    records::Link link = all.trees()[0]->root.link;
    while (true) {
      const auto node = all.forest().read(link, {}, records::Forest::Use::kOnce);
      if (!node->is_branch()) return link;
      unsigned i = side;
      while (node->links[i].empty()) i = (i + 1) % records::kFanout;
      link = node->links[i];
    }
  }
};

TEST_F(RepairSources, OneThatGivesLittleAndLateDoesNotHoldUpANewerCheckpoint) {
  begin(test_cluster(3, 4));
  const ServerId victim{0, 1};
  state::StoredRecords old = stored(victim);
  const Sequence then = old.sequence();
  make_it_wait(victim);
  ASSERT_EQ(stored(victim).sequence(), then);
  for (const auto& clients : world_->client_pool().all_clients()) clients->may_lose_writes();
  submit({"FLUSHALL"});  // so that no correct source has any of the old ranges
  world_->run_for(15s);
  world_->stop_clients();
  world_->run_for(2s);
  world_->corrupt({{0, 2}}, std::make_unique<Dribble>(std::move(old)));
  cut_off_transfers(victim, false);
  restart(victim);
  world_->run_for(40s);
  EXPECT_FALSE(server(victim).waits_for_repair());
}

TEST_F(RepairSources, AStewardSiteWithoutAQuorumTakesTheCertificateOfAnother) {
  begin(steward_cluster());
  const ServerId victim{1, 1};
  world_->corrupt({{1, 3}}, mute());
  make_it_wait(victim);
  world_->run_for(10s);
  cut_off_transfers(victim, false);
  world_->run_for(30s);
  EXPECT_FALSE(server(victim).waits_for_repair());
}

TEST_F(RepairSources, ShowTheirCheckpointThoughTheirLogsReachBackToTheBeginning) {
  begin(steward_cluster(), 500, 128);
  const ServerId victim{1, 1};
  while (server(victim).executed() < 140) world_->run_for(50ms);
  make_it_wait(victim);
  while (server({1, 0}).executed() < 270) world_->run_for(50ms);
  world_->stop_clients();
  for (const ServerIndex peer : {0U, 2U, 3U}) {
    world_->run_for(2s);
    restart({1, peer});
  }
  cut_off_transfers(victim, false);
  rest();
}

TEST_F(RepairSources, GiveRangesOfTheSnapshotsThatTheyHaveStored) {
  begin(test_cluster(3, 3, LocalProtocol::kPaxos));
  const ServerId behind{0, 1};
  const ServerId ahead{0, 0};
  world_->inject(Crash{behind});
  world_->run_for(4s);
  world_->stop_clients();
  world_->run_for(2s);
  ASSERT_GT(stored(ahead).sequence(), stored(behind).sequence() + kInterval);
  ASSERT_EQ(leaf_of(ahead, 0).digest, leaf_of(behind, 0).digest);
  world_->inject(Crash{{0, 2}});
  world_->machine(ahead).rot(leaf_of(ahead, 0), random_);
  cut_off_transfers(behind, true);
  world_->inject(Restart{behind});
  world_->run_for(10s);
  EXPECT_FALSE(world_->machine(ahead).is_rotten());
}

// Installing a snapshot reads its whole history.
TEST_F(RepairSources, MendADraftThatIsDamagedBeforeItIsInstalled) {
  ClusterConfig config = test_cluster(3, 4);
  config.accountability.enabled = true;
  config.ordering.transfer_rate_bits_per_s = 2'000'000;
  begin(config, 500);
  const ServerId victim{0, 1};
  world_->inject(Crash{victim});
  fill(500, 5000);
  world_->run_for(5s);
  world_->stop_clients();
  world_->run_for(2s);
  const std::uint64_t old_end = read_u64(*world_->machine(victim).disk().find("t"), 8);
  world_->inject(Restart{victim});
  std::optional<records::Link> chunk;
  for (int i = 0; i < 1000 && !chunk; ++i) {
    world_->run_for(50ms);
    const state::StoredRecords now = stored(victim);
    for (const auto& [number, draft] : now.forest().drafts()) {
      if (!chunk) chunk = find_chunk(now.forest(), draft.link, old_end);
    }
  }
  if (!chunk) FAIL() << "no page of the history was fetched";
  world_->machine(victim).rot(*chunk, random_);
  world_->run_for(30s);
  EXPECT_EQ(world_->machine(victim).reloads(), 1U);
  EXPECT_EQ(server(victim).executed(), server({0, 0}).executed());
}

}  // namespace
}  // namespace steward::sim
