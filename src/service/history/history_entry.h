// One entry of a history, which is stored and returned as an entry of a stream
// (docs/history.md#entries).
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "service/request/stream_id.h"

namespace steward::kv {

namespace entry_field {

inline constexpr BytesView kEvent = "event";
inline constexpr BytesView kKey = "key";
inline constexpr BytesView kClient = "client";
inline constexpr BytesView kUser = "user";
inline constexpr BytesView kCommand = "command";
inline constexpr BytesView kScript = "script";
inline constexpr BytesView kPrevious = "previous";
inline constexpr BytesView kArgument = "arg";  // A number from 1 on follows it.
inline constexpr BytesView kOmittedArguments = "omitted-args";
inline constexpr BytesView kReserved = "reserved";  // bytes of the share, beside the entry's own
inline constexpr BytesView kLatest = "latest-ms";   // HISTORY adds it to an entry before a jump.
inline constexpr BytesView kJumpedFrom = "from-ms";

// These describe the key before or after its change.
struct Side {
  BytesView value;
  BytesView length;  // of a string whose value is not kept
  BytesView type;    // of a collection
  BytesView deadline;
  BytesView redacted;  // the revision of the redaction
};
inline constexpr Side kOld{"old", "old-length", "old-type", "old-deadline", "old-redacted"};
inline constexpr Side kNew{"new", "new-length", "new-type", "new-deadline", "new-redacted"};

}  // namespace entry_field

namespace entry_event {

inline constexpr BytesView kWrite = "write";
inline constexpr BytesView kDeadline = "deadline";
inline constexpr BytesView kDeletion = "deletion";
inline constexpr BytesView kExpiry = "expiry";
// The entries of the following events have no key.
inline constexpr BytesView kStart = "start";
inline constexpr BytesView kSettings = "settings";
inline constexpr BytesView kRedaction = "redaction";
inline constexpr BytesView kJumpOfTime = "time-jump";
inline constexpr BytesView kAdoption = "adoption";
inline constexpr BytesView kRestore = "restore";

}  // namespace entry_event

// Who causes an entry. The servers have authenticated the client key, and the user is its claim.
struct Writer {
  BytesView client = {};     // It is empty for what the servers do by themselves.
  Bytes user = {};           // It is empty if the client acts for itself.
  bool is_operator = false;  // An operator acts for itself.
  BytesView script = {};     // the digest of the script that is running
};

class HistoryEntry {
 public:
  using Field = std::pair<BytesView, BytesView>;

  HistoryEntry() = default;
  // `fields` is as in Stream::Fields.
  explicit HistoryEntry(BytesView fields) : encoded_(fields) {}
  HistoryEntry(BytesView event, const Writer& writer);

  void add(BytesView name, BytesView value);

  // The results are valid until the entry changes.
  std::vector<Field> fields() const;
  std::optional<BytesView> find(BytesView name) const;
  const Bytes& encoded() const { return encoded_; }

  StreamId previous() const;  // the key's change before this one, or 0-0

 private:
  Bytes encoded_;
};

}  // namespace steward::kv
