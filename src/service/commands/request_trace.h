// What only the execution of a request can show of it. The provenance log needs it
// (footprint.cc).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "service/access/permit.h"

namespace steward::kv {

struct RequestTrace {
  // What all its scripts have touched together.
  struct Touches {
    std::set<Bytes> reads;
    std::set<Bytes> writes;
    bool reads_all = false;
    bool writes_all = false;
  };

  struct Receivers {
    std::size_t command = 0;  // its index in the request
    std::uint64_t count = 0;
  };

  // Its transaction has been undone.
  void forget_writes() {
    scripts.writes.clear();
    scripts.writes_all = false;
    has_changed.assign(has_changed.size(), false);
  }

  Touches scripts;
  bool script_met_limit = false;     // the last one
  std::vector<bool> has_changed;     // by command: whether it has changed a key
  std::map<Bytes, Bytes> sources;    // by digest, of the scripts that have changed one
  std::size_t source_bytes = 0;      // of all calls of those scripts
  UnixMs script_awaits = 0;          // the deadline of the overdue key that has stopped a script
  UnixMs sender_time = 0;            // as in Setting
  std::vector<Receivers> receivers;  // of each PUBLISH
  Permit permit;
  std::uint32_t work_factor = 1;
  // This work has spared sorted sets stale names. What is undone counts as ordinary work instead,
  // because a replay omits it.
  std::uint64_t erasing_work = 0;
};

}  // namespace steward::kv
