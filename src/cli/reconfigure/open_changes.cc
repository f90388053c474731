#include "cli/reconfigure/open_changes.h"

#include <algorithm>

namespace steward::cli {

std::string change_name(const wire::SignedChange& change) {
  return crypto::sha256(change.change()).hex();
}

bool has_signed(const wire::SignedChange& change, BytesView key) {
  return std::ranges::count(change.signatures(), key, &wire::KeySignature::key) > 0;
}

std::vector<wire::SignedChange> open_changes(const wire::ChangePage& page) {
  std::vector<wire::SignedChange> changes;
  if (page.has_pending()) changes.push_back(page.pending());
  for (const wire::SignedChange& proposal : page.proposals()) {
    wire::Change change;
    if (change.ParseFromString(proposal.change()) && change.has_next()) changes.push_back(proposal);
  }
  return changes;
}

Result<wire::SignedChange> choose_change(const wire::ChangePage& page, BytesView key,
                                         const std::string& name) {
  const std::vector<wire::SignedChange> changes = open_changes(page);
  if (changes.empty()) return bad_input("no change is pending");
  const auto named = std::ranges::find(changes, name, change_name);
  if (named != changes.end()) return *named;
  const auto own =
      std::ranges::find_if(changes, [key](const auto& one) { return has_signed(one, key); });
  return page.has_pending() || own == changes.end() ? changes.front() : *own;
}

}  // namespace steward::cli
