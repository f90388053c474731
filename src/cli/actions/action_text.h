// Says exactly what an action will do. Its proposer may be a thief, so a text counts only if the
// same bytes can be built again from what it shows. Nothing can thus hide in an unknown field, a
// repeated one, or a second order.
#pragma once

#include <optional>
#include <string>

#include "crypto/key_directory.h"
#include "wire/action.pb.h"

namespace steward::cli {

struct ActionText {
  std::string text;           // It may have several lines, and is safe for a terminal.
  std::string warning = {};   // what an approver has to consider
  std::string obstacle = {};  // why the text is not enough for an approval, with the remedy
};

ActionText describe_action(const wire::Action& action, const crypto::KeyDirectory& keys);
// It returns nullopt unless a command of this program could have sent the payload.
std::optional<ActionText> describe_payload(BytesView payload, const crypto::KeyDirectory& keys);

}  // namespace steward::cli
