// Takes a snapshot of a service in ordered steps, and puts it in the place of an empty state
// (docs/protocols/storage.md#restoring). What has arrived is part of the replicated state, so
// restarts, state transfers and epochs need no rules of their own. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/features.h"
#include "server/state/page_set.h"
#include "service/built_in.h"
#include "wire/restore.pb.h"

namespace steward::state {

inline constexpr std::uint64_t kRestoreMark = 0x7265'7374'6f72'6531;

// Adds a page to RestoreEnd.digest, which begins as the zero digest and covers the pages of
// kRecordsGroup and those of the service, in the order of their keys.
crypto::Digest fold_page(const crypto::Digest& before, PageKey key, BytesView content);

// The steps of an approved restore form a chain, so servers can check each before they stage it.
// The first digest ignores the step's own link, and `next` is empty for the last step.
crypto::Digest digest_of_step(wire::RestoreStep step);
Bytes link_to(const crypto::Digest& step, BytesView next);

class Restore {
 public:
  struct Sender {
    BytesView key;
    bool acts_alone = true;  // It is an operator, and one is enough.
    bool is_operator = true;
    bool may_read_everything = true;
  };

  // `service` and `pages` outlive it. `operators_needed` is that of the epoch.
  Restore(StateMachine& service, PageSet& pages, std::uint32_t operators_needed)
      : service_(service),
        built_in_(built_in_of(service)),
        pages_(pages),
        operators_needed_(operators_needed) {}

  // `updates` always counts the clients' updates that have been executed, steps included.

  // Returns an encoded RestoreProgress. The pages of the client table must be up to date.
  Bytes execute(BytesView step, const Sender& sender, std::uint64_t updates, Rules rules);
  // The required operators have approved this Action.restore.
  Status approve(const Bytes& step, std::uint64_t updates);
  UnixMs snapshot_time() const { return state_.snapshot_ms(); }
  // For the log of admin commands, if the last step has begun or ended a restore.
  std::optional<Bytes> take_order() { return std::exchange(order_, std::nullopt); }
  // The service may have more collections of records under its new cluster version.
  void follow_raise();
  // Ends a restore that is under way.
  void abandon();
  bool is_under_way() const { return state_.phase() == wire::RestoreProgress::UNDER_WAY; }

  // The owner calls one of these after every other update, from Feature::kRestoreIntoEmptyStore on.
  // The first is for those that do not reach the service, with the number before that update.
  void pass(std::uint64_t updates);
  void abandon_unless_empty(std::uint64_t updates);

  // Whether there were updates, and all have left the service in its first state.
  bool has_spared_service(std::uint64_t updates) const {
    return updates > 0 && updates == state_.updates() && restores() == 0;
  }

  // The trees that hold what has arrived. They are numbered after those of the service.
  std::vector<Records*> staged();
  // Its page, if that has changed.
  PageChanges collect();
  // The caller then loads the trees of staged(), and the service.
  // After kReplaced, the service has to load all its pages.
  enum class Loaded { kMalformed, kContinued, kReplaced };
  Loaded load();

 private:
  using Failure = std::optional<std::string>;

  Bytes execute_in_new_cluster(BytesView step, std::uint64_t updates, Rules rules);
  bool is_approved(const wire::RestoreStep& step) const;
  void cancel();
  void end_approval();
  Failure follow(const wire::RestoreStep& step, std::uint64_t updates, Rules rules);
  wire::RestoreProgress report(const Failure& failure);
  std::optional<std::string> why_not_empty(std::uint64_t updates) const;
  std::uint64_t restores() const {
    return state_.earlier_restores() + (state_.phase() == wire::RestoreProgress::DONE ? 1 : 0);
  }
  Bytes note_history(BytesView taker, Rules rules);
  void make_room_for_history();
  void name_snapshot(const Bytes& history);
  Failure take(const wire::RestoreStep& step, Rules rules);
  bool make_trees();
  bool put(const wire::RestoreRecord& record);
  bool put(const wire::RestorePiece& piece);
  std::map<PageKey, Bytes> staged_pages() const;
  Result<RulesOf> settle_rules(const wire::RestoreEnd& end, const std::map<PageKey, Bytes>& pages,
                               Rules rules) const;
  Failure finish(const wire::RestoreEnd& end, Rules rules);
  bool exchange_state(BytesView hash_key, const std::map<PageKey, Bytes>& pages);
  void enter(wire::RestoreProgress::Phase phase);

  StateMachine& service_;
  BuiltInService& built_in_;
  PageSet& pages_;
  const std::uint32_t operators_needed_;
  wire::RestoreProgress state_;
  std::optional<Bytes> order_;
  bool has_changed_ = false;
  // One tree for each of the service, and a last one for the pieces of its pages. Once made, they
  // stay, so that their pages are erased when they become empty.
  std::vector<Records> trees_;
};

}  // namespace steward::state
