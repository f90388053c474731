// Lets the servers of a site notice that all of them have restarted, and then has the site ask the
// others whether it has lost state (docs/protocols/state-loss.md#confirming-a-site).
//
// In the site restart handshake, a server is unsure until a start event with its own nonce has been
// executed, or enough peers have assured it. The handshake goes on until it has also executed the
// start events of those peers. Not thread-safe.
#pragma once

#include <map>

#include "protocol/site/event_queue.h"
#include "server/ordering/composed/site_sender.h"
#include "server/ordering/recovery/start_wait.h"
#include "server/step/replicated_state.h"

namespace steward::ordering {

class SiteRecovery {
 public:
  using Proposals = std::map<ServerIndex, verify::LocalAgreement>;

  // All references outlive this object.
  SiteRecovery(const EpochConfig& epoch, const site::LogicalMachine& machine,
               const step::OrderState& order, const site::EventQueue& queue, StartWait& start_wait,
               SiteSender& sender, step::Outbox& box);

  void start() { was_unsure_at_start_ = is_unsure(); }

  // While it is, the site may order nothing but a start event.
  bool is_unsure() const { return !is_sure_ && is_in_handshake(); }
  bool may_read() const;
  // Whether the site has lost its state. Before this run's start event, the log may still hold the
  // recovery of such a site, which releases before 0.6 performed within the epoch.
  bool is_contradicted() const { return is_handshake_complete_ && machine_.memory().learns(); }
  // Whether another site's answer waits to be ordered here. That site is then not silent.
  bool answer_waits() const;
  // Whether this server may vote to stop waiting for the silent sites.
  bool may_give_up_on_sites() const;

  // Returns false if the message is none of this protocol.
  bool on_message(ServerId from, const wire::Introduction& in);
  // Returns true if it keeps this proposal until this server is sure.
  bool delays(ServerId from, const verify::LocalAgreement& in, const agreement::Progress& now);
  // Returns false if the site has to start before it can use this.
  bool on_site_data(ServerId from, const wire::SiteData& data);
  void on_own_start_executed();
  void on_timer(step::TimerClass timer_class);  // kDoubt and kGreeting

  // Both follow each input, in this order. The first returns the proposals that it has kept.
  [[nodiscard]] Proposals follow_handshake(bool voting);
  void follow_other_sites();

  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  bool is_in_handshake() const;
  bool has_reached_peers() const;
  void continue_handshake(bool voting);
  void assure(ServerIndex server, std::uint64_t nonce);
  void on_doubt(ServerId from, const wire::Doubt& in);
  bool asks(SiteId site) const;
  void ask_other_sites();
  void pause_unconfirmed_links();
  bool is_silent(SiteId site) const;
  StartWait::Here here() const;
  wire::SiteSilence site_silence() const;

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  const step::OrderState& order_;
  const site::EventQueue& queue_;
  StartWait& start_wait_;
  SiteSender& sender_;
  step::Outbox& box_;

  // Within the site:
  bool is_sure_ = false;
  bool is_handshake_complete_ = false;
  bool was_unsure_at_start_ = false;  // and not only since the cluster version was raised
  std::map<ServerIndex, std::uint64_t> assured_by_;    // with their numbers of start events
  std::map<ServerIndex, std::uint64_t> unsure_peers_;  // with their nonces
  Proposals delayed_;                                  // the last of each peer
  step::Timer handshake_timer_;
  std::uint32_t rounds_ = 0;  // that began while this server could vote
  bool has_voted_ = false;    // for a start event, in this round

  // Between sites:
  bool has_seen_handshake_ = false;  // Another site has shown that it has executed a start event.
  step::Timer question_timer_;
  std::uint32_t questions_ = 0;
};

}  // namespace steward::ordering
