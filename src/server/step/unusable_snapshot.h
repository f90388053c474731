// What a server does with a snapshot that a correct peer vouches for, but that it cannot load
// (docs/protocols/storage.md#state-transfer).
#pragma once

#include "common/result.h"

namespace steward::step {

// A failed load leaves the state undefined, so the server abandons the step, stores nothing of it,
// and stops. Servers with the same settings and the same correct service never get here.
struct UnusableSnapshot {
  Error error = bad_input(
      "this server cannot load the state that its peers agree on, because its cluster file or its "
      "service differs from theirs; its log names the settings that differ. Correct them, and "
      "start it with an empty data directory: see docs/recovery.md#a-server-has-lost-its-disk");
};

inline void require_loaded(bool is_loaded) {
  if (!is_loaded) throw UnusableSnapshot();
}

}  // namespace steward::step
