// ExecutionProgress tracks how far the order has been executed, under which cluster version, and
// whether the epoch has ended (docs/protocols/epochs.md). All of this follows from the order alone,
// so servers and trusted nodes both use it. It is replicated state, and is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "common/bytes.h"
#include "common/features.h"
#include "common/ids.h"
#include "crypto/key_directory.h"
#include "crypto/sha256.h"
#include "server/state/change_state.h"

namespace steward::state {

class ExecutionProgress {
 public:
  // `keys` are as for ChangeState, and `initial` is as for site::Application::initial_state.
  ExecutionProgress(const crypto::KeyDirectory* keys, std::optional<crypto::Digest> initial)
      : change_(keys), initial_(initial) {}

  // The ordering counts from the start of its epoch, and clients from the start of the cluster.
  Sequence executed() const { return executed_; }
  Sequence position() const { return base_ + (has_ended() ? change().ended_at() : executed_); }
  // The batch with this sequence number, which must be the next one, is about to be executed.
  void advance(Sequence sequence);

  std::uint64_t updates() const { return updates_; }
  void count_update() { ++updates_; }

  Rules rules() const { return rules_; }
  void set_rules(Rules rules);
  bool admit_raise(const wire::Update& raise) { return change_.admit_raise(raise, rules_); }

  std::optional<crypto::Digest> initial_state() const { return initial_; }
  // This is false in a new epoch until a state is installed.
  bool has_state() const { return !initial_ || base_ > 0; }
  // The loaded state, which is the final one of the previous epoch, becomes the initial one.
  void begin_epoch();
  const wire::ChangePage& change() const { return change_.page(); }
  ChangeState::Outcome execute_change(BytesView step, const Bytes& sender) {
    return change_.execute(step, sender, executed_, rules_);
  }
  void add_change_status(wire::StatusReply& reply) const { change_.add_status(reply); }
  // The batches after the end of an epoch are counted, but nothing in them is executed.
  bool has_ended() const { return change().ended_at() > 0; }

  // It returns the content of kExecutionPage, with `sequence` as the last executed sequence number.
  Bytes encode(Sequence sequence) const;
  PageChanges collect_change() { return change_.collect(); }
  // It takes the pages at kExecutionPage and kChangePage. It returns their cluster version, which
  // the caller has to set, or nullopt if they are malformed or this program does not know that
  // version.
  std::optional<Rules> load(const std::map<PageKey, Bytes>& own,
                            const std::map<PageKey, Bytes>& change);

 private:
  ChangeState change_;
  const std::optional<crypto::Digest> initial_;
  Rules rules_ = Rules::oldest();
  Sequence base_ = 0;  // The epoch began at this position.
  Sequence executed_ = 0;
  std::uint64_t updates_ = 0;
};

}  // namespace steward::state
