// The rules of all client keys and users. It is one page of the replicated state, and a gateway
// keeps a copy of the part that it may see. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "service/access/permit.h"
#include "service/data/store_part.h"

namespace steward::kv {

class RuleTable : public OnePagePart<RuleTable, kAccessPage> {
 public:
  using ByName = std::map<Bytes, AccessRule, std::less<>>;

  static constexpr std::size_t kMaxBytes = 1 << 20;  // of the page

  RuleTable() = default;
  // The rule that an answer calls `own` becomes that of the client with the empty name.
  explicit RuleTable(const RuleSet& rules);

  // An order that is refused changes nothing.
  Status follow(const RulesOrder& order, Rules cluster_version);

  bool empty() const { return clients_.empty() && users_.empty(); }
  std::uint64_t version() const { return version_; }
  const ByName& clients() const { return clients_; }
  const ByName& users() const { return users_; }  // "default" is among them only if it was edited.

  // `client` is a name.
  Permit permit(BytesView client, const Login& login) const;
  Permit permit_of_key(BytesView client) const;
  RuleSet shown_to(BytesView client, bool is_operator) const;

  bool has_same_rules(const RuleTable& other) const;  // The versions may differ.

  // This table is the cluster's. Returns whose rules a restore of `snapshot` leaves in force, or
  // fails if the operator has to choose. It is part of Feature::kChosenRestoreRules.
  Result<RulesOf> settle_restore(const RuleTable& snapshot, const RulesChoice& choice,
                                 Rules cluster_version) const;
  // This table is a snapshot's. It gains each rule of `cluster` whose owner would otherwise have
  // all rights. It is part of Feature::kExplicitRules.
  void keep_limits_of(const RuleTable& cluster);
  // The version does not go back in a restore, whichever rules are kept.
  Bytes lasting_state() const { return page().value_or(""); }
  void continue_after_restore(BytesView lasting, RulesOf kept);

  // The page is absent until the first change.
  std::optional<Bytes> page() const;
  bool load_page(std::optional<BytesView> page);

 private:
  Status apply(const RuleEdit& edit, Rules cluster_version);
  RuleSet whole() const;

  ByName clients_;
  ByName users_;
  std::uint64_t version_ = 0;
};

bool are_equal(const AccessRule& a, const AccessRule& b);

// For the log of admin commands. It shows no hash.
std::string in_words(const RulesOrder& order, Rules cluster_version);

// The value of Request.login for a client that acts for itself.
Bytes key_only_login();

}  // namespace steward::kv
