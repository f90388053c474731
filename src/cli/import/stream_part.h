// Backups and imports move a stream as the commands that rebuild it, which are its *parts*. They
// are those of Redis' append-only files: XADD for each entry, XSETID, and then XGROUP and XCLAIM
// for each group. A part travels as one word, and gets its key only when it is written.
#pragma once

#include <cstddef>
#include <utility>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::cli::importing {

class StreamPart {
 public:
  // The command has at least three words, and a name in lower case.
  explicit StreamPart(kv::Command command) : command_(std::move(command)) {}
  static StreamPart decode(BytesView word);
  Bytes encode() const;

  // Whether a rewrite of the stream with this key can contain it.
  bool rebuilds(BytesView key) const;
  kv::Command command_on(BytesView key) &&;

  // An entry's command has its ID, and then its fields from kFirstField on.
  static constexpr int kFirstField = 3;
  bool is_entry() const;
  const kv::Command& command() const { return command_; }

  bool is_too_large() const;
  bool has_long_name() const;  // of a group or a consumer

 private:
  int position_of_key() const { return command_.args(0) == "xgroup" ? 2 : 1; }

  kv::Command command_;
};

}  // namespace steward::cli::importing
