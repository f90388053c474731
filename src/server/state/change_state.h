// The change of the configuration that operators have proposed, as a page of the replicated state
// (docs/protocols/epochs.md). It checks signatures only. Whether a configuration is safe
// is judged by each member before it signs that it is ready, so that later releases may judge
// differently without computing another state. Not thread-safe.
#pragma once

#include <map>
#include <string>

#include "common/features.h"
#include "crypto/key_directory.h"
#include "steward/state_machine.h"
#include "wire/epoch.pb.h"

namespace steward::state {

class ChangeState {
 public:
  struct Outcome {
    wire::ChangeResult result;
    std::string words;  // for the log of admin commands; empty if nothing has changed
  };

  // `keys` outlive it. They may be null if no step is ever executed.
  explicit ChangeState(const crypto::KeyDirectory* keys) : keys_(keys) {}

  const wire::ChangePage& page() const { return page_; }

  // Executes an encoded ChangeStep of an operator, in the batch with this sequence number.
  Outcome execute(BytesView encoded, Sequence sequence);
  // Whether an operator who has asked the members of this epoch may raise the cluster version.
  bool allows_raise(BytesView epoch_id, Rules rules) const;
  void begin_epoch();

  // As in steward::StateMachine.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  // These return the words for the log, or the reason for a refusal.
  Result<std::string> take(BytesView encoded, Sequence sequence);
  Result<std::string> propose(const wire::SignedChange& signed_change);
  Result<std::string> finish(const wire::AllReady& ready, Sequence sequence);

  const crypto::KeyDirectory* keys_;
  wire::ChangePage page_;
  bool has_changed_ = false;
};

}  // namespace steward::state
