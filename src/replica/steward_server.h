// The server of Steward, the integrated hierarchical protocol: the core of hierarchy/core.h, and
// around it what every server has. In four files: steward_server.cc composes, dispatches and
// executes; steward_signing.cc has the site speak (THRESHOLD-SIGN of what each of its servers has
// decided by itself); steward_updates.cc sees to clients' updates; steward_lives.cc keeps it silent
// while it may have forgotten something.
//
// Promises. Votes, reports and own shares leave when the records that they rest on are durable; so
// does a word of the own site, which may rest on the own share. All of them also wait until the
// others of the site have on record how far this server is going to promise anything
// (readmission.h, "Reach").
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/merkle.h"
#include "hierarchy/core.h"
#include "ordering/integrated/late_notices.h"
#include "replica/common_server.h"
#include "site/pending_updates.h"
#include "site/sign_together.h"

namespace steward::replica {

class StewardServer final : public CommonServer {
 public:
  explicit StewardServer(Options options);

  wire::StatusReply status() override;
  void check_invariants() const override;

 private:
  // --- inputs
  Status open_core(const std::vector<agreement::Record>& records) override;
  void replay() override;
  void resume() override;
  void hear(FromServer input) override;
  void hear(FromClient input) override;
  void fired(step::TimerClass timer_class, std::uint64_t number) override;
  Duration time_for_bulk(step::TimerClass timer_class, std::uint64_t number) const override;

  void on(ServerId from, const verify::HierarchyMessage& in);
  void on(ServerId from, const verify::SiteWordReceived& in);
  void on(ServerId from, const verify::ShareReceived& in);
  void on(ServerId from, const wire::ShareRequest& in);
  void on(ServerId from, const verify::ForwardedUpdates& in);
  void on(ServerId from, const wire::StateRequest& in) { snapshots_.on(from, in); }
  void on(ServerId from, const wire::StateAnswer& in) { apply(snapshots_.on(from, in)); }
  void on(ServerId from, const verify::Accusation& in) { evidence_.on(from, in); }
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

  // --- the core, and execution (steward_server.cc)
  void step_core(hierarchy::Event event);
  void report_execution();
  void apply(hierarchy::Actions actions);
  void say(hierarchy::Send send);
  void commit(const agreement::Commit& commit);
  void take_checkpoint(Sequence sequence);
  bool load_snapshot(Sequence sequence) override;
  void ask_for_certificate() override;
  std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const override;
  void tell_installed(const wire::StableCheckpoint& certificate) override;
  state::IdleCompaction::Stable stable() const override { return {core_->progress().stable, 0}; }
  void ask_for_checkpoint();
  bool wants(const hierarchy::SiteWord& checkpoint) const;
  void fetch(const hierarchy::SiteWordPtr& checkpoint);
  void apply(state::Snapshots::Outcome outcome) override;
  void settle() override;
  step::Output take_output() override;

  // --- what the site says (steward_signing.cc)
  void sign(hierarchy::Sign one);
  void sign_together();
  void sign_group(const site::SignTogether::Group& statements, bool wanted);
  void name_group(const site::SignTogether::Group& statements);
  void on_named(ServerIndex from, const wire::hierarchy::SignTogether& named);
  void apply(site::SigningActions actions) override;
  void deliver(const site::StatementId& group);
  void hear_own_site(const hierarchy::SiteWord& word);
  void carry(const hierarchy::SendWord& word);
  void forget_statements();

  // --- updates (steward_updates.cc)
  void take(const verify::CheckedUpdate& update, SiteId from, bool pass_on);
  void hurry(const verify::CheckedUpdate& update, ServerIndex by);
  void forget(const wire::Batch& batch);
  void forget_settled();  // whoever it was that had them executed, or expired
  void forward(Bytes update);
  void flush_forward();
  void follow_term();
  void follow_leader();
  void propose();
  void expect_work();
  void watch_updates();
  void announce(const std::vector<Bytes>& late);
  void answer_clients();

  // --- may this server promise anything? (steward_lives.cc)
  ordering::Readmission::Reach reach() const;
  ordering::Readmission::Standing standing() const;
  bool may_promise() const;
  bool heard_in_time(ServerId from, const std::optional<wire::Life>& life);
  void apply(ordering::Readmission::Actions actions) override;
  ordering::StartWait::Position remembered() const override { return core_->last_possible_vote(); }
  ordering::StartWait::Here here() const override;
  ordering::StartWait::Position last_vote_of(SiteId site) const override {
    return core_->last_votes().of(site);
  }
  bool is_silent(SiteId site) const override { return start_wait_.is_silent(site); }
  wire::SiteSilence site_silence() const;
  void follow_start_wait();
  void tell_leader_site(const wire::Introduction& message);
  void forget_held_promises();
  void follow_reach();
  void hold_back();
  void follow_awaited();
  void on_idle_timer() override;

  const crypto::SiteKeySharePtr share_;
  std::unique_ptr<hierarchy::Core> core_;
  std::deque<hierarchy::Event> reports_;  // what execution has yet to tell the core

  // What this server has decided to sign, with the batch that goes with it; and under which roots.
  struct Statement {
    wire::Leaf leaf;
    wire::BatchPtr batch;
    bool checkpoint = false;
  };
  struct SignedGroup {
    site::SignTogether::Group statements;
    crypto::MerkleTree tree;
  };
  std::map<site::StatementId, Statement> statements_;
  std::map<site::StatementId, SignedGroup> groups_;
  site::SignTogether together_;
  std::deque<site::StatementId> about_views_;  // of no sequence, oldest first

  // Updates that are not executed: waiting, or proposed by this server since it leads.
  site::PendingUpdates pending_;
  std::map<site::UpdateKey, Bytes> proposed_;
  ordering::LateNotices notices_;
  bool served_ = false;  // see hierarchy::Progressed
  std::vector<Bytes> to_forward_;
  bool forward_timer_ = false;
  bool late_timer_ = false;
  bool work_expected_ = false;
  bool is_term_over_ = false;
  bool awaited_told_ = false;  // the representative knows which sequence others wait for
  hierarchy::ViewPair followed_view_;
  ServerId followed_leader_;

  std::uint32_t awaited_in_round_ = 0;       // of the start wait
  std::vector<hierarchy::Sign> held_signs_;  // promises that the others have no record for yet
};

}  // namespace steward::replica
