// The ordering of the composable architecture. An agreement protocol among the servers of a site
// makes it one logical machine, and another protocol runs between the machines.
//
// This class owns the parts and passes each input to them. A part is given only parts that are
// declared above it, so control flows one way. The two calls upwards change nothing: the queue asks
// EarlyVotes whether site data is ready, and SpareEvents whether it is spare. Not thread-safe.
#pragma once

#include "server/ordering/composed/brake.h"
#include "server/ordering/composed/early_votes.h"
#include "server/ordering/composed/event_executor.h"
#include "server/ordering/composed/leader_monitor.h"
#include "server/ordering/composed/leader_pace.h"
#include "server/ordering/composed/leader_site_pace.h"
#include "server/ordering/composed/link_arrivals.h"
#include "server/ordering/composed/link_pace.h"
#include "server/ordering/composed/proposal_watch.h"
#include "server/ordering/composed/proposer.h"
#include "server/ordering/composed/update_router.h"
#include "server/ordering/ordering.h"
#include "server/ordering/shared_parts.h"

namespace steward::ordering {

class ComposedOrdering final : public Ordering {
 public:
  ComposedOrdering(const EpochConfig& epoch, Options options, const step::layout::Stored& stored,
                   step::ReplicatedState state, step::Outbox& box);
  Status open_core(const std::vector<agreement::Record>& log);

  bool load(const step::OrderingPages& pages) override;
  void replay() override { executor_.replay(); }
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
  std::uint64_t renew_keys(const Bytes& command) override;
  void declare_gone(const wire::GoneRequest& statement) override;
  void throttle(std::set<Bytes> clients, std::set<Bytes> liable) override {
    window_.rest(std::move(clients), std::move(liable));
  }
  bool hand_over() override { return shared_.lead.hand_over(); }
  void prepare_stop() override { agreement_.reservation_need().prepare_stop(); }
  void move_lead(const wire::LeadRequest& request) override { shared_.lead.on_request(request); }
  void on_peer_loss(ServerId peer, bool is_lost) override;
  void finish_step() override;
  void seal_output() override;

  void expect_copy(const site::UpdateKey& key) override { router_.expect_copy(key); }
  bool holds(const site::UpdateKey& key) const override {
    return router_.where(key) != UpdateRouter::Place::kNowhere;
  }
  bool has_room(const Bytes& client, std::size_t bytes) const override {
    return router_.has_room(client, bytes);
  }
  bool voting() const override { return gate_.voting(); }
  bool may_read() const override { return recovery_.may_read(); }
  std::optional<Sequence> read_horizon() const override;
  Sequence executed_batches() const override { return machine_.executed(); }
  Memory memory() const override;
  Stable stable() const override { return {agreement_.progress().stable, machine_.wide().stable}; }
  std::optional<Sequence> oldest_needed_checkpoint() const override;
  std::optional<Sequence> oldest_needed_wide_checkpoint() const override;
  bool is_spare(const wire::AgreementMessage& vote) const override {
    return agreement_.is_spare(vote);
  }
  void add_status(wire::StatusReply& reply) const override;
  void add_core_counters(wire::StatusReply& reply) const override;
  void check_invariants() const override;
  const site::LogicalMachine& machine() const { return machine_; }
  void keep_evidence(ServerIndex member, wire::Offence offence) {
    evidence_.keep(member, offence, {});
  }

 private:
  void on_agreement(ServerId from, const verify::LocalAgreement& in);
  void on_site_data(ServerId from, const verify::SiteDataReceived& in);
  void on_link_names(ServerId from, const wire::LinkNames& in);
  void on_forwarded(ServerId from, const verify::ForwardedUpdates& in);
  void on_message(ServerId from, const verify::Inbound& message);
  void on_introduction(ServerId from, const verify::Introduced& in);
  void on_pace_message(ServerId from, const wire::PaceMessage& in);
  void on_vote(ServerId from, const verify::ExpiredTimer& in);
  void on_watch_timer();
  void follow_gate(const VotingGate::Actions& actions);
  void follow_last_leaders();
  void follow_lead();
  void skip_convicted_leader();
  void follow_view();
  void ask_for_checkpoints();
  void propose();
  void expect_work();
  void judge_speed(const std::vector<site::LmOutputs>& ordered);
  bool is_needed_to_brake() const;
  bool is_current() const { return !catch_up_.lags() && !recovery_.is_unsure(); }

  const EpochConfig& epoch_;
  const step::ReplicatedState state_;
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

  // The site as one machine.
  site::LogicalMachine machine_;
  site::EventQueue queue_;
  SiteAgreement agreement_;
  TimeoutVotes votes_;
  SiteSender sender_;
  RenewalDriver renewal_;
  SiteRecovery recovery_;
  SiteCatchUp catch_up_;
  EventExecutor executor_;

  // What waits to be ordered, and the leader that has to order it.
  UpdateRouter router_;
  EarlyVotes early_votes_;
  SpareEvents spare_;
  Brake brake_;
  Proposer proposer_;
  ShownEvents shown_;
  LeaderMonitor monitor_;
  ProposalWatch local_proposals_;
  ProposalWatch wide_proposals_;

  // The speed of leaders and links.
  LeaderPace leader_pace_;
  LinkArrivals arrivals_;
  LinkPace link_pace_;
  LeaderSitePace leader_site_pace_;

  View view_ = 0;  // the last that the parts were told of
  // The wide view, and whether it was changing, in which this server last voted to skip a site.
  std::optional<std::pair<View, bool>> skipped_in_;
  // The leader of this view has starved a queue during the restart handshake.
  std::optional<View> starved_in_;
  bool has_started_ = false;
  bool work_expected_ = false;  // as the core was last told
  Sequence executed_ = 0;       // The service had come so far in the last step.
};

}  // namespace steward::ordering
