// The server of the composed architecture: an agreement protocol among the servers of each site
// makes it one logical machine, and another one runs among these. In ten files: server.cc
// composes and dispatches, server_ordering.cc orders and executes events of the site,
// server_views.cc watches who leads it, server_lives.cc keeps it from voting while it may have
// forgotten something, server_keys.cc renews the key share, server_wide.cc sees to updates that are
// for another site, server_clients.cc deals with clients, server_transfer.cc installs snapshots,
// server_state.cc takes the state of other sites, server_start.cc has the site ask whether all of
// it has forgotten.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agreement/core.h"
#include "ordering/composed/proposal_watch.h"
#include "replica/common_server.h"
#include "site/blink/forwarder.h"
#include "site/event_queue.h"
#include "site/logical_machine.h"
#include "site/share_keeper.h"
#include "step/store_layout.h"

namespace steward::replica {

class ComposedServer final : public CommonServer {
 public:
  explicit ComposedServer(Options options);

  wire::StatusReply status() override;
  bool is_spare(const wire::AgreementMessage& body) const override { return core_->is_spare(body); }
  void check_invariants() const override;

 private:
  // --- inputs
  Status open_core(const std::vector<agreement::Record>& records) override;
  void replay() override;
  void resume() override;
  void hear(FromServer input) override;
  void hear(FromClient input) override;
  void fired(step::TimerClass timer_class, std::uint64_t number) override;
  void signing_done(const site::SigningResult& result) override;

  void on(ServerId from, const verify::LocalAgreement& in);
  void on(ServerId from, const verify::ExpiredTimer& in);
  void on(ServerId from, const verify::ShareReceived& in);
  void on(ServerId from, const wire::ShareRequest& in);
  void on(ServerId from, const verify::SiteDataReceived& in);
  void on(ServerId from, const verify::ForwardedUpdates& in);
  void on(ServerId from, const wire::StateRequest& in);
  void on(ServerId from, const wire::StateAnswer& in);
  void on(ServerId from, const verify::RefreshReceived& in);
  void on(ServerId from, const verify::Accusation& in);
  void on(ServerId from, const verify::ProposalsShown& in);
  void on(ServerId from, const verify::Introduced& in);
  template <class Other>
  void on(ServerId /*from*/, const Other& /*in*/) {
    count(ordering::counters::kOtherComposition);
  }

  void on(step::ConnectionId connection, const verify::CheckedUpdate& in);
  void on(step::ConnectionId connection, const wire::Query& in);
  void on(step::ConnectionId connection, const wire::StatusRequest& in);
  void on(step::ConnectionId connection, const verify::RefreshOrdered& in);
  void on(step::ConnectionId /*connection*/, const verify::DeclaredGone& /*in*/) {
  }  // CommonServer takes it

  // --- ordering (server_ordering.cc)
  void step_core(agreement::Event event);
  void report_checkpoints();
  void apply(agreement::Actions actions);
  void send_agreement(agreement::Send send);
  void watch_proposals(const wire::SiteData& data);
  void commit(const agreement::Commit& commit);
  void execute(const agreement::Commit& commit);
  void apply(const site::LmOutputs& outputs);
  void apply(site::SigningActions actions) override;
  void apply(site::blink::ForwarderActions actions);
  void start_signing(const site::LmOutputs::Signing& signing);
  void arm_lm_timer(const site::LmTimerArm& arm);
  void on_lm_timer(site::LmTimerId timer);
  void say_expired(const wire::TimerExpired& expired);
  void repeat_ack(ServerId to);
  void pump(SiteId site);
  void propose();
  void take_checkpoint(Sequence local);
  void settle() override;

  // --- may this server vote? (server_lives.cc)
  ordering::Readmission::Standing standing() const;
  void apply(ordering::Readmission::Actions actions) override;
  bool heard_in_time(ServerId from, const verify::LocalAgreement& in);
  void look_for_own_birth(const std::map<agreement::PeerId, agreement::Birth>& births);
  void hold_back();
  void stamp();
  void follow_awaited();
  void on_idle_timer() override;

  // --- may its site? (server_start.cc)
  bool doubts() const;
  void follow_start();
  void on_doubt(ServerId from, const wire::Doubt& in);
  void assure(ServerIndex server, std::uint64_t nonce);
  void on_sure(ServerId from, const wire::Sure& in);
  bool waits_for_start(ServerId from, const verify::LocalAgreement& in);
  bool greets(SiteId site) const;
  void follow_greetings();
  void on_greeting_timer();
  bool hear_greeting(ServerId from, const wire::SiteData& data);
  bool is_silent(SiteId site) const override;
  ordering::StartWait::Here here() const override;
  void follow_start_wait();
  bool answer_waits() const;
  bool may_give_up_on_sites() const;
  bool may_read() const;
  wire::SiteSilence site_silence() const;

  // --- the key share (server_keys.cc)
  void follow_refresh();
  void forget_useless_renewals();
  bool queue_renewal(const Bytes& event);  // false if it is of no use now
  void arm_refresh_timer();
  void apply(site::KeeperActions actions);
  void on_refresh_timer();
  void add_key_status(wire::StatusReply& reply) const;

  // --- the site's leader (server_views.cc)
  void expect_work();
  void follow_term();
  void follow_view();
  void watch_queues();
  void watch_links(Duration tick);
  bool is_ready(const wire::SiteData& data) const;
  void forget_settled();
  void share_queues(const std::set<std::uint64_t>& stamps);
  void share(const site::EventQueue::Waiting& waiting, const std::vector<ServerId>& to,
             bool overdue);

  // --- snapshots (server_transfer.cc)
  bool load_snapshot(Sequence sequence) override;
  void ask_for_certificate() override;
  std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const override;
  void tell_installed(const wire::StableCheckpoint& certificate) override;
  state::IdleCompaction::Stable stable() const override;
  void ask_for_checkpoints();
  void apply(state::Snapshots::Outcome outcome) override;
  void install(state::StateFetch::Snapshot snapshot);
  void resume_from_state();

  // --- the state of other sites (server_state.cc)
  void follow_wanted_state();
  void fetch_wanted_state();
  void on_wide_outcome(state::Snapshots::Outcome outcome);
  bool lacks_state(const wire::Batch& batch) const;
  void resume_stalled();
  void await_checkpoint();
  void store_installed(Sequence local);
  void store_wide_state();
  // Is this server behind its site, so that what waits here may have been executed?
  bool lags() const { return snapshots_.fetching() || !stalled_.empty(); }

  // --- updates for the leader site (server_wide.cc)
  void forward(const verify::CheckedUpdate& update);
  struct Forwarded;
  std::uint32_t shift_of(const Bytes& client) const;
  void avoid_receiver_of(const Forwarded& one);
  void send_to_leader_site(std::vector<Bytes> updates);
  void flush_forward();
  bool remember_forwarded(const verify::CheckedUpdate& update);  // false: its client has too many
  void forget_forwarded(const site::UpdateKey& key);
  void watch_forwarded();
  void order_here(const verify::CheckedUpdate& update);
  void follow_leader_site();
  void hand_over(bool to_send);

  // --- large updates (server_bulk.cc)
  Duration time_for_bulk(step::TimerClass timer_class, std::uint64_t number) const override;
  bool holds_back_expiry(site::LmTimerId timer) const;
  bool has_said_expired(site::LmTimerId timer) const;
  Duration late_after(const verify::CheckedUpdate& update) const;
  bool has_too_much_under_way(const verify::CheckedUpdate& update) const;
  site::UpdateWindow* window();
  void watch_window(Duration tick);

  // --- clients and recovery (server_clients.cc)
  void accept_update(const verify::CheckedUpdate& update, bool pass_on);
  void hurry(const std::vector<verify::CheckedUpdate>& updates);
  void answer_clients();
  bool updates_wait() const;

  step::Output take_output() override;

  const bool signs_;  // local agreement messages carry signatures

  site::LogicalMachine machine_;
  std::unique_ptr<agreement::Core> core_;
  ordering::ProposalWatch proposals_;       // of the servers of this site
  ordering::ProposalWatch site_proposals_;  // of all sites
  site::EventQueue queue_;
  site::ShareKeeper keeper_;
  site::blink::Forwarder forwarder_;

  std::deque<agreement::CheckpointTaken> checkpoints_;  // not yet reported to the core
  Sequence proposed_ = 0;  // highest local sequence proposed by this server
  Duration quiet_{0};      // since a batch was executed, as long as something has waited

  struct Start {
    bool sure = false;
    bool doubted_at_once = false;   // and not only since the rules were raised under it
    std::set<SiteId> asking_sites;  // that follow rules by which sites ask
    std::set<ServerIndex> assured_by;
    std::map<ServerIndex, std::uint64_t> doubters;  // their nonces, until this server is sure
    std::map<ServerIndex, verify::LocalAgreement> proposals;  // the last of each, until then
    bool timer = false;
    bool said = false;         // that it has started, since that timer was set
    std::uint32_t rounds = 0;  // of asking the site, begun since this server may vote
    bool greeting_timer = false;
    std::uint32_t greetings = 0;
  } start_;

  std::deque<agreement::Commit> stalled_;  // from where a state comes in that is not here yet
  Sequence followed_state_ = 0;            // which one the machine wants; 0: none
  Sequence others_lagged_ = 0;             // where this site stood when another one last seemed to
  std::uint64_t state_said_ = 0;           // for which generation that it is here

  // What the core was told of work, and the last view it was seen in.
  bool work_expected_ = false;
  View followed_view_ = 0;
  bool watch_timer_ = false;
  std::pair<View, Sequence> links_seen_;  // how far the sites had come, and since when
  Duration links_wait_{0};
  bool links_stuck_ = false;  // for long: votes beyond the window are not held back
  struct Watched {
    Duration age{0};
    Sequence committed = 0;          // when it began
    std::optional<Duration> shared;  // at which age last
  };
  std::map<std::uint64_t, Watched> watched_;  // queues that wait, by their stamps

  // Armed timers of the logical machine, and the proofs that they ran out, by server.
  std::map<site::LmTimerId, std::uint64_t> lm_timers_;
  struct Expiry {
    std::uint64_t generation = 0;
    std::uint32_t times = 0;  // that it was said
    Bytes proof;
  };
  std::map<site::LmTimerId, std::map<ServerIndex, Expiry>> expiries_;
  bool refresh_timer_ = false;
  std::map<ServerIndex, std::uint32_t> checks_in_vain_;  // by peer, since that timer last fired

  std::vector<Bytes> to_forward_;
  bool forward_timer_ = false;
  // To the leader site, and not executed yet.
  struct Forwarded {
    verify::CheckedUpdate update;
    std::uint32_t shift = 0;  // of its client, when it was last sent
    Duration sent{0};         // its age at that time
    Duration age{0};
    bool late = false;  // so that it is ordered here
  };
  std::map<site::UpdateKey, Forwarded> forwarded_;
  std::size_t forwarded_bytes_ = 0;
  std::map<Bytes, std::size_t> forwarded_by_client_;
  // From our index to that of the receiver. Each client has its own, or a faulty one would steer
  // all.
  std::map<Bytes, std::uint32_t> forward_shifts_;
  bool late_timer_ = false;
  View followed_wide_view_ = 0;
  SiteId followed_leader_ = 0;
};

}  // namespace steward::replica
