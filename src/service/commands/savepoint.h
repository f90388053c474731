// The state of the store before a command, to which a limit can bring it back. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "service/commands/call.h"
#include "service/commands/request_trace.h"
#include "service/data/keyspace.h"
#include "service/messages/publisher.h"

namespace steward::kv {

class Savepoint {
 public:
  // Both outlive it. All keys are in records.
  Savepoint(Keyspace& map, const Call& call)
      : map_(map),
        call_(call),
        trees_(map.save()),
        changes_(map.changes()),
        erasing_work_(call.setting.trace->erasing_work),
        messages_(call.setting.publisher == nullptr ? 0 : call.setting.publisher->size()) {}

  bool has_changes() const { return map_.changes() != changes_; }

  void roll_back() const {
    if (call_.setting.publisher != nullptr) call_.setting.publisher->roll_back(messages_);
    call_.work += std::exchange(call_.setting.trace->erasing_work, erasing_work_) - erasing_work_;
    map_.roll_back(trees_, changes_);
  }

 private:
  Keyspace& map_;
  const Call& call_;
  const Keyspace::Trees trees_;
  const std::uint64_t changes_;
  const std::uint64_t erasing_work_;
  const std::size_t messages_;
};

}  // namespace steward::kv
