// A claim says which reply a read has had, and when (docs/protocols/proofs.md#the-claim).
#pragma once

#include <string>

#include "common/time.h"
#include "service/request/command_spec.h"
#include "service/request/resp_writer.h"

namespace steward::kv {

inline constexpr std::string_view kNotProvable =
    "cannot be proved: name a read of keys that is no script, search, wait or random choice";
inline constexpr std::string_view kClaimTooLarge =
    "the command and its reply exceed 1 MiB, and cannot be proved: read less";

// The reply of such a command is complete, and follows from the state alone. A rule may hide some
// matches of a search, and the sender steers a random choice. A command without arguments names no
// key.
inline bool is_provable(const CommandSpec& spec) {
  return spec.flags.has(Flag::kReadOnly) && !spec.writes() && !spec.runs_script() &&
         !spec.searches() && !spec.blocks() && spec.work != Work::kRandomRead && spec.arity != 1;
}

// It is an array in RESP2: the nonce, agreed time, the words of the command, and the reply.
inline Bytes encode_claim(BytesView nonce, UnixMs time, const Command& command,
                          const Value& reply) {
  Bytes claim;
  write_array_header(4, claim);
  write_bulk(nonce, claim);
  claim += ":" + std::to_string(time) + "\r\n";
  write_array_header(static_cast<std::size_t>(command.args_size()), claim);
  for (const Bytes& word : command.args()) write_bulk(word, claim);
  write_value(reply, Protocol::kResp2, claim);
  return claim;
}

}  // namespace steward::kv
