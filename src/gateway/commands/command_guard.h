// Applies the gateway's copy of the rules to the commands of one connection that the servers do not
// see, or see only at EXEC. Not thread-safe. Both references outlive it.
#pragma once

#include <optional>
#include <string>

#include "gateway/session.h"
#include "service/request/command_spec.h"

namespace steward::gateway {

inline bool needs_no_login(const kv::CommandSpec& spec) {
  return spec.flags.has(kv::Flag::kNoAuth);
}

class CommandGuard {
 public:
  CommandGuard(Shared& shared, Session& session) : shared_(shared), session_(session) {}

  // Whether a local command has to wait for the rules, the servers or the check of a password. Ask
  // again when the session is woken, and every second.
  bool must_wait(const ParsedCommand& parsed);

  // These return the error, and log it if a rule is its cause.
  std::optional<std::string> check(const ParsedCommand& parsed);
  std::optional<std::string> check_queued();

  // It returns an error for a command that would wait for the founding of the cluster.
  std::optional<std::string> check_founding(const ParsedCommand& parsed) const;

  bool user_may_count_keys() const;
  bool gateway_may_count_keys() const;

 private:
  bool awaits_rules();
  std::optional<std::string> check_rules(const ParsedCommand& parsed);
  std::optional<std::string> check_mode(const ParsedCommand& parsed) const;

  Shared& shared_;
  Session& session_;
  std::optional<Instant> end_of_wait_;
};

}  // namespace steward::gateway
