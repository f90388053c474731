// The actions that too few operators have approved so far (docs/protocols/approvals.md). It is
// replicated state, and is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/result.h"
#include "crypto/key_directory.h"
#include "steward/state_machine.h"
#include "wire/action.pb.h"

namespace steward::state {

class OpenActions {
 public:
  struct Decided {
    wire::Action action;
    wire::SignedChange signed_action;
  };

  // `keys` outlive it. They may be null if no step is ever taken.
  explicit OpenActions(const crypto::KeyDirectory* keys) : keys_(keys) {}

  // It returns the action that this step has decided, which the caller has to execute. An error is
  // the reason for a refusal, which changes nothing.
  Result<std::optional<Decided>> take(const wire::ActionStep& step, const Bytes& sender);
  void describe(const wire::ActionStep& step, BytesView sender, wire::ActionResult& result) const;
  void begin_epoch();

  std::uint32_t size() const { return static_cast<std::uint32_t>(state_.proposals_size()); }
  std::uint64_t steps() const;  // in this epoch

  // As in steward::StateMachine. Each proposal has its own page, so none can crowd out another.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  Result<std::optional<Decided>> approve(const wire::ActionStep& step, const Bytes& sender);
  void note_change();

  const crypto::KeyDirectory* keys_;
  wire::ChangePage state_;      // It has only a serial number, proposals and turns.
  std::vector<Bytes> digests_;  // of the proposals, so that a question costs no hashing
  PageKey stored_pages_ = 0;
  bool has_changed_ = false;
};

}  // namespace steward::state
