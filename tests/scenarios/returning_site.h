// The fixture of the scenarios in which a site returns after a loss of state or a long absence.
// Sites that only have to be present have one server, which makes the runs cheaper.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "service/exchange/provenance.h"
#include "service/request/kv.pb.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {

// The cluster tolerates the loss of one site. Only `site` has this protocol.
inline ClusterConfig cluster_around(SiteId site, LocalProtocol local = LocalProtocol::kPbft,
                                    WideProtocol wide = WideProtocol::kPaxos) {
  if (wide == WideProtocol::kSteward) return test_cluster(3, 4, local, wide);
  const std::size_t sites = wide == WideProtocol::kPbft ? 4 : 3;
  ClusterConfig config = test_cluster(sites, 1, LocalProtocol::kSingle, wide);
  if (local == LocalProtocol::kSingle) return config;
  const std::size_t servers = local == LocalProtocol::kPbft ? 4 : 3;
  config.sites[site] = test_cluster(sites, servers, local, wide).sites[site];
  return config;
}

class ReturningSiteCase : public testing::Test {
 protected:
  std::uint32_t epoch() const { return world_->chain().current().number; }
  std::vector<ServerId> members_of(SiteId site) const { return world_->cluster().servers_of(site); }
  wire::StatusReply status(ServerId id) {
    Machine& machine = world_->machine(id);
    return machine.running() ? machine.server().status() : wire::StatusReply();
  }
  std::uint64_t counted(ServerId id, const std::string& name) {
    const wire::StatusReply now = status(id);
    const auto found = std::ranges::find(now.counters(), name, &wire::Counter::name);
    return found == now.counters().end() ? 0 : found->value();
  }

  template <class Fault>
  void strike(const std::vector<ServerId>& servers) {
    for (const ServerId id : servers) world_->inject(Fault{id});
  }
  void cut_power(const std::vector<ServerId>& servers, Duration outage = 200ms) {
    strike<Crash>(servers);
    world_->run_for(outage);
    strike<Restart>(servers);
  }

  testing::AssertionResult within(Duration bound, const std::function<bool()>& holds,
                                  Duration step = 50ms) {
    for (const Duration end = world_->now() + bound; !holds(); world_->run_for(step)) {
      if (world_->now() >= end) return testing::AssertionFailure() << describe();
    }
    return testing::AssertionSuccess();
  }
  // Whether these servers, and their sites, vote in the newest epoch. Executors never vote.
  bool vote(const std::vector<ServerId>& servers) {
    return std::ranges::all_of(servers, [this](ServerId id) {
      if (world_->machine(id).is_executor() || world_->machine(id).is_corrupt()) return true;
      const wire::StatusReply now = status(id);
      return world_->machine(id).running() && now.epoch() == epoch() && now.silent().empty() &&
             now.site_silence() == wire::SITE_VOTES && !now.has_backlog();
    });
  }

  // The operator lists whoever does not get ready as absent.
  testing::AssertionResult begins_next_epoch() {
    const std::uint32_t before = epoch();
    world_->reconfigurer().change([](epochs::Draft& /*draft*/, const auto& /*new_key*/) {});
    return within(60s, [this, before] { return epoch() > before; });
  }

  Bytes request_of(std::initializer_list<BytesView> words, bool is_update = true) const {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const BytesView word : words) command.add_args(Bytes(word));
    Bytes payload = request.SerializeAsString();
    if (!world_->config().accountability.enabled) return payload;
    return audit::Provenance().request(std::move(payload), is_update);
  }
  // A client of this site writes a new key, and waits for the acknowledgement.
  testing::AssertionResult acknowledges(SiteId site) {
    const std::string key = "acknowledged" + std::to_string(keys_.size());
    const auto is_done = std::make_shared<bool>(false);
    world_->clients(site).submit(
        request_of({"SET", key, "value of " + key}),
        [is_done](const Result<Bytes>& result) { *is_done = result.ok(); });
    keys_.push_back(key);
    return within(60s, [is_done] { return *is_done; });
  }
  // The site answers these reads from its own state.
  void expect_acknowledged_writes_at(SiteId site) {
    for (const std::string& key : keys_) {
      const auto answer = std::make_shared<std::optional<Bytes>>();
      world_->clients(site).query(
          request_of({"GET", key}, false),
          [answer](const Result<Bytes>& result) { *answer = result ? *result : Bytes(); });
      ASSERT_TRUE(within(30s, [answer] { return answer->has_value(); }));
      EXPECT_NE((*answer)->find("value of " + key), Bytes::npos) << key;
    }
  }
  // Without `other`, no quorum lacks `site`. In the end all servers must hold the same state.
  void expect_to_stand_in_for(SiteId other, SiteId site) {
    strike<Crash>(members_of(other));
    ASSERT_TRUE(acknowledges(site));
    expect_acknowledged_writes_at(site);
    strike<Restart>(members_of(other));
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << describe();
  }

  std::string describe() {
    std::string out = "at " + std::to_string(world_->now() / 1ms) + " ms, " +
                      std::to_string(world_->checker().agreed()) + " batches are agreed";
    for (const auto& [id, machine] : world_->machines()) {
      out += "\n" + to_string(id) + (machine->running() ? ":" : " is down");
      if (!machine->running()) continue;
      const wire::StatusReply now = status(id);
      const auto add = [&out](const std::string& name, std::uint64_t value) {
        if (value > 0) out += " " + name + " " + std::to_string(value) + ",";
      };
      add("epoch", now.epoch());
      add("executed", now.sequence());
      add("local", now.local_committed());
      add("local view", now.local_view());
      add("wide view", now.wide_view());
      add("site silence", static_cast<std::uint64_t>(now.site_silence()));
      add("backlog from", now.backlog().executed());
      add("backlog to", now.backlog().followed());
      add("fetched bytes", now.transfer().fetched_bytes());
      for (const SiteId site : now.wait().sites()) out += " awaits site " + std::to_string(site);
      for (const auto peer : now.wait().servers()) out += " awaits peer " + std::to_string(peer);
      for (const wire::Counter& counter : now.counters()) {
        const bool is_relevant = counter.name().starts_with("machine.wide state") ||
                                 counter.name().starts_with("machine.backlog");
        if (is_relevant) add(counter.name(), counter.value());
      }
      out += " " + now.silent();
    }
    return out;
  }

  std::unique_ptr<World> world_;

 private:
  std::vector<std::string> keys_;
};

}  // namespace steward::sim
