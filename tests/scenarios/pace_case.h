// PaceCase is the fixture of the scenarios of pace (docs/protocols/pace.md). It delays chosen
// messages, measures the throughput in simulated time, and says who has lost a role for being slow.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/testing/violations.h"
#include "sim/testing/world_case.h"
#include "wire/pace.pb.h"

namespace steward::sim {

// This strategy passes everything that a Byzantine server sends to others through a function.
class Rewriting final : public Strategy {
 public:
  using Rewrite = std::function<void(const Scene& scene, Parcel parcel, std::vector<Parcel>& out)>;

  explicit Rewriting(Rewrite rewrite) : rewrite_(std::move(rewrite)) {}
  std::string name() const override { return "rewrite messages"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to == scene.self) return out.push_back(std::move(parcel));
    rewrite_(scene, std::move(parcel), out);
  }

 private:
  const Rewrite rewrite_;
};

class PaceCase : public WorldCase {
 protected:
  // The names are "leader 0.1", "link 0.1 to 2.0" and "site 0", where 0.1 is server 1 of site 0.
  using Holders = std::set<std::string>;
  using Delay = std::function<Duration(ServerId from, ServerId to, const wire::Envelope& message)>;

  static constexpr Duration kFastBeat = 2ms;

  // Each of these users sends its next update as soon as the last one is answered.
  static WorldOptions with_users(std::uint32_t users) {
    WorldOptions options;
    options.skips_spare_votes = true;
    options.workload.total_users = users;
    options.workload.read_percent = 0;
    return options;
  }

  void begin(ClusterConfig config, WorldOptions options = with_users(12)) {
    begin_idle(std::move(config), std::move(options));
    world_->start_clients();
    run(config_.sites.size() == 1 ? 100ms : 400ms);
  }

  void begin_idle(ClusterConfig config, WorldOptions options) {
    config_ = std::move(config);
    options.workload.spread = 3 * longest_latency(config_);
    world_ = *World::make(config_, options);
    world_->run_for(1s);
    highest_debt_ = Duration(0);
  }

  // A site has only one client key, so a second client borrows that of a bad client which is never
  // started. That bad client then reports the answers as unexpected, which is no fault.
  const crypto::Signer& borrow_key() {
    allow_violation("exactly once: a bad client is told what it did not ask");
    return *world_->keys().bad_clients.at(0);
  }

  // --- Running and measuring

  void run(Duration time) {
    for (const Duration end = world_->now() + time; world_->now() < end;) {
      world_->run_for(std::min<Duration>(100ms, end - world_->now()));
      for (const ServerId id : correct_servers()) {
        const wire::StatusReply reply = status(id);
        for (const wire::RoleDebt& debt : reply.pace().debts()) {
          highest_debt_ = std::max(highest_debt_, Duration(debt.debt_us()));
        }
      }
    }
  }

  // Returns whether the condition came to hold within the limit.
  bool run_until(const std::function<bool()>& holds, Duration limit) {
    const Duration end = world_->now() + limit;
    while (!holds() && world_->now() < end) run(100ms);
    return holds();
  }

  void run_until_replaced(const Holders& holders, Duration limit) {
    run_until([&] { return std::ranges::includes(replaced(), holders); }, limit);
  }

  // Runs for this time, and returns the latencies of the updates that correct sites have answered.
  std::vector<Duration> latencies_in(Duration time) {
    std::vector<std::size_t> before;
    for (const auto& clients : world_->client_pool().all_clients()) {
      before.push_back(clients->update_latencies().size());
    }
    run(time);
    std::vector<Duration> latencies;
    for (SiteId site = 0; site < before.size(); ++site) {
      if (world_->corruption().is_byzantine(site)) continue;
      const std::vector<Duration>& all = world_->clients(site).update_latencies();
      latencies.insert(latencies.end(), all.begin() + static_cast<std::ptrdiff_t>(before[site]),
                       all.end());
    }
    return latencies;
  }

  // Runs for this time, and returns the updates per second of an average user of a correct site.
  // Users move in step, so a short count is off by up to one update for each. The mean latency has
  // no such error, but it overlooks users that are never answered. The lower of the two holds.
  double rate_in(Duration time) {
    const std::vector<Duration> latencies = latencies_in(time);
    if (latencies.empty()) return 0;
    Duration waited{0};
    for (const Duration latency : latencies) waited += latency;
    double users = 0;
    for (SiteId site = 0; site < config_.sites.size(); ++site) {
      if (world_->corruption().is_byzantine(site)) continue;
      users += static_cast<double>(world_->clients(site).users());
    }
    const auto count = static_cast<double>(latencies.size());
    return 1000 * std::min(count / to_ms(waited), (count / users + 1) / to_ms(time));
  }

  // A test calls this before its attack, and ratio_in() then compares with it.
  void measure_baseline(Duration time) {
    baseline_ = rate_in(time);
    ASSERT_GT(baseline_, 0);
  }

  double ratio_in(Duration time) {
    const double ratio = rate_in(time) / baseline_;
    RecordProperty("ratio", std::to_string(ratio));
    RecordProperty("simulated_ms", std::to_string(world_->now() / 1ms));
    return ratio;
  }

  // --- Who was replaced

  std::vector<ServerId> correct_servers() const {
    std::vector<ServerId> servers;
    for (const auto& [id, machine] : world_->machines()) {
      if (machine->running() && !machine->is_corrupt() && !machine->is_executor()) {
        servers.push_back(id);
      }
    }
    return servers;
  }

  static std::string name_of(ServerId id) {
    return std::to_string(id.site) + "." + std::to_string(id.server);
  }
  static std::string link_name(ServerId forwarder, ServerId peer) {
    return "link " + name_of(forwarder) + " to " + name_of(peer);
  }

  // Returns the holders that any correct server reports as replaced for being slow.
  Holders replaced() {
    Holders holders;
    for (const ServerId id : correct_servers()) {
      const wire::StatusReply reply = status(id);
      for (const wire::SlowHolder& one : reply.pace().replaced()) {
        if (one.role() == wire::ROLE_LEADER) {
          holders.insert("leader " + name_of({one.site(), one.server()}));
        } else if (one.role() == wire::ROLE_LINK) {
          holders.insert(link_name({id.site, one.server()}, {one.site(), one.peer()}));
        } else {
          holders.insert("site " + std::to_string(one.site()));
        }
      }
    }
    return holders;
  }

  // This is the highest debt that a correct server has had for any role.
  Duration highest_debt() const { return highest_debt_; }

  // No role has changed hands, neither by pace nor by a timeout.
  void expect_nobody_replaced() {
    RecordProperty("highest_debt_ms", std::to_string(highest_debt_ / 1ms));
    EXPECT_EQ(replaced(), Holders{});
    for (const ServerId id : correct_servers()) {
      const wire::StatusReply reply = status(id);
      EXPECT_EQ(reply.local_view(), 0U) << to_string(id);
      EXPECT_EQ(reply.wide_view(), 0U) << to_string(id);
      for (const wire::LinkStatus& link : reply.links()) {
        EXPECT_EQ(link.forwarder() + link.peer(), 0U) << to_string(id) << " to " << link.site();
      }
    }
  }

  // A short run cannot use up a budget slowly, so it also demands that no debt came near one.
  void expect_calm() {
    expect_nobody_replaced();
    EXPECT_LT(highest_debt_ / 1ms, config_.timeouts.view_change / 4 / 1ms);
  }

  // --- Attacks

  // From now on the network holds each message between servers for as long as `delay` says. Unlike
  // a strategy, this can also delay what a server receives, and servers that only crash.
  void delay_messages(Delay delay) {
    world_->network().lose(
        [this, delay = std::move(delay)](ServerId from, ServerId to, const Bytes& frame) {
          wire::Envelope envelope;
          if (is_releasing_ || !envelope.ParseFromString(frame)) return false;
          const Duration time = delay(from, to, envelope);
          if (time == Duration(0)) return false;
          world_->after(time, [this, from, to, held = std::make_shared<const Bytes>(frame)] {
            is_releasing_ = true;
            world_->network().send(from, to, held);
            is_releasing_ = false;
          });
          return true;
        });
  }

  static bool is_proposal(const wire::Envelope& message) {
    wire::AgreementMessage body;
    return message.kind() == wire::KIND_AGREEMENT && body.ParseFromString(message.body()) &&
           (body.has_pre_prepare() || body.has_proposal());
  }

  std::vector<ServerId> in_each_site(ServerIndex index) const {
    std::vector<ServerId> servers;
    servers.reserve(config_.sites.size());
    for (SiteId site = 0; site < config_.sites.size(); ++site) servers.push_back({site, index});
    return servers;
  }

  Holders first_leaders() const {
    Holders leaders;
    for (const ServerId id : in_each_site(0)) leaders.insert("leader " + name_of(id));
    return leaders;
  }

  void corrupt(const std::vector<ServerId>& servers, Rewriting::Rewrite rewrite) {
    world_->corrupt(servers, StrategyPtr(std::make_unique<Rewriting>(std::move(rewrite))));
  }

  // These servers never complain of a leader, and say that every link is punctual.
  void cover_up(const std::vector<ServerId>& servers) {
    corrupt(servers, [](const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) {
      wire::PaceMessage message;
      if (parcel.message.kind == wire::KIND_PACE && message.ParseFromString(parcel.message.body)) {
        if (message.has_impatient()) return;
        if (message.has_link_answer()) message.mutable_link_answer()->set_missed(0);
        parcel.message.body = message.SerializeAsString();
      }
      out.push_back(std::move(parcel));
    });
  }

  void slow_down_first_leaders(Duration delay) {
    if (config_.sites[0].quorums().byzantine) cover_up(in_each_site(0));
    delay_messages([delay](ServerId from, ServerId /*to*/, const wire::Envelope& message) {
      return from.server == 0 && is_proposal(message) ? delay : Duration(0);
    });
  }

 private:
  double baseline_ = 0;
  Duration highest_debt_{0};
  bool is_releasing_ = false;
};

}  // namespace steward::sim
