// The records that a request touches, as the provenance log identifies them.
//
// A client can find two keys with the same hash of 64 bits, and a write of one would then hide who
// wrote the other. Records therefore have names too, from Feature::kWholeKeyNames on.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/bytes.h"

namespace steward::audit {

struct RecordId {
  std::uint64_t hash = 0;  // of its key
  Bytes name;              // unique to the record; empty where the hash alone identifies it
  Bytes key = {};          // by which the store finds a record that has a name

  auto operator<=>(const RecordId&) const = default;
};

// A history shows what any earlier update has done, so its reader reads the record with this name.
// The name of a key begins with another letter.
inline constexpr BytesView kEveryUpdate = "*";

// How a request uses a record of which it names members. A long name is given by its digest.
struct MemberUse {
  std::set<Bytes> reads;
  std::set<Bytes> writes;
  bool reads_whole = false;
  bool writes_whole = false;  // It then reads the whole too.
};
using MemberUses = std::map<Bytes, MemberUse, std::less<>>;  // by RecordId::key

// An update without the parts that were refused, and the result that it would have had.
struct AcceptedPart {
  Bytes payload;
  Bytes result;
};

// The records that a request touches.
struct Touched {
  std::vector<RecordId> reads;  // Its answer, or what it writes, depends on them.
  bool reads_all = false;       // It depends on which records there are.
  std::vector<RecordId> writes;
  std::vector<RecordId> deletes;  // These written records do not exist afterwards.
  bool writes_all = false;
  bool makes_or_deletes = false;   // It may change which records there are.
  std::vector<RecordId> tells_of;  // Its answer depends on them, but nothing that it writes.
  // These two say that only the execution shows the rest (execution_trace.h).
  bool may_delete_any = false;  // of the records that it writes
  bool runs_scripts = false;
  // If the request reads alternatives, these two divide `reads` into the records of which the
  // reader needs only one, and the others.
  std::vector<RecordId> reads_any = {};
  std::vector<RecordId> reads_beside = {};
  // These records are among `reads`. All others are used as a whole.
  MemberUses members = {};
};

using Tags = std::function<std::uint64_t(const RecordId&)>;

// A range of positions in the message log.
struct Messages {
  std::uint64_t first = 0;
  std::uint64_t end = 0;

  bool empty() const { return first == end; }
};

// A record that has been removed after its deadline, and the tag that it had.
struct Expired {
  RecordId record;
  std::uint64_t tag = 0;
  Messages messages = {};  // that tell of the removal
};

}  // namespace steward::audit
