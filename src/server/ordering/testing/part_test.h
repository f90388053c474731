// For tests of single parts: one server of three PBFT sites, with a state that has no service, and
// the parts that both architectures have. Nothing happens unless the test calls a part.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "protocol/site/testing/sites.h"
#include "server/ordering/flow_control.h"
#include "server/ordering/recovery/voting_gate.h"
#include "server/ordering/site_signer.h"
#include "server/ordering/transit.h"
#include "server/ordering/updates.h"
#include "server/step/replicated_state.h"

namespace steward::ordering {

// Records what an ordering asks of it. An update is due until it has been executed, unless it is
// in `out_of_turn`.
class FakeState : public step::OrderState,
                  public step::Replies,
                  public step::Checkpoints,
                  public step::Transfers {
 public:
  step::ReplicatedState all() { return {application, *this, *this, *this, *this}; }

  Sequence executed() const override { return application.executed().size(); }
  std::uint64_t updates() const override { return application.updates().size(); }
  step::NewBytes new_bytes() const override {
    step::NewBytes bytes;
    for (const Bytes& update : application.updates()) bytes.add(update.size());
    return bytes;
  }
  Rules rules() const override { return application.rules(); }
  bool settled(const site::UpdateKey& key) const override { return application.settled(key); }
  bool due(const site::UpdateKey& key) const override {
    return !settled(key) && !out_of_turn.contains(key);
  }
  bool has_reply(const site::UpdateKey& key, BytesView /*origin*/) const override {
    return settled(key);
  }
  std::vector<site::UpdateKey> send_replies() override { return {}; }

  Stored stored() const override { return {}; }
  std::optional<std::pair<Sequence, crypto::Digest>> newest() const override { return {}; }
  bool can_give(Sequence /*checkpoint*/) const override { return true; }
  crypto::Digest take(Sequence sequence, const PageChanges& /*changed*/,
                      bool /*replaying*/) override {
    checkpoints.push_back(sequence);
    return application.checkpoint();
  }
  void store_installed(Sequence /*sequence*/, const PageChanges& /*changed*/) override {}
  void keep_wide() override {}
  void store_wide(bool /*another_site_lags*/) override {}
  bool wants_checkpoint(bool /*wide*/) const override { return false; }
  bool should_request(Sequence /*sequence*/) override { return true; }

  void fetch(const wire::StableCheckpoint& certificate, ServerIndex /*first_source*/) override {
    fetches.push_back(certificate.sequence());
  }
  bool is_fetching() const override { return false; }
  step::OrderingPages install(const PageChanges& /*changed*/) override {
    ADD_FAILURE() << "this state has no snapshot to install";
    return {};
  }
  void discard() override { ++discarded; }
  void fetch_wide(const wire::StableCheckpoint& /*certificate*/, ServerId first_source) override {
    wide_sources.push_back(first_source);
  }
  void stop_wide() override {}
  bool holds_wide(Sequence sequence) const override { return sequence == held; }
  void store_held() override { held_on_disk = held; }
  void drop_wide() override { held = held_on_disk = 0; }
  bool is_disputed() const override { return disputed; }

  site::testing::RecordingApplication application;
  std::set<site::UpdateKey> out_of_turn;
  std::vector<Sequence> checkpoints;
  std::vector<Sequence> fetches;
  std::vector<ServerId> wide_sources;
  int discarded = 0;
  Sequence held = 0;
  Sequence held_on_disk = 0;
  bool disputed = false;
};

inline ClusterConfig three_sites(WideProtocol wide = WideProtocol::kPaxos) {
  return site::testing::cluster(3, 4, LocalProtocol::kPbft, wide);
}

// Proposals are spaced only if the log is at least as long as the window.
inline ClusterConfig three_sites_with_long_log() {
  ClusterConfig config = three_sites();
  config.ordering.wide_checkpoint_interval = config.ordering.wide_window;
  return config;
}

class PartTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kNonce = 77;

  explicit PartTest(ServerId self = {0, 1}, const ClusterConfig& config = three_sites())
      : keys_(site::testing::make_keys(config)),
        epoch_{config, self, keys_.directory, keys_.domain, kNonce},
        box_(self, config.sites[self.site].servers.size()) {}

  crypto::SiteKeySharePtr share_of(ServerIndex server) const {
    return keys_.shares[epoch_.self.site][server];
  }
  void give_keys_to_signer() {
    signer_.set_keys(std::make_shared<const site::SigningKeys>(
        site::SigningKeys{epoch_.site_key(), share_of(epoch_.self.server)}));
  }

  verify::CheckedUpdate update(std::uint64_t session, const Bytes& payload = "x") const {
    return {keys_.client->public_key(), session, 1,
            site::testing::signed_update(keys_, *keys_.client, session, 1, payload)};
  }

  // Removes the messages of this kind from the output.
  std::vector<step::Outgoing> take_sent(wire::Kind kind) {
    std::vector<step::Outgoing> taken;
    std::vector<step::Outgoing>& sends = box_.output().sends;
    for (step::Outgoing& message : std::exchange(sends, {})) {
      (message.kind == kind ? taken : sends).push_back(std::move(message));
    }
    return taken;
  }
  template <class Message>
  static Message body_of(const step::Outgoing& message) {
    Message body;
    EXPECT_TRUE(body.ParseFromString(message.body));
    return body;
  }

  // The last setting of this timer, which is nullopt if it was cancelled or never set.
  std::optional<Duration> timer(step::TimerClass timer_class, std::uint64_t number = 0) {
    std::optional<Duration> after;
    for (const step::TimerChange& change : box_.output().timers) {
      if (change.timer == step::timer_id(timer_class, number)) after = change.after;
    }
    return after;
  }

  // Runs the signer's jobs, and returns the statements that this completes.
  std::vector<site::StatementId> run_jobs() {
    std::vector<site::StatementId> complete;
    while (!box_.output().jobs.empty()) {
      for (const site::SigningJob& job : std::exchange(box_.output().jobs, {})) {
        const auto some = signer_.on_result(site::run_signing_job(job, Bytes(32, 'e')));
        complete.insert(complete.end(), some.begin(), some.end());
      }
    }
    return complete;
  }
  // Two peers sign what this server's share signs, which makes a quorum.
  void add_peers_shares(const wire::Share& own) {
    const Bytes statement =
        wire::site_statement(keys_.domain, epoch_.self.site, own.batch(), own.leaf_count(),
                             *crypto::Digest::from(own.root()));
    for (const ServerIndex peer : {2U, 3U}) {
      wire::Share share = own;
      share.set_share(share_of(peer)->share(statement));
      signer_.on_share(box_.in_site(peer), {share, {}});
    }
  }

  const site::testing::Keys keys_;
  const EpochConfig epoch_;
  step::Outbox box_;
  FakeState state_;
  Transit transit_{epoch_.cluster, box_};
  site::ThresholdSign signing_ = make_threshold_sign(epoch_);
  EvidenceKeeper evidence_{signing_, epoch_.keys, epoch_.domain, box_};
  SiteSigner signer_{epoch_, signing_, evidence_, box_};
  StartWait start_wait_{epoch_.cluster, kNonce, Confirmation::kNeeded, {}, box_};
  VotingGate gate_{epoch_, {}, Confirmation::kNeeded, start_wait_, box_};
  site::UpdateWindow window_ = make_update_window(epoch_.cluster);
  FlowControl flow_{epoch_.cluster, window_};
};

}  // namespace steward::ordering
