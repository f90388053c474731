// `steward history revert` and `redact`. Each returns what it has done, as whole lines.
#pragma once

#include <string>

#include "cli/client/store_order.h"

namespace steward::cli {

struct Reversal {
  std::string key;
  std::string revision;  // If it is empty, the last change is meant.
  bool despite_later_changes = false;
  bool persists = false;
};
Result<std::string> revert_change(StoreClient& store, const Reversal& reversal);

// If `revision` is empty, all values in the history of the key are meant.
Result<std::string> redact_value(StoreClient& store, const Bytes& key, const std::string& revision);

}  // namespace steward::cli
