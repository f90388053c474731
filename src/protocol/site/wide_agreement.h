// WideAgreement runs the wide-area core inside a logical machine, and holds the updates that wait
// for it (docs/protocols/sites.md). The core does not know that it is replicated. This class passes
// its messages to the links, its timers to the machine's timers, and its commits to the
// application.
//
// The class is not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "common/metrics.h"
#include "protocol/agreement/core.h"
#include "protocol/site/application.h"
#include "protocol/site/backlog.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/pending_updates.h"
#include "protocol/site/relays.h"
#include "protocol/site/site_links.h"
#include "protocol/site/site_memory.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/wanted_state.h"
#include "steward/cluster_config.h"
#include "wire/site.pb.h"

namespace steward::site {

// Only a Byzantine site can delay updates without a slow leader or link that would be replaced.
inline bool judges_leader_site(const ClusterConfig& config, Rules rules) {
  return rules.has(Feature::kPace) && config.wide == WideProtocol::kPbft && config.site_faults > 0;
}

class WideAgreement {
 public:
  enum class Readiness { kReady, kOtherView, kBeyondWindow, kNotListening };

  // The references outlive this object.
  WideAgreement(const ClusterConfig& config, SiteId self, Application& application,
                const SiteMemory& memory, MachineTimers& timers, SiteLinks& links,
                WantedState& wanted, metrics::Counters& rejections);

  const agreement::Core& core() const { return *core_; }
  agreement::Progress progress() const { return core_->progress(); }
  const PendingUpdates& pending() const { return pending_; }
  const Backlog& backlog() const { return backlog_; }
  // The site promises nothing while it asks whether it has lost state, or while its core rests.
  bool is_held() const { return memory_.asks() || rests(); }
  bool may_propose() const { return !is_held() && core_->can_propose(); }
  bool has_reached(Sequence checkpoint) const;
  bool awaits_digest(Sequence checkpoint) const;
  // Returns the generation of SiteVote::kSlowLeaderSite, or nullopt if that vote is not open.
  std::optional<std::uint64_t> slowness_vote() const;
  // Returns whether the core can use all of this data now. It would lose a message for a view that
  // is not installed here yet, or for a sequence number beyond the window.
  Readiness readiness(const wire::SiteData& data) const;
  // Returns whether the data shows the next batch to commit, or a view that others have installed.
  bool shows_next(const wire::SiteData& data) const;

  void on_client_update(const Bytes& signed_update, LmOutputs& out);
  // These three take a leaf that the link has accepted.
  void on_late_names(SiteId from, const Bytes& body);
  void on_site_update(SiteId from, const Bytes& signed_update);
  void on_message(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out);
  void on_pending_timer(LmOutputs& out);
  void on_backlog_timer(LmOutputs& out);
  // The result is as for on_state_vote.
  [[nodiscard]] bool on_executors_timer();
  void on_digest_vote(const wire::LmTimeout& vote, LmOutputs& out);
  // A quorum of the servers holds the wanted state durably, or has found that nobody gives it.
  // Returns true if the site must ask all others again, because it has dropped their messages.
  [[nodiscard]] bool on_state_vote(SiteVote vote, LmOutputs& out);

  // Begins a backlog if the site wants a state, and executes a part of it once that is installed.
  // The owner calls this once for each batch of events. The result is as for on_state_vote.
  [[nodiscard]] bool catch_up(LmOutputs& out);

  // Runs the core until it has nothing more to do.
  void step(agreement::Event event, LmOutputs& out);
  void propose_pending(LmOutputs& out);
  void propose_up_to_checkpoint(LmOutputs& out);
  // Repeats this site's late updates for a site that may have lost them.
  void resend_late_updates(SiteId site);
  // The owner calls this once for each batch of events, after all other steps of the core.
  void finish_batch(LmOutputs& out);

  // The core's state fills consecutive pages from `first`, which stay below `end`.
  void collect(wire::MachinePage& page, PageChanges& changes, PageKey first, PageKey end);
  bool load(const wire::MachinePage& page, const std::map<PageKey, Bytes>& pages, PageKey first,
            PageKey end);

 private:
  // The core then accepts no proposal, and asks for nothing.
  bool rests() const { return wanted_.lacks_state() || backlog_.is_active(); }
  bool has_relays() const {
    const Rules rules = application_.rules();
    return rules.has(Feature::kMovableLead) && judges_leader_site(config_, rules);
  }
  Sequence last_known() const {
    return backlog_.is_active() ? backlog_.followed() : progress().committed;
  }
  void on_message_at_rest(std::shared_ptr<agreement::Message> message, LmOutputs& out);
  std::optional<Sequence> replay_limit() const;
  void install_view(View view, LmOutputs& out);
  void add_pending(const UpdateKey& key, const Bytes& update, SiteId from, bool late);
  bool is_in_flight(SiteId to, const Bytes& body, std::size_t bytes) const;
  bool is_needless(const agreement::Send& send) const;
  void send(agreement::Send send, bool is_from_timer, std::deque<agreement::Event>& loopback);
  void transmit(agreement::Send send, std::deque<agreement::Event>& loopback);
  void execute(const agreement::Commit& commit, std::deque<agreement::Event>& loopback);
  void take_back(const agreement::Released& released);
  void confirm(Sequence checkpoint, const crypto::Digest& digest, LmOutputs& out);
  bool has_executors() const { return config_.sites[self_].has_executors(); }

  const ClusterConfig& config_;
  const SiteId self_;
  Application& application_;
  const SiteMemory& memory_;
  MachineTimers& timers_;
  SiteLinks& links_;
  WantedState& wanted_;
  metrics::Counters& rejections_;

  std::unique_ptr<agreement::Core> core_;
  Backlog backlog_;
  Relays relays_{application_, links_};
  PendingUpdates pending_;
  bool is_work_expected_ = false;  // The core was told this last.
  View followed_view_ = 0;         // This view was the last to be installed when a batch ended.
  Sequence confirmed_ = 0;         // The executors last gave the digest of this checkpoint.

  // These are not replicated state.
  std::map<SiteId, View> view_changes_seen_;  // Only readiness() and shows_next() read it.
  std::map<SiteId, std::uint32_t> answers_;   // It counts this batch's messages to one site alone.
  bool has_sent_wanted_ = false;              // in this batch
  PageKey saved_end_ = 0;                     // The core's pages in the last snapshot end here.
};

}  // namespace steward::site
