// Commands for the key-value service as lines of words, since protobuf's framing is not what its
// fuzzers look for.
#pragma once

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::fuzz {

inline Bytes kv_request_of_text(BytesView text, bool atomic) {
  kv::Request request;
  request.set_atomic(atomic);
  while (!text.empty()) {
    BytesView line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    kv::Command& command = *request.add_commands();
    while (!line.empty()) {
      const BytesView word = line.substr(0, line.find(' '));
      line.remove_prefix(std::min(line.size(), word.size() + 1));
      command.add_args(Bytes(word));
    }
  }
  return request.SerializeAsString();
}

}  // namespace steward::fuzz
