// StatePages moves the replicated state between its parts and the page set. It also keeps the
// snapshots that others will ask for, and holds a fetched one until it is installed. The pages from
// kExecutionPage on are equal at every correct server of every site, except for that of the site's
// backlog. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "server/state/actions/action_log.h"
#include "server/state/actions/open_actions.h"
#include "server/state/agreed_clock.h"
#include "server/state/backlog_records.h"
#include "server/state/backup/restore.h"
#include "server/state/execution_progress.h"
#include "server/state/order_trace.h"
#include "server/state/page_keys.h"
#include "server/state/page_set.h"
#include "server/state/sessions.h"
#include "steward/state_machine.h"

namespace steward::state {

// A restore counts only these, so that a Byzantine server cannot prevent it with a clock report.
inline std::uint64_t updates_of_clients(const ExecutionProgress& progress,
                                        const AgreedClock& clock) {
  return progress.updates() - clock.reports();
}

class StatePages {
 public:
  // All references outlive this object.
  StatePages(PageSet& pages, StateMachine& service, ExecutionProgress& progress, Sessions& sessions,
             AgreedClock& clock, OrderTrace& admin_log, Restore& restore, OpenActions& actions,
             ActionLog& action_log)
      : pages_(pages),
        service_(service),
        progress_(progress),
        sessions_(sessions),
        clock_(clock),
        admin_log_(admin_log),
        restore_(restore),
        actions_(actions),
        action_log_(action_log),
        backlog_(pages.forest()) {}

  // It sets the cluster version in all parts, which may change how they store their state.
  void set_rules(Rules rules);
  // It moves what has changed into the page set.
  void flush();
  void flush_sessions() { pages_.apply(sessions_.collect(), kTablePages); }
  // It takes the whole state from the page set. `before` is what the set held at the last flush, if
  // nothing was executed since. The service then takes only what differs, where it can.
  bool load(const Pages* before = nullptr);

  // It is null if the service has so many collections of records that no page is left for it.
  site::BacklogStore* backlog();

  // --- The current state

  crypto::Digest digest();
  // It returns the digest only if it has already been computed.
  std::optional<crypto::Digest> known_digest() const {
    if (!digest_ || digest_->first != progress_.executed()) return std::nullopt;
    return digest_->second;
  }
  // It returns the pages that are equal at all sites.
  Pages shared();
  // It returns those pages as they were at the end of the epoch.
  Pages final_state();

  // --- Snapshots of the shared pages, which are kept until they are taken

  // This is as in site::Application.
  crypto::Digest checkpoint();
  // It returns the newest checkpoint since the last call, which can be given to other sites.
  std::optional<std::pair<Sequence, Pages>> take_checkpoint() {
    return std::exchange(checkpoint_, std::nullopt);
  }
  // It returns the checkpoints since the last call that the other sites can be asked about.
  std::vector<std::pair<Sequence, crypto::Digest>> take_digests() {
    return std::exchange(digests_, {});
  }
  // The owner calls this after each batch. `is_marked` says that an operator has marked it for a
  // change.
  void finish_batch(bool is_marked);
  void want_states(std::set<Sequence> positions) { wanted_ = std::move(positions); }
  std::map<Sequence, Pages> take_wanted_states() { return std::exchange(wanted_states_, {}); }
  // It returns the states that operators have marked for joining members, by position.
  std::map<Sequence, Pages> take_marked_states() { return std::exchange(marked_states_, {}); }

  // --- Snapshots that wait to be installed

  // It holds a complete snapshot that servers of other sites have at this sequence number.
  void hold(Sequence sequence, Pages pages) { held_.emplace(sequence, std::move(pages)); }
  const std::optional<std::pair<Sequence, Pages>>& held() const { return held_; }
  void forget_held() { held_.reset(); }
  // The initial state of the epoch counts as the snapshot at the sequence number 0.
  void hold_initial(std::optional<Pages> pages) { initial_ = std::move(pages); }
  const std::optional<Pages>& initial() const { return initial_; }
  bool holds(Sequence sequence) const {
    return sequence == 0 ? initial_ && !progress_.has_state() : held_ && held_->first == sequence;
  }
  // It replaces the shared pages by a held snapshot. The pages of the site's logical machine stay.
  void install(Sequence sequence);

 private:
  std::vector<Records*> all_records();
  bool load_records();
  Pages without_backlog();

  PageSet& pages_;
  StateMachine& service_;
  ExecutionProgress& progress_;
  Sessions& sessions_;
  AgreedClock& clock_;
  OrderTrace& admin_log_;
  Restore& restore_;
  OpenActions& actions_;
  ActionLog& action_log_;
  BacklogRecords backlog_;
  std::optional<std::pair<Sequence, crypto::Digest>> digest_;  // This was computed last.
  std::optional<std::pair<Sequence, Pages>> checkpoint_;
  std::vector<std::pair<Sequence, crypto::Digest>> digests_;
  std::set<Sequence> wanted_;
  std::map<Sequence, Pages> wanted_states_;
  std::map<Sequence, Pages> marked_states_;
  std::optional<std::pair<Sequence, Pages>> held_;
  std::optional<Pages> initial_;
};

}  // namespace steward::state
