// Names the kind of an action. Every user of the machine can read the page, so unlike
// actions/action_text.h, it shows no argument, value or hash. Its only words from users are the
// names of the owners of rules.
#pragma once

#include <string>

#include "crypto/key_directory.h"
#include "wire/action.pb.h"

namespace steward::cli::dashboard {

std::string outline_action(BytesView encoded, const crypto::KeyDirectory& keys);
std::string outline_entry(const wire::LogEntry& entry, const crypto::KeyDirectory& keys);

}  // namespace steward::cli::dashboard
