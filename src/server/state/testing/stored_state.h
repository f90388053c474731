// For tests: the parts of one server's state, on a store in memory.
#pragma once

#include <memory>
#include <utility>

#include "common/check.h"
#include "protocol/site/testing/sites.h"
#include "server/state/checkpoint_store.h"
#include "server/state/record_maintenance.h"
#include "server/state/testing/memory_store.h"
#include "server/state/transfer/state_transfer.h"

namespace steward::state::testing {

struct StoredState {
  explicit StoredState(ServerId server, WideProtocol wide = WideProtocol::kPaxos)
      : StoredState(server, site::testing::cluster(3, 4, LocalProtocol::kPbft, wide)) {}
  StoredState(ServerId server, ClusterConfig cluster)
      : config(std::move(cluster)), box(server, config.sites[server.site].servers.size()) {
    const Status opened = snapshots.forest().open(store);
    STEWARD_CHECK(opened.ok());
  }

  // Executes batches up to this sequence number, and each appends to the notebook's page "x".
  void execute_up_to(Sequence last) {
    while (execution.executed() < last) {
      const Sequence next = execution.executed() + 1;
      const Bytes update = site::testing::signed_update(keys, *keys.client, 1, next, "x");
      execution.execute(next, wire::make_batch({update}));
    }
  }

  // Performs the step's write, and returns what a restart would read.
  step::layout::Stored on_disk() {
    const Status written = store.write(std::exchange(box.output().write, {}), true);
    STEWARD_CHECK(written.ok());
    return *step::layout::load(store);
  }

  const ClusterConfig config;
  const site::testing::Keys keys = site::testing::make_keys(config);
  MemoryStore store;
  step::Outbox box;
  Snapshots snapshots{config, box.self(), 1, {}, box};
  ScrubProgress scrub;
  RecordMaintenance maintenance{config, 1, {}, scrub, snapshots, box};
  Execution execution{std::make_unique<Notebook>(), snapshots.pages()};
  ForkWatch forks{config, box};
  CheckpointStore checkpoints{config, {}, execution, snapshots, forks, box};
  StateTransfer transfer{execution, snapshots, forks};
};

}  // namespace steward::state::testing
