// What servers of both architectures have in common: their parts, the order in which they start,
// and what they do with inputs in which no protocol has a say. The rest is the virtual functions'.
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "ordering/awaited.h"
#include "ordering/counters.h"
#include "ordering/evidence_keeper.h"
#include "ordering/leader_term.h"
#include "ordering/readmission.h"
#include "ordering/start_wait.h"
#include "ordering/transit.h"
#include "replica/server.h"
#include "site/threshold_sign.h"
#include "site/update_window.h"
#include "state/client_answers.h"
#include "state/counters.h"
#include "state/execution.h"
#include "state/fork_watch.h"
#include "state/idle_compaction.h"
#include "state/record_repair.h"
#include "state/scrubber.h"
#include "state/snapshots.h"
#include "step/outbox.h"
#include "wire/status_counters.h"

namespace steward::replica {

class CommonServer : public Server, protected step::Outbox {
 public:
  Status open(const storage::Store& store);
  step::Output start() final;
  step::Output step(Input input) final;
  Status replay_only() final;
  bool voting() const final { return readmission_->voting(); }
  void expect_rules(Rules rules) final { expected_rules_ = rules; }
  crypto::Digest state_digest() final { return execution_.digest(); }
  Sequence executed() const final { return loaded_ ? execution_.executed() : 0; }
  bool waits_for_repair() const final { return !started_; }

 protected:
  struct Kind {
    bool integrated = false;  // servers decide one by one what their site signs, and say beforehand
                              // how far they are going to promise anything
    ordering::Awaited::Options awaited;
  };
  // Takes all but the key share.
  CommonServer(Options& options, const Kind& kind);

  // --- opening and starting, in this order
  virtual bool load_snapshot(Sequence sequence) = 0;  // from the pages; false: they make no sense
  virtual Status open_core(const std::vector<agreement::Record>& records) = 0;
  virtual void replay() = 0;  // what the core has decided above the snapshot
  virtual void resume() = 0;  // what follows from the state as it is now

  // --- before a start that damaged records hold up: a newer snapshot can take their place
  virtual void ask_for_certificate() = 0;
  virtual std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const = 0;
  virtual void tell_installed(const wire::StableCheckpoint& certificate) = 0;  // to the core

  // --- the wait for other sites after a start (start_wait.h)
  virtual ordering::StartWait::Position remembered() const { return {}; }
  virtual ordering::StartWait::Here here() const;
  virtual ordering::StartWait::Position last_vote_of(SiteId /*site*/) const { return {}; }
  virtual bool is_silent(SiteId site) const = 0;

  // --- inputs, and what comes of them
  virtual void hear(FromServer input) = 0;
  virtual void hear(FromClient input) = 0;
  virtual void fired(step::TimerClass timer_class,
                     std::uint64_t number) = 0;  // of the protocol's timers
  // How much longer one of them runs for the bulk that is under way.
  virtual Duration time_for_bulk(step::TimerClass timer_class, std::uint64_t number) const = 0;
  virtual void signing_done(const site::SigningResult& result);
  virtual void apply(site::SigningActions actions) = 0;
  virtual void apply(state::Snapshots::Outcome outcome) = 0;
  virtual void apply(ordering::Readmission::Actions actions) = 0;
  virtual void on_idle_timer() = 0;
  virtual state::IdleCompaction::Stable stable() const = 0;
  virtual void settle() = 0;               // what follows from whatever the step did
  virtual step::Output take_output() = 0;  // without what may not be said yet

  void add_common_status(wire::StatusReply& reply);
  void ask_for_shares();  // again, as long as some are missing
  void send_updates(const std::vector<ServerId>& to, const std::vector<Bytes>& updates,
                    bool overdue = false);
  // Batches are kept until the next checkpoint: once they are many bytes, empty ones lead there.
  void logged(Sequence sequence, const wire::Batch& batch);
  bool log_is_full() const;

  const ClusterConfig config_;
  const SiteConfig& site_;
  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  const wire::Domain domain_;
  const std::uint64_t nonce_;

  state::Snapshots snapshots_;
  state::Scrubber scrubber_;
  state::RecordRepair repair_;
  state::IdleCompaction idle_compaction_;
  state::Execution execution_;
  state::ClientAnswers answers_;
  site::ThresholdSign signing_;
  ordering::EvidenceKeeper evidence_;
  ordering::Transit transit_;
  site::UpdateWindow window_;
  bool replaying_ = false;
  Rules expected_rules_ = Rules::oldest();

  std::optional<ordering::Readmission> readmission_;  // from open on
  ordering::StartWait start_wait_;
  state::ForkWatch forks_;
  ordering::LeaderTerm term_;
  std::vector<step::Outgoing> held_back_;  // said once this server may
  ordering::Awaited awaited_;
  bool idle_timer_ = false;
  Sequence idle_at_ = 0;    // how far all was when the timer was set
  bool empty_due_ = false;  // somebody waits for a sequence, and nothing else is ordered

 private:
  void handle(FromServer input);
  void handle(FromClient input);
  void handle(TimerFired input);
  void handle(SigningDone input) { signing_done(input.result); }
  void handle(Resting input) { window_.rest(std::move(input.clients)); }
  bool take_comparison(ServerId from, const wire::Introduction& in);
  void on_gone(step::ConnectionId connection, const verify::DeclaredGone& in);
  void step_while_stopped(Input input);
  void add_wait_status(wire::StatusReply& reply) const;
  void on_space_timer(std::uint64_t number);
  step::Output finish();
  step::Output abandon_step(const records::Unreadable& failure);

  void replay_silently();
  bool must_wait();
  void on_waiting_timer();
  void follow_fetch(state::Snapshots::Outcome outcome);
  void begin(const std::optional<wire::StableCheckpoint>& installed);

  const bool integrated_;
  const bool restored_;
  bool loaded_ = false;   // the service holds the snapshot
  bool started_ = false;  // the log has been replayed, and the protocols run
  bool signing_timer_ = false;
  std::size_t log_bytes_ = 0;  // since the last checkpoint
};

}  // namespace steward::replica
