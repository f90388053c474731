// The effects that the cores of both architectures ask for in the same form.
#pragma once

#include <optional>
#include <vector>

#include "protocol/agreement/core.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"

namespace steward::ordering {

inline void write_log(const std::vector<agreement::Append>& appends,
                      std::optional<Sequence> truncate, step::Outbox& box) {
  step::Output& out = box.output();
  for (const agreement::Append& append : appends) {
    step::layout::put_record(append.record, out.write);
    if (!append.lazy) out.sync = true;
  }
  if (truncate) step::layout::truncate_records(*truncate, out.write);
}

inline void change_core_timers(const std::vector<agreement::TimerChange>& changes,
                               step::Outbox& box) {
  for (const agreement::TimerChange& change : changes) {
    box.output().timers.push_back(
        {step::timer_id(step::TimerClass::kCore, change.timer), change.after});
  }
}

}  // namespace steward::ordering
