// An opt-in interface for a service that can have read-only clients (`steward client add
// --read-only`). A service inherits from it beside StateMachine.
#pragma once

#include "steward/state_machine.h"

namespace steward {

class ReadOnlyClients {
 public:
  virtual ~ReadOnlyClients() = default;

  // Servers call it in place of apply_from() for every update of a read-only client. It answers an
  // update that only reads, and refuses any other. The result is part of the replicated state, so
  // it has to be the same on all servers.
  virtual Bytes apply_read_only(const Author& author, BytesView payload) = 0;
};

}  // namespace steward
