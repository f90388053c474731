// A site as one machine (SPEC 2, SRDS'07 section 4): it executes the events its servers have
// ordered among themselves, and so goes through the same states on every correct one of them. The
// wide-area protocol runs inside, unaware that it is replicated; its messages leave as outputs
// that the site signs as one.
//
// State (all of it replicated, all of it in snapshots): the wide core, the links to the other
// sites, armed timers, updates that are not executed yet (pending_updates.h), the acknowledgement
// vector, the renewal of the site's key shares, which state of other sites is to be taken,
// whether the site has forgotten what it promised (site_memory.h).
// Events: ClientUpdate, SiteData (messages and acknowledgements of another site), LmTimeout,
// messages and orders of a renewal (key_refresh.h).
// Events that do not fit the state (an old link sequence, a timer not armed any more) are
// no-ops, the same ones everywhere. Event certificates were checked before the event was ordered.
// Durable: nothing of its own; the local protocol's log is its log. An output is a function of
// committed events, so it leaves only after a quorum of the site holds them durably.
// Outputs of one executed local batch form one signing batch: a Merkle tree whose root is signed
// once (SPEC 2.3), always ending with the acknowledgement vector when that has changed.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agreement/core.h"
#include "site/application.h"
#include "site/blink/link.h"
#include "site/counters.h"
#include "site/jobs.h"
#include "site/key_renewal.h"
#include "site/pending_updates.h"
#include "site/renewal_slot.h"
#include "site/site_memory.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "wire/signing.h"
#include "wire/site.pb.h"

namespace steward::site {

using LmTimerId = std::uint64_t;

struct LmTimerArm {
  LmTimerId timer = 0;
  std::uint64_t generation = 0;
  std::optional<Duration> after;  // nullopt: disarmed
};

// What executing one local batch asks of the server.
struct LmOutputs {
  struct Signing {
    BatchNumber batch = 0;
    std::uint32_t leaf_count = 0;
    crypto::Digest root;
  };
  std::optional<Signing> signing;
  std::vector<LmTimerArm> timers;
  std::set<SiteId> changed_links;   // something new to send, acknowledged or re-routed
  std::vector<UpdateKey> updates;   // client updates among the events
  std::vector<UpdateKey> repeated;  // the same, where the site knew or had executed them before
  std::vector<std::pair<LmTimerId, std::uint64_t>> timeouts;  // timeouts among the events
  std::set<SiteId> heard_from;                          // sites whose data was among the events
  std::vector<std::pair<SiteId, std::uint64_t>> taken;  // messages of theirs, by link sequence
  std::vector<RenewalSlot> filled;                      // by events of a key renewal
  bool renews = false;         // a message or an order of a key renewal was among the events
  std::set<SiteId> not_taken;  // their messages came while the site did not listen
  std::set<std::pair<ServerIndex, std::uint64_t>> started;  // servers, with their nonces
  std::vector<std::pair<Bytes, std::uint64_t>> renewals;    // orders taken: whose, of which epoch
  bool installed = false;                                   // a state of other sites
};

class LogicalMachine {
 public:
  // `application` outlives the machine. `key`: the site's own, as its servers were started with.
  LogicalMachine(const ClusterConfig& config, wire::Domain domain, SiteId self,
                 crypto::SitePublicKeyPtr key, Application& application);

  // Executes the next local batch.
  void execute(Sequence local, const wire::Batch& batch, LmOutputs& out);

  Sequence executed() const { return executed_; }
  const std::map<SiteId, blink::Link>& links() const { return links_; }
  const std::optional<blink::OutMessage>& latest_ack() const { return latest_ack_; }
  agreement::Progress wide() const { return wide_->progress(); }
  const agreement::Core& wide_core() const { return *wide_; }
  const KeyRenewal& key_refresh() const { return refresh_; }
  Rules refresh_rules() const;  // by which that takes the next batch
  // The slot that this event of a renewal would fill now, or nullopt if it would have no effect.
  std::optional<RenewalSlot> renewal_slot(const Bytes& encoded_event) const {
    return slot_filled_by(encoded_event, refresh_, refresh_rules(), memory_.asks());
  }
  const SiteMemory& memory() const { return memory_; }
  // Does it take the messages of this site now?
  bool listens_to(SiteId site) const { return !memory_.asks() && !memory_.closed(site); }
  SiteId leader_site() const { return static_cast<SiteId>(wide().leader); }
  bool armed(LmTimerId timer, std::uint64_t generation) const;
  // Can there be such a timer, armed or not?
  bool has_timer(LmTimerId timer) const;
  // Is this time-out one of a link between sites whose servers only crash, without the forwarder's
  // own word that it saw it? It then takes a quorum of the site, and replaces the forwarder;
  // with that word the peer is replaced (blink/virtual_links.h).
  bool lacks_forwarder(const wire::LmTimeout& timeout) const;

  // The state that this site is to take from others, who have forgotten the batches that it lacks
  // (logical_machine_state.cc).
  struct WantedState {
    wire::StableCheckpoint certificate;
    SiteId from = 0;
  };
  const std::optional<WantedState>& wanted_state() const { return wanted_state_; }
  // Does this batch of events bring it in? Only who holds it may execute that.
  bool installs(const wire::Batch& batch) const;
  bool knows(const UpdateKey& key) const { return pending_.knows(key); }
  const PendingUpdates& pending_updates() const { return pending_; }
  const metrics::Counters& rejections() const { return rejections_; }
  void check_invariants() const;

  // Can the wide core use all of this now? Not what is for a view that is not installed here yet,
  // or beyond the window: it would be lost.
  enum class Readiness { kReady, kOtherView, kBeyondWindow, kNotListening };
  Readiness readiness(const wire::SiteData& data) const;
  // Does it show what is to be committed next, or a view that others have installed?
  bool shows_next(const wire::SiteData& data) const;

  // Timers as they are armed; for a server that starts or has restored a snapshot.
  std::vector<LmTimerArm> armed_timers() const;

  // Signing batches that unacknowledged outputs belong to (the latest acknowledgement included),
  // and the lowest that messages need.
  std::map<BatchNumber, LmOutputs::Signing> unacknowledged_batches() const;
  BatchNumber first_needed_batch() const;

  // Snapshot pages, keys below 2^25.
  void collect(PageChanges& changes);
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  struct Output {
    std::uint32_t destination = 0;
    wire::LeafType type = wire::LEAF_MESSAGE;
    std::uint64_t link_sequence = 0;
    Bytes body;
    wire::BatchPtr attachment;
  };
  struct ArmedTimer {
    std::uint64_t generation = 0;
    Duration after{0};
  };

  void on_client_update(const Bytes& signed_update, LmOutputs& out);
  void on_site_data(const wire::SiteData& data, LmOutputs& out);
  void on_message(SiteId from, const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out);
  void on_acknowledgement(SiteId from, const wire::Leaf& leaf, LmOutputs& out);
  void on_timeout(const wire::LmTimeout& timeout, LmOutputs& out);
  void replace_virtual_link(SiteId site, bool forwarder, LmOutputs& out);
  void on_refresh(const Bytes& signed_header, LmOutputs& out);
  void on_refresh_order(const Bytes& encoded, LmOutputs& out);
  void follow_refresh(Refusal rejected, LmOutputs& out);

  // --- the wide protocol (logical_machine_wide.cc)
  void add_pending(const UpdateKey& key, const Bytes& update, SiteId from, bool late);
  bool is_held() const { return memory_.asks() || lacks_state_; }
  bool may_propose() const { return !is_held() && wide_->can_propose(); }
  void propose_pending(LmOutputs& out);
  void propose_up_to_checkpoint(LmOutputs& out);
  bool under_way(SiteId to, const Bytes& body, std::size_t bytes) const;
  void settle_work(LmOutputs& out);
  void on_pending_timer(LmOutputs& out);
  static bool follow_evidence(agreement::Message& message);
  bool keep_word(SiteId from, agreement::Message& message) const;
  bool has_reached(Sequence checkpoint) const;
  void want_state(const agreement::FetchSnapshot& fetch, LmOutputs& out);
  void want_initial_state(LmOutputs& out);
  void hear_without_state(const agreement::Message& message, LmOutputs& out);
  void ask_all_sites(LmOutputs& out);
  void forget_state(LmOutputs& out);
  void on_state_timer(LmTimerId timer, LmOutputs& out);
  bool has_executors() const { return config_.sites[self_].has_executors(); }
  bool awaits_digest(Sequence checkpoint) const;
  void confirm(Sequence checkpoint, const crypto::Digest& digest, LmOutputs& out);
  void on_digest(const wire::LmTimeout& vote, LmOutputs& out);
  void step_wide(agreement::Event event, LmOutputs& out);
  bool make_transferable(wire::AgreementMessage& body) const;
  bool answerable(SiteId site) const;
  void send_wide(agreement::Send send, std::deque<agreement::Event>& loopback);
  void take_back(const agreement::Released& released);
  void commit_wide(const agreement::Commit& commit, std::deque<agreement::Event>& loopback);

  // --- has the site forgotten? (logical_machine_memory.cc)
  void on_start(const wire::LmTimeout& start, LmOutputs& out);
  void compare_memory(SiteId from, const wire::LinkAck& ack, LmOutputs& out);
  void lose_memory(LmOutputs& out);
  void link_lost(SiteId site, LmOutputs& out);
  void on_life(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out);
  void on_memory_timer(LmTimerId timer, LmOutputs& out);
  void settle_memory(LmOutputs& out);

  void monitor_link(SiteId site, blink::Link& link, LmOutputs& out);
  void prune_link(SiteId site, blink::Link& link);
  void resume_link(SiteId site, LmOutputs& out);
  void finish_batch(Sequence local, LmOutputs& out);
  void add_acknowledgement();
  void sign_outputs(Sequence local, LmOutputs& out);

  void arm(LmTimerId timer, Duration after, LmOutputs& out);
  void disarm(LmTimerId timer, LmOutputs& out);
  void keep_armed(LmTimerId timer, bool wanted, Duration after, LmOutputs& out);
  void reject(const metrics::Counter& reason) { rejections_.increment(reason); }

  const ClusterConfig& config_;
  const wire::Domain domain_;
  const SiteId self_;
  Application& application_;

  std::unique_ptr<agreement::Core> wide_;
  KeyRenewal refresh_;
  SiteMemory memory_;
  std::map<SiteId, blink::Link> links_;
  std::map<LmTimerId, ArmedTimer> timers_;
  std::uint64_t next_generation_ = 1;
  PendingUpdates pending_;
  bool work_expected_ = false;  // as the wide core was told
  View followed_view_ = 0;      // the last that was installed when a batch ended
  std::optional<WantedState> wanted_state_;
  bool lacks_state_ = false;  // The wide core hears nothing until a state is installed.
  Sequence confirmed_ = 0;    // the last checkpoint whose digest came from executors
  std::map<SiteId, View> view_changes_seen_;  // for readiness alone: not part of the state
  std::uint64_t ack_number_ = 0;
  bool ack_changed_ = false;
  std::optional<blink::OutMessage> latest_ack_;
  Sequence executed_ = 0;
  PageKey wide_pages_ = 0;  // end of the wide core's pages in the last snapshot

  std::vector<Output> outputs_;              // of the batch being executed
  std::map<SiteId, std::uint32_t> answers_;  // messages to one site alone, in that batch
  std::set<SiteId> to_renumber_;             // links, at the end of that batch
  bool ack_due_ = false;                     // its timer ran out in the batch being executed
  metrics::Counters rejections_;
};

}  // namespace steward::site
