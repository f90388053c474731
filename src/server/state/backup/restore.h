// Takes a snapshot of another cluster's service in ordered steps, and puts it in the place of the
// service's first state (docs/protocols/storage.md#snapshots-for-backups). What has arrived is part
// of the replicated state, so restarts and state transfers need no rules of their own. Not
// thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/state/page_set.h"
#include "wire/restore.pb.h"

namespace steward::state {

inline constexpr std::uint64_t kRestoreMark = 0x7265'7374'6f72'6531;

// Adds a page to RestoreEnd.digest, which begins as the zero digest and covers the pages of
// kRecordsGroup and those of the service, in the order of their keys.
crypto::Digest fold_page(const crypto::Digest& before, PageKey key, BytesView content);

class Restore {
 public:
  // Both outlive it.
  Restore(StateMachine& service, PageSet& pages) : service_(service), pages_(pages) {}

  // Returns an encoded RestoreProgress. `updates` were executed before this one, steps included.
  Bytes execute(BytesView step, std::uint64_t updates);
  // For the log of admin commands, if the last step has begun or ended a restore.
  std::optional<Bytes> take_order() { return std::exchange(order_, std::nullopt); }
  // The service is about to execute an update, which ends a restore that is under way.
  void abandon();
  bool is_under_way() const { return state_.phase() == wire::RestoreProgress::UNDER_WAY; }

  // Whether these updates were all steps that have left the service in its first state.
  bool has_spared_service(std::uint64_t updates) const {
    return updates > 0 && updates == state_.updates() &&
           state_.phase() != wire::RestoreProgress::DONE;
  }

  // The trees that hold what has arrived. They are numbered after those of the service.
  std::vector<Records*> staged();
  // Its page, if that has changed.
  PageChanges collect();
  // The caller then loads the trees of staged(), and the service.
  enum class Loaded { kMalformed, kSameKey, kOtherKey };
  Loaded load();

 private:
  using Failure = std::optional<std::string>;

  Failure take(const wire::RestoreStep& step);
  bool make_trees();
  bool put(const wire::RestoreRecord& record);
  bool put(const wire::RestorePiece& piece);
  std::map<PageKey, Bytes> staged_pages() const;
  Failure finish(const wire::RestoreEnd& end);
  bool exchange_state(BytesView hash_key, const std::map<PageKey, Bytes>& pages);
  void enter(wire::RestoreProgress::Phase phase);

  StateMachine& service_;
  PageSet& pages_;
  wire::RestoreProgress state_;
  std::optional<Bytes> order_;
  bool has_changed_ = false;
  // One tree for each of the service, and a last one for the pieces of its pages. Once made, they
  // stay, so that their pages are erased when they become empty.
  std::vector<Records> trees_;
};

}  // namespace steward::state
