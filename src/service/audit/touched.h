// The records that a request touches, as the provenance log identifies them.
//
// steward::Footprint names a record by 64 bits, and a client can find two keys with one such name.
// A write of one would then hide who wrote the other. A service that implements NamesRecords tells
// its records apart, from Feature::kWholeKeyNames on.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "common/time.h"
#include "steward/state_machine.h"

namespace steward::audit {

struct RecordId {
  std::uint64_t hash = 0;  // as in the service's Footprint
  Bytes name;              // unique to the record; empty where the hash alone identifies it
  Bytes key = {};          // by which a service that gives names finds the record

  auto operator<=>(const RecordId&) const = default;
};

// How a request uses a record of which it names members. A long name is given by its digest.
struct MemberUse {
  std::set<Bytes> reads;
  std::set<Bytes> writes;
  bool reads_whole = false;
  bool writes_whole = false;  // It then reads the whole too.
};
using MemberUses = std::map<Bytes, MemberUse, std::less<>>;  // by RecordId::key

// The members have the meaning of those of steward::Footprint.
struct Touched {
  std::vector<RecordId> reads;
  bool reads_all = false;
  std::vector<RecordId> writes;
  std::vector<RecordId> deletes;
  bool writes_all = false;
  bool makes_or_deletes = false;
  std::vector<RecordId> tells_of;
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

// An opt-in interface for a TraceableService, with which its provenance log is exact and cheap.
class NamesRecords {
 public:
  virtual ~NamesRecords() = default;

  // The footprint of this payload with a name for each record. It must not depend on the service's
  // own rules, because the clones that execute the history again may have any.
  virtual Touched named_footprint(BytesView payload, Rules rules) const = 0;
  // Those clones do not list these among the records of their state.
  virtual Records& records_of_members() = 0;

  // The service keeps a number beside a record's value, as Records::tag does, so that noting the
  // last writer changes no second tree. set_tag is false where it cannot, as for a missing record.
  virtual std::uint64_t tag_of(const RecordId& record) const = 0;
  virtual bool set_tag(const RecordId& record, std::uint64_t tag) = 0;

  // Whether this payload has the same effect in pieces as it has whole, in every state.
  virtual bool is_divisible(BytesView payload) const = 0;
  // The shortest piece with at least so many bytes, if there are so many, at the beginning of such
  // a payload or of what is left of it.
  virtual BytesView first_piece(BytesView payload, std::size_t bytes) const = 0;

  // Answers tag_of as the state is now, also after later updates. It is cheap to make.
  virtual Tags saved_tags() const = 0;

  // These two describe the state after the last update.
  virtual Touched touched_by_scripts() const = 0;
  virtual bool exists(const RecordId& record) const = 0;

  // The service is also Timed. This removes at most so many records.
  virtual UnixMs time() const = 0;
  virtual std::vector<Expired> take_expired(std::size_t most) = 0;

  // Executes an update of the history again. What has let it pass then is not checked again.
  virtual Bytes replay(BytesView payload, Rules rules) = 0;
  // A regenerated state replaces `live`, and takes over what the history does not hold.
  virtual void continue_from(const TraceableService& live) = 0;

  // How many more expired records may be removed for the deadlines that this batch has added, or
  // that the last replay() has. It is 0 without Feature::kPromptRemoval.
  virtual std::size_t earned_removals() const = 0;
};

Touched touched_by(const TraceableService& service, BytesView payload, Rules rules);

}  // namespace steward::audit
