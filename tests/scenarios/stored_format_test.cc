// Disks of earlier runs, kept in stores/: a server of today goes on from them. When one does not,
// or comes to another state, then stored data is misread: what changes belongs under new rules
// (common/features.h). From cluster version 7 on, tests/releases has such disks, which the released
// programs wrote themselves. This makes the store of a Kind that has none:
//   STEWARD_KEEP_STORES=1 build/release/tests/scenarios/scenarios_test
//   --gtest_filter='*StoredFormat*'
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "protocol/agreement/reader.h"
#include "server/ordering/testing/introduced_site.h"
#include "server/replica/epoch/store_admission.h"
#include "server/step/store_layout.h"
#include "service/store/kv_store.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"
#include "storage/testing/memory_store.h"

namespace steward::sim {
namespace {

constexpr ServerId kServer{1, 2};

struct Kind {
  const char* name;
  LocalProtocol local;
  WideProtocol wide;
  std::uint32_t rules = 0;
};

class StoredFormat : public ::testing::TestWithParam<Kind> {
 protected:
  StoredFormat() : config_(test_cluster(3, 4, GetParam().local, GetParam().wide)) {
    config_.ordering.checkpoint_interval = 16;
    config_.ordering.wide_checkpoint_interval = 16;
  }

  static std::string file() { return std::string(STORES) + "/" + GetParam().name + ".store"; }

  // A server that has begun with what the store holds.
  std::unique_ptr<replica::Server> begin(storage::Store& store) const {
    const auto keys = make_keys(config_, Crypto::kIdeal, 1, 0, GetParam().rules).value();
    replica::Server::Options options{config_,
                                     kServer,
                                     keys.directory,
                                     keys.shares.at(kServer),
                                     std::make_unique<kv::KvStore>(kv::HashKey{}),
                                     1};
    options.memory = std::make_shared<replica::ProcessMemory>();
    EXPECT_TRUE(replica::prepare_store(store, keys.first_epoch(config_),
                                       keys.servers.at(kServer)->public_key(), 1, *options.memory));
    auto server = replica::Server::open(std::move(options), store);
    EXPECT_TRUE(server.ok()) << server.error().message;
    if (!server) return nullptr;
    (void)(*server)->start();
    return std::move(*server);
  }

  // After a checkpoint, with batches on top.
  void keep() const {
    WorldOptions options;
    options.rules = GetParam().rules;
    options.workload.users = 1;
    options.workload.payload_bytes = 400;  // so that records have branches
    options.workload.as_gateway = true;
    const auto world = World::make(config_, options).value();
    world->start_clients();
    world->run_for(4s);
    storage::testing::MemoryStore store;
    for (const auto& [key, value] : world->machine(kServer).disk().image())
      store.pairs[key] = value;
    const auto server = begin(store);
    Bytes out;
    append_u64(out, server->executed());
    append_framed(out, server->state_digest().view());
    for (const auto& [key, value] : store.pairs) {
      append_framed(out, key);
      append_framed(out, value);
    }
    std::ofstream(file(), std::ios::binary) << out;
  }

  struct Kept {
    Sequence executed = 0;
    crypto::Digest digest;
    storage::testing::MemoryStore store;
  };
  static Kept read() {
    std::ifstream in(file(), std::ios::binary);
    const Bytes bytes{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
    agreement::Reader reader(bytes);
    Kept kept;
    kept.executed = reader.u64();
    kept.digest = reader.digest();
    while (reader.ok() && !reader.at_end()) {
      const Bytes key(reader.framed());
      kept.store.pairs[key] = reader.framed();
    }
    EXPECT_TRUE(reader.ok()) << file();
    return kept;
  }

  ClusterConfig config_;
};

TEST_P(StoredFormat, IsRead) {
  if (std::getenv("STEWARD_KEEP_STORES") != nullptr && !std::ifstream(file())) keep();
  Kept kept = read();
  ASSERT_GT(kept.executed, 16U) << file();
  const auto server = begin(kept.store);
  ASSERT_NE(server, nullptr);
  EXPECT_EQ(server->executed(), kept.executed);
  EXPECT_EQ(server->state_digest(), kept.digest);
}

// Its server votes again if the others have heard no more than is in it, and else knows that it has
// forgotten something, however often it was started.
TEST_P(StoredFormat, HoldsAnIntactMemory) {
  const auto stored = step::layout::load(read().store);
  ASSERT_TRUE(stored && stored->own_life);
  const ServerIndex self = kServer.server;
  for (const std::uint64_t unheard : {0U, 1U}) {
    ordering::Site site(4, 1, true, GetParam().wide == WideProtocol::kSteward);
    for (const ServerIndex other : site.all_but(self)) {
      ordering::Disk disk{{wire::OwnLife(), {}, {}}, /*is_admitted=*/true};
      ASSERT_TRUE(stored->lives.contains(other));
      *disk.own->mutable_life() = stored->lives.at(other);
      disk.peers[self] = stored->own_life->life();
      disk.peers[self].set_count(stored->own_life->life().count() + unheard);
      site.put_disk(other, disk);
      site.start(other);
    }
    site.run();
    site.put_disk(self, {{stored->own_life, stored->lives, stored->said}, /*is_admitted=*/true});
    site.cut = {{self, 0}, {self, 1}, {self, 3}};
    for (int starts = 0; starts < 3; ++starts) site.start(self);
    site.run();
    site.cut.clear();
    site.tick(self);
    EXPECT_EQ(site.lost(self), unheard);
    EXPECT_EQ(site.at(self).voting(), unheard == 0);
  }
}

INSTANTIATE_TEST_SUITE_P(
    Kinds, StoredFormat,
    ::testing::Values(Kind{"paxos-pbft", LocalProtocol::kPbft, WideProtocol::kPaxos},
                      Kind{"paxos-pbft-rules-1", LocalProtocol::kPbft, WideProtocol::kPaxos, 1},
                      Kind{"paxos-pbft-rules-2", LocalProtocol::kPbft, WideProtocol::kPaxos, 2},
                      Kind{"paxos-pbft-rules-3", LocalProtocol::kPbft, WideProtocol::kPaxos, 3},
                      Kind{"paxos-pbft-rules-4", LocalProtocol::kPbft, WideProtocol::kPaxos, 4},
                      Kind{"paxos-pbft-rules-5", LocalProtocol::kPbft, WideProtocol::kPaxos, 5},
                      Kind{"paxos-pbft-rules-6", LocalProtocol::kPbft, WideProtocol::kPaxos, 6},
                      Kind{"steward", LocalProtocol::kPbft, WideProtocol::kSteward}),
    [](const auto& kind) {
      return (kind.param.wide == WideProtocol::kSteward ? "Steward" : "Composed") +
             std::to_string(kind.param.rules);
    });

}  // namespace
}  // namespace steward::sim
