// The change of the configuration that operators have proposed, as a page of the replicated state
// (docs/protocols/epochs.md). It checks signatures only. Whether a configuration is safe
// is judged by each member before it signs that it is ready, so that later releases may judge
// differently without computing another state. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/features.h"
#include "crypto/key_directory.h"
#include "steward/state_machine.h"
#include "wire/client.pb.h"
#include "wire/epoch.pb.h"

namespace steward::state {

class ChangeState {
 public:
  struct Outcome {
    wire::ChangeResult result;
    std::string words;  // for the log of admin commands; empty if nothing has changed
    bool marks = true;  // whether members keep the state after this batch
  };

  // `keys` outlive it. They may be null if no step is ever executed.
  explicit ChangeState(const crypto::KeyDirectory* keys) : keys_(keys) {}

  const wire::ChangePage& page() const { return page_; }

  // Executes an encoded ChangeStep of the operator `sender`, in the batch with this sequence
  // number.
  Outcome execute(BytesView encoded, const Bytes& sender, Sequence sequence, Rules rules);
  // Whether this raise of the cluster version takes effect. A server's raise then withdraws the
  // pending change and all proposals, because they name the old version.
  bool admit_raise(const wire::Update& raise, Rules rules);
  void begin_epoch();
  void add_status(wire::StatusReply& reply) const;

  // As in steward::StateMachine.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  // These return the words for the log, or the reason for a refusal.
  Result<std::string> take(BytesView encoded, const Bytes& sender, Sequence sequence, Rules rules);
  Result<std::string> propose(const wire::ChangeStep& step, const Bytes& sender, Rules rules);
  Result<std::string> support(const wire::ChangeStep& step, const wire::Change& change);
  Result<std::string> finish(const wire::AllReady& ready, Sequence sequence, Rules rules);
  void decide(const wire::Change& change, const wire::SignedChange& signed_change);
  bool may_mark(const Bytes& sender);

  const crypto::KeyDirectory* keys_;
  wire::ChangePage page_;
  bool has_changed_ = false;
  // The serial number of the last change for which an operator that stays has marked a state. It
  // is not replicated.
  std::uint64_t driven_serial_ = 0;
};

}  // namespace steward::state
