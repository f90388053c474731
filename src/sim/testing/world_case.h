// For scenarios: a simulated cluster under load, and whether work goes on in it.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "client/client.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {

class WorldCase : public testing::Test {
 protected:
  void make(ClusterConfig config, std::uint32_t users = 8, Duration think = 20ms,
            std::uint32_t bad_clients = 0) {
    config_ = std::move(config);
    WorldOptions options;
    options.workload.users = users;
    options.workload.think = think;
    options.bad_clients = bad_clients;
    world_ = *World::make(config_, options);
    world_->start_clients();
  }

  std::uint64_t updates() const { return world_->checker().updates_executed(); }
  replica::Server& server(ServerId id) { return world_->machine(id).server(); }
  wire::StatusReply status(ServerId id) { return server(id).status(); }

  // To this server alone, as the first of a session that no simulated client has.
  void give(ServerId to, const crypto::Signer& key, std::uint64_t session, wire::Update update) {
    update.set_client(key.public_key());
    update.set_session((1ULL << 50) + session);
    update.set_timestamp(1);
    wire::ClientMessage message;
    *message.mutable_update() = client::sign_update(world_->corruption().seal_of(0).domain, key,
                                                    update.SerializeAsString());
    world_->machine(to).receive_from_client(
        999, key.public_key(), std::make_shared<const Bytes>(message.SerializeAsString()));
  }

  // After at most `bound` in which nothing is asked for, at least `least` more in 5 seconds.
  void expect_live(Duration bound, std::uint64_t least) {
    world_->run_for(bound);
    const std::uint64_t before = updates();
    world_->run_for(5s);
    EXPECT_GE(updates(), before + least) << where_they_are();
  }

  std::string where_they_are() {
    std::string out;
    for (const auto& [id, machine] : world_->machines()) {
      if (!machine->running()) continue;
      const wire::StatusReply one = status(id);
      out += to_string(id) + ": view " + std::to_string(one.local_view()) +
             (one.local_changing() ? " (changing)" : "") + ", committed " +
             std::to_string(one.local_committed()) + ", stable " +
             std::to_string(one.local_stable()) + ", executed " + std::to_string(one.sequence()) +
             ", waiting " + std::to_string(one.queued_events()) + "\n";
      for (const wire::Counter& counter : one.counters()) {
        out += "    " + counter.name() + " " + std::to_string(counter.value()) + "\n";
      }
    }
    return out;
  }

  ClusterConfig config_;
  std::unique_ptr<World> world_;
};

}  // namespace steward::sim
