// What one request may do under the rules of its client key and of its user. Servers and gateways
// make the same checks with it. It points to the rules, and is valid until they change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "service/access/access_rule.h"
#include "service/request/checked_command.h"

namespace steward::kv {

class Permit {
 public:
  Permit() = default;  // It allows everything.
  // A null rule allows everything.
  Permit(const AccessRule* client, const AccessRule* user) : client_(client), user_(user) {}
  // It allows nothing.
  static Permit of_revoked_login(BytesView user);

  // From now on check() refuses SCAN and KEYS if a rule could hide keys from them. This is for a
  // sender that predates permissions, which would take a filtered answer for a complete one.
  void demand_complete_searches() { demands_complete_searches_ = !is_unlimited(); }
  bool demands_complete_searches() const { return demands_complete_searches_; }

  bool is_unlimited() const { return client_ == nullptr && user_ == nullptr; }
  const AccessRule* client_rule() const { return client_; }
  const AccessRule* user_rule() const { return user_; }

  // Each of these includes check_login(). The command may be a gateway's own.
  std::optional<Refusal> check_login() const;
  std::optional<Refusal> check(const CheckedCommand& checked) const;
  std::optional<Refusal> check_wait(BytesView key, Rules rules) const;
  std::optional<Refusal> check_wait_for_history(BytesView prefix) const;
  std::optional<Refusal> check_watch(BytesView prefix) const;
  std::optional<Refusal> check_subscribe(BytesView channel) const;
  std::optional<Refusal> check_psubscribe(BytesView pattern) const;
  std::optional<Refusal> check_key(BytesView key, KeyUse use) const;

  bool may_read(BytesView key) const;
  bool may_read_prefix(BytesView prefix) const { return !check_prefix(prefix, {.read = true}); }
  bool may_use_channel(BytesView channel) const;
  bool may_read_everything(Rules rules) const;
  bool may_write_everything(Rules rules) const;

  // The work of checking one key or channel, in the units of request_limits.h.
  std::uint64_t price_of_key(BytesView key) const;
  std::uint64_t price_of_channel(BytesView channel) const;

 private:
  template <class Allows>
  bool both(Allows allows) const;
  template <class Allows>
  std::optional<Refusal> demand(Refusal::Reason reason, BytesView object, Allows allows) const;
  std::optional<Refusal> check_command(std::string_view name, Categories categories) const;
  std::optional<Refusal> check_prefix(BytesView prefix, KeyUse use) const;
  std::optional<Refusal> check_reads_of_each_type(Rules rules) const;
  std::optional<Refusal> check_past(Past past) const;
  std::optional<Refusal> check_channel(BytesView channel) const;

  const AccessRule* client_ = nullptr;
  const AccessRule* user_ = nullptr;
  std::optional<Bytes> revoked_user_;
  bool demands_complete_searches_ = false;
};

// The reply, which begins with NOPERM, or with NOAUTH if the user "default" has to log in.
std::string error_of(const Refusal& refusal);

}  // namespace steward::kv
