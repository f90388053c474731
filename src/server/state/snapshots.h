// The state of a server as pages, and what it does with them: they go to the store at checkpoints,
// are given to servers that lag, and are taken from others when this server lags itself: from those
// of its site, and where the states of all sites are the same pages from those of others, too. In
// the composed architecture that is so for a part of them ("wide"), which servers of all sites give
// each other when a site lags. What the pages mean is the server's. Not thread-safe.
#pragma once

#include <optional>

#include "server/state/page_set.h"
#include "server/state/record_options.h"
#include "server/state/reported_state.h"
#include "server/state/stored_checkpoint.h"
#include "server/state/transfer/page_staging.h"
#include "server/state/transfer/transfer.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"
#include "steward/cluster_config.h"

namespace steward::state {

class Snapshots {
 public:
  // `config` and `box` outlive it. `nonce`: drawn for this run.
  Snapshots(const ClusterConfig& config, ServerId self, std::uint64_t nonce,
            const RecordOptions& records, step::Outbox& box);

  Routes& routes() { return routes_; }
  PageSet& pages() { return pages_; }
  records::Forest& forest() { return *pages_.forest(); }  // is opened first

  // Takes over what the store holds: the pages of a snapshot, and those of a fetch that a restart
  // cut short. False: they do not match their digest.
  bool open(step::layout::Stored& stored);
  void start() { set_move_timer(); }

  // The snapshot that a restart would begin with.
  struct Stored {
    Sequence sequence = 0;
    Sequence executed = 0;  // the global sequence in it
    // Its pages of kRecordsGroup. While it contains no state, these are the initial state's.
    PageMap records;
  };
  const Stored& stored() const { return stored_; }
  // In an epoch after the first, a restart begins with the initial state until a snapshot contains
  // a state. `initial` is empty while the server lacks it, and after the server has dropped it.
  void inherit(const Pages& initial);
  bool stores_initial_state() const { return initial_ && stored_.executed == 0; }
  bool stores_no_state() const { return initial_ && initial_->empty() && !snapshot_has_state_; }
  const StoredCheckpoint& stored_wide() const { return stored_wide_; }

  const std::map<Sequence, Pages>& kept(bool wide) const { return (wide ? wide_ : own_).kept(); }
  void forget_before(bool wide, Sequence sequence) { transfer(wide).forget_before(sequence); }

  // The newest checkpoint that others can be given; nullopt: none.
  std::optional<std::pair<Sequence, crypto::Digest>> newest() const;

  // The state has come to this checkpoint; its pages go to the store in the same write as the
  // marker. `replaying`: from the own log, which says nothing about a fetch that was under way.
  void keep(Sequence sequence, const crypto::Digest& digest, bool replaying);

  // At the end of each step: the kept checkpoints from `first` on stay in the store beside a later
  // snapshot. There is room for two, and no later checkpoint displaces those in memory either.
  void store_older(std::optional<Sequence> first);
  // The same for the wide checkpoints before the one that `store_wide` has stored.
  void store_older_wide(std::optional<Sequence> first);

  // What came of a fetch: a snapshot, for install; or `gone`: nobody gives any up to this one.
  struct Outcome {
    bool wide = false;
    Sequence gone = 0;
    std::optional<StateFetch::Snapshot> snapshot;
  };
  void fetch(const wire::StableCheckpoint& certificate, ServerIndex from);
  [[nodiscard]] Outcome on(ServerId from, const wire::StateAnswer& in);
  [[nodiscard]] Outcome on_fetch_timer(bool wide = false);  // TimerClass::kFetch
  bool fetching() const { return own_.fetching(); }
  Sequence fetch_target() const { return own_.target(); }
  bool transferring() const { return fetching() || wants_wide(); }
  void forget_fetched();
  // While the server has no state in a new epoch, fetches reuse what it has of `older` instead.
  // Null ends that, and `older` lives until then.
  void await_state(const Pages* older);
  bool awaits_state() const { return older_ != nullptr; }

  // The pages become these. Gives those that were there; `installed` follows when the server has
  // read the new ones.
  Pages replace(Pages pages);
  void installed(Sequence sequence, const crypto::Digest& digest);

  // --- the part that is equal at all sites
  void keep_wide(Sequence sequence, Pages pages) { wide_.keep(sequence, std::move(pages)); }
  // With each snapshot that is stored: that of this checkpoint is stored, too, if it is kept. 0:
  // none.
  void store_wide(Sequence sequence);
  // What was fetched stays in the store until none is wanted any more.
  void fetch_wide(const wire::StableCheckpoint& certificate, ServerId from);
  void stop_wide();
  ReportedState& reported() { return reported_; }
  // The pages have become other ones, at no checkpoint of the site: stored as they are all the
  // same.
  void store_installed(Sequence sequence, const crypto::Digest& digest);

  bool is_fetched_by(SiteId site) const { return wide_.is_fetched_by(site); }
  void on(ServerId from, const wire::StateRequest& in);
  void on_donor_timer(bool wide = false);  // TimerClass::kDonor
  void on_move_timer();                    // TimerClass::kMovePages

  void add_status(wire::StatusReply& reply) const;

 private:
  Transfer& transfer(bool wide) { return wide ? wide_ : own_; }
  bool wants_wide() const { return wants_wide_ || reported_.pages(); }
  Outcome follow(bool wide, Transfer::Outcome outcome);
  void set_move_timer();
  void note_stored(Sequence sequence);
  void choose_stored_records();
  void save_records(Sequence sequence);

  step::Outbox& box_;
  const bool is_executor_;  // All its checkpoints are wide ones.
  const Sequence checkpoint_interval_;
  const Sequence wide_interval_;
  Routes routes_;
  PageSet pages_;
  Stored stored_;
  Pages stored_pages_;
  bool snapshot_has_state_ = false;  // It is meaningless in the first epoch.
  std::optional<Pages> initial_;     // It is nullopt in the first epoch.
  Transfer own_;                     // of the site's checkpoints, among its servers
  Transfer wide_;
  bool wants_wide_ = false;
  const Pages* older_ = nullptr;
  StoredCheckpoint stored_wide_{step::layout::Beside::kWide};
  OlderCheckpoints stored_older_{step::layout::Beside::kOlderA, step::layout::Beside::kOlderB};
  OlderCheckpoints stored_older_wide_{step::layout::Beside::kOlderWideA,
                                      step::layout::Beside::kOlderWideB};
  PageStaging staging_;
  ReportedState reported_{stored_pages_, staging_, pages_.forest(), box_};
  bool move_timer_ = false;
};

}  // namespace steward::state
