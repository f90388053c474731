// For tests of the parts that admit a store: server 0.0 of three PBFT sites with four servers each.
// Its store begins blank. Nothing happens unless the test calls a part.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/epochs/link_version.h"
#include "protocol/epochs/testing/changing_cluster.h"
#include "server/replica/epoch/epoch_exchange.h"
#include "server/replica/epoch/store_admission.h"
#include "server/step/store_layout.h"
#include "storage/testing/memory_store.h"

namespace steward::replica::testing {

class AdmissionPartTest : public ::testing::Test {
 protected:
  static constexpr ServerId kSelf{0, 0};

  explicit AdmissionPartTest(Rules version = Rules::newest()) : cluster_(3, version) {}

  void begin_process(bool is_restored = false) {
    memory_ = std::make_shared<ProcessMemory>();
    memory_->is_restored = is_restored;
  }
  // This is what a host does before it opens the server. Only synced writes reach the store.
  void prepare() {
    const step::Output output = std::exchange(box_.output(), {});
    if (output.sync) write(output.write);
    ASSERT_TRUE(prepare_store(store_, cluster_.chain(), key_, ++nonce_, *memory_));
    const std::shared_ptr<const crypto::Signer> signer(memory_, &cluster_.signer(key_));
    exchange_.emplace(cluster_.chain(), cluster_.now().member(kSelf), memory_->run, signer, box_);
  }
  void write(const storage::WriteBatch& batch) { EXPECT_TRUE(store_.write(batch, true)); }
  step::layout::Stored stored() const { return step::layout::load(store_).value(); }
  void leave_record(Sequence sequence) {
    storage::WriteBatch batch;
    step::layout::put_record({.sequence = sequence, .kind = 1, .data = "record"}, batch);
    write(batch);
  }
  void leave_life(const wire::OwnLife& life = {}) {
    storage::WriteBatch batch;
    step::layout::put_own_life(life, batch);
    write(batch);
  }

  wire::Ticket ticket() const {
    return epochs::make_ticket(key_, memory_->run.token, memory_->run.nonce);
  }
  // The link lists the ticket that `cluster_` was last given.
  void begin_next_epoch(Rules version = Rules::newest()) {
    const auto next = epochs::with_version(cluster_.now(), cluster_.with_replaced({2, 3}), version);
    ASSERT_TRUE(cluster_.bring_into_force(next.value()));
  }
  // The list has this server's present ticket, and no signatures.
  wire::Founding proposed_founding(std::uint64_t token_of_others = 1) const {
    wire::Founding founding;
    for (const epochs::Member& voter : epochs::voters_of(cluster_.now())) {
      *founding.add_tickets() = epochs::make_ticket(voter.key, token_of_others, 1);
    }
    *founding.mutable_tickets(0) = ticket();
    return founding;
  }
  wire::Founding signed_by_all(wire::Founding founding) {
    const Bytes& cluster_id = cluster_.chain().cluster_id();
    const Bytes statement = wire::founding_statement(cluster_id, founding.tickets());
    for (const wire::Ticket& one : founding.tickets()) {
      founding.add_signatures(cluster_.signer(one.key()).sign(statement));
    }
    return founding;
  }

  epochs::ChangingCluster cluster_;
  const Bytes key_ = cluster_.now().member(kSelf).key;
  storage::testing::MemoryStore store_;
  std::shared_ptr<ProcessMemory> memory_ = std::make_shared<ProcessMemory>();
  std::uint64_t nonce_ = 100;
  step::Outbox box_{kSelf, 4};
  std::optional<EpochExchange> exchange_;
};

}  // namespace steward::replica::testing
