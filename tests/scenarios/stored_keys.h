// For scenarios: a cluster that stores many keys, and ways to damage them on one server's disk.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "service/audit/audit.pb.h"
#include "service/request/kv.pb.h"
#include "sim/faults/bit_rot.h"
#include "sim/testing/world_case.h"
#include "wire/record_health.h"

namespace steward::sim {

class StoredKeys : public WorldCase {
 protected:
  static constexpr std::uint32_t kInterval = 16;

  void begin(ClusterConfig config, int keys = 2000, std::uint32_t interval = kInterval) {
    config.ordering.checkpoint_interval = config.ordering.wide_checkpoint_interval = interval;
    make(config, 1, 100ms);
    world_->run_for(1s);
    fill(0, keys);
    world_->run_for(4s);
  }

  void fill(int first, int end) {
    for (int key = first; key < end;) {
      std::vector<Bytes> words = {"MSET"};
      for (int i = 0; i < 500; ++i, ++key) {
        words.push_back("filled" + std::to_string(key));
        words.push_back(std::to_string(key) + Bytes(i == 0 ? 20'000 : 200, 'x'));
      }
      submit(words);
    }
  }

  Bytes payload_of(const std::vector<Bytes>& words) const {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const Bytes& word : words) command.add_args(word);
    audit::Request audited;
    audited.set_service(request.SerializeAsString());
    return config_.accountability.enabled ? audited.SerializeAsString() : audited.service();
  }

  void submit(const std::vector<Bytes>& words) {
    world_->clients(0).submit(payload_of(words), [](const auto&) {});
    world_->run_for(500ms);
  }

  // This includes that every running server has intact records.
  void rest() {
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(60s)) << where_they_are();
  }

  std::uint64_t counter(ServerId id, const std::string& name) {
    const wire::StatusReply all = status(id);
    const auto found = std::ranges::find(all.counters(), name, &wire::Counter::name);
    return found == all.counters().end() ? 0 : found->value();
  }
  wire::RecordHealth health(ServerId id) { return wire::RecordHealth::of(status(id)); }
  bool forgot(ServerId id) {
    return counter(id, "server.readmission: this server has forgotten what it promised") > 0;
  }

  state::StoredRecords stored(ServerId id) { return *stored_records(world_->machine(id).disk()); }
  void rot(ServerId id, int nodes) {
    for (int i = 0; i < nodes; ++i) ASSERT_TRUE(world_->machine(id).rot(random_));
  }
  void rot_root(ServerId id) {
    world_->machine(id).rot(stored(id).trees().at(0)->root.link, random_);
  }

  // No answer to a request for state reaches this server.
  void cut_off_transfers(ServerId id, bool on) {
    world_->network().lose([id, on](ServerId /*from*/, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      return on && to == id && envelope.ParseFromString(frame) &&
             envelope.kind() == wire::KIND_STATE;
    });
  }

  // It meets a damaged root in a step, and waits for a source that it cannot hear.
  void make_it_wait(ServerId id) {
    cut_off_transfers(id, true);
    world_->inject(Crash{id});
    rot_root(id);
    world_->inject(Restart{id});
    read_until_it_waits(id);
  }

  void read_until_it_waits(ServerId id) {
    for (int i = 0; i < 1000 && world_->machine(id).reloads() == 0; ++i) {
      world_->clients(id.site).query(payload_of({"GET", "filled7"}), [](const auto&) {});
      world_->run_for(5ms);
    }
    world_->run_for(100ms);
    ASSERT_TRUE(server(id).waits_for_repair());
  }

  Random random_{1};
};

}  // namespace steward::sim
