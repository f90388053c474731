#pragma once

#include "crypto/group_keys.h"
#include "process/command_line.h"

namespace steward::process {

// --group-keys and STEWARD_GROUP_KEYS. They apply to every secret file that the process reads.
inline void add_group_keys_option(Verb verb) {
  verb.add_flag("--group-keys", crypto::process_accepts_group_keys(),
                "Accept secret files that a group of this process may read or write,\n"
                "as on a Kubernetes volume with fsGroup. They must belong to root or\n"
                "to this user, and be closed to all others")
      .envname(crypto::kGroupKeysVariable);
}

}  // namespace steward::process
