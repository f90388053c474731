// The arguments of XREAD and XREADGROUP. Permissions, handlers and gateways all find the keys here,
// so that they cannot disagree about which words are keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "service/request/command_spec.h"

namespace steward::kv {

// XINFO STREAM can return two entries of so many fields within its budget of work.
inline constexpr int kMaxFieldsOfEntry = 1 << 16;

struct StreamRead {
  // `spec` accepts the command.
  static StreamRead parse(const CommandSpec& spec, const Command& command);

  int id_of(int key) const { return key + keys; }
  int end_of_keys() const { return first_key + keys; }

  std::string_view error = {};  // It is the reply to an invalid command, which has no keys.
  int first_key = 0;
  int keys = 0;
  int group_at = 0;                              // The name of the consumer follows.
  std::uint64_t count = 0;                       // 0 means that none is given.
  std::optional<std::uint64_t> timeout_ms = {};  // 0 means no limit.
  bool needs_acknowledgement = true;
};

}  // namespace steward::kv
