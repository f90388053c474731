// The ordering of the Steward protocol, which merges agreement within and between sites into one
// core (protocol/steward/core.h).
//
// This class owns the parts and passes each input to them. A part is given only parts that are
// declared above it, so control flows one way. Not thread-safe.
#pragma once

#include "server/ordering/ordering.h"
#include "server/ordering/shared_parts.h"
#include "server/ordering/steward/batch_executor.h"
#include "server/ordering/steward/global_renewal_driver.h"
#include "server/ordering/steward/proposal_brake.h"
#include "server/ordering/steward/representative_pace.h"
#include "server/ordering/steward/server_catch_up.h"
#include "server/ordering/steward/update_waits.h"

namespace steward::ordering {

class IntegratedOrdering final : public Ordering {
 public:
  IntegratedOrdering(const EpochConfig& epoch, Options options, const step::layout::Stored& stored,
                     step::ReplicatedState state, step::Outbox& box);
  Status open_core(const std::vector<agreement::Record>& log) { return executor_.open(log); }

  bool load(const step::OrderingPages& pages) override;
  void replay() override;
  void start(const std::optional<wire::StableCheckpoint>& installed) override;
  void ask_for_certificate() override;
  std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const override;

  bool submit(const verify::CheckedUpdate& update) override;
  void receive(ServerId from, const verify::Inbound& message) override {
    shared_.receive(from, message,
                    [this](ServerId origin, const auto& in) { on_message(origin, in); });
  }
  void on_timer(step::TimerName timer) override;
  void on_signing_result(const site::SigningResult& result) override;
  void on_fetched(const step::Fetched& fetched) override { executor_.on_fetched(fetched); }
  void on_fetch_target(Sequence target) override { catch_up_.on_fetch_target(target); }
  std::uint64_t renew_keys(const Bytes& command) override;
  void declare_gone(const wire::GoneRequest& statement) override;
  void throttle(std::set<Bytes> clients, std::set<Bytes> liable) override {
    window_.rest(std::move(clients), std::move(liable));
  }
  bool hand_over() override { return shared_.lead.hand_over(); }
  void prepare_stop() override { executor_.reservation_need().prepare_stop(); }
  void move_lead(const wire::LeadRequest& request) override { shared_.lead.on_request(request); }
  void on_peer_loss(ServerId peer, bool is_lost) override {
    shared_.conditions.on_loss(peer, Conditions::Loss::kClosed, is_lost);
  }
  void finish_step() override;
  void seal_output() override;

  bool holds(const site::UpdateKey& key) const override { return pool_.knows(key); }
  bool has_room(const Bytes& client, std::size_t bytes) const override {
    return pool_.has_room(client, bytes);
  }
  bool voting() const override { return gate_.voting(); }
  bool may_read() const override { return guard_.may_read(); }
  Memory memory() const override { return shared_.memory(); }
  Stable stable() const override { return {progress().stable, 0}; }
  std::optional<Sequence> oldest_needed_checkpoint() const override { return progress().stable; }
  bool is_spare(const wire::AgreementMessage& /*vote*/) const override { return false; }
  void add_status(wire::StatusReply& reply) const override;
  void add_core_counters(wire::StatusReply& reply) const override;
  void check_invariants() const override;

 private:
  hierarchy::Progress progress() const { return executor_.core().progress(); }
  EmptyBatches::Position position() const;
  RepresentativePace::Position pace_position() const;
  void on_forwarded(ServerId from, const verify::ForwardedUpdates& in);
  void on_server_message(ServerId from, const verify::HierarchyMessage& in);
  void on_site_message(ServerId from, const verify::SiteWordReceived& in);
  void on_message(ServerId from, const verify::Inbound& message);
  void on_introduction(ServerId from, const verify::Introduced& in);
  void on_core_timer(step::TimerName timer);
  bool is_current(ServerId from, const std::optional<wire::Life>& life);
  void follow_gate(const VotingGate::Actions& actions);
  void follow_last_leaders();
  void follow_lead();
  bool skips_leaders() const;
  void follow_term();
  void ask_for_checkpoint();
  void propose();
  void follow_proposals(std::size_t new_batches);
  std::size_t room_in_round() const;
  bool is_braked();
  std::vector<wire::BatchPtr> take_round(std::size_t room);
  void expect_work();

  const EpochConfig& epoch_;
  GlobalRenewals renewals_;
  const step::ReplicatedState state_;  // Its `order` is `renewals_`.
  step::Outbox& box_;

  // The parts that both architectures have.
  SharedParts shared_;
  Transit& transit_ = shared_.transit;
  site::ThresholdSign& signing_ = shared_.signing;
  EvidenceKeeper& evidence_ = shared_.evidence;
  SiteSigner& signer_ = shared_.signer;
  StartWait& start_wait_ = shared_.start_wait;
  VotingGate& gate_ = shared_.gate;
  site::UpdateWindow& window_ = shared_.window;
  FlowControl& flow_ = shared_.flow;
  EmptyBatches& empty_batches_ = shared_.empty_batches;
  LastLeaders& last_leaders_ = shared_.last_leaders;

  PromiseGuard guard_;
  SiteMessages messages_;
  UpdatePool pool_;
  BatchExecutor executor_;
  ServerCatchUp catch_up_;
  ProposalBrake brake_;
  UpdateWaits waits_;
  RepresentativePace pace_;
  GlobalRenewalDriver renewal_;

  Sequence proposed_ = 0;  // As the leader, this server has given out about so many sequences.

  // As the core was last told:
  bool work_expected_ = false;
  bool is_term_over_ = false;
  std::optional<View> unwanted_view_;
};

}  // namespace steward::ordering
