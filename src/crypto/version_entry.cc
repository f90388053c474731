#include "crypto/version_entry.h"

#include <charconv>
#include <string>
#include <string_view>

#include "common/rules_field.h"

namespace steward::crypto {
namespace {

constexpr std::string_view kVersionEntryPrefix = "cluster-version-";

}  // namespace

bool needs_version_entry(const KeyDirectory& keys) {
  return keys.covered_name && !fits_rules_field(Rules(keys.rules));
}

KeyDirectory with_version_entry(KeyDirectory keys) {
  if (!needs_version_entry(keys)) return keys;
  const std::string name = std::string(kVersionEntryPrefix) + std::to_string(keys.rules);
  keys.client_names.push_back(name);
  keys.clients.push_back(sha256_parts({"steward/version-entry", name}).str());
  keys.rules = kRulesFieldLimit.number();
  return keys;
}

// A real client may have such a name, but not the entry's key. The ids then differ.
KeyDirectory without_version_entry(KeyDirectory listed) {
  if (listed.client_names.empty()) return listed;
  const std::string& name = listed.client_names.back();
  if (!name.starts_with(kVersionEntryPrefix)) return listed;
  KeyDirectory keys = listed;
  keys.clients.pop_back();
  keys.client_names.pop_back();
  std::from_chars(name.data() + kVersionEntryPrefix.size(), name.data() + name.size(), keys.rules);
  if (keys.cluster_id() == listed.cluster_id()) return keys;
  return listed;
}

}  // namespace steward::crypto
