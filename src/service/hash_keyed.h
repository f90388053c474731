// An opt-in interface for a service whose records lie at positions that depend on a key of the
// cluster. A cluster that is restored from a snapshot has to go on with the key of the old one.
#pragma once

#include "steward/state_machine.h"

namespace steward {

class HashKeyed {
 public:
  virtual ~HashKeyed() = default;
  // StateMachine::load follows. An empty key selects the one with which the service was made.
  virtual void adopt_hash_key(BytesView key) = 0;
};

// It has no effect on other services.
inline void adopt_hash_key_in(StateMachine& service, BytesView key) {
  if (auto* keyed = dynamic_cast<HashKeyed*>(&service)) keyed->adopt_hash_key(key);
}

}  // namespace steward
