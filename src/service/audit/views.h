// The states that can be regenerated, and what people call them.
#pragma once

#include "service/audit/audit.pb.h"

namespace steward::audit {

// The last from rules 6 on.
inline constexpr View kViews[] = {VIEW_CLEAN, VIEW_CLEAN_AND_SUSPECT, VIEW_CLEAN_AND_EXPOSED};

inline const char* name_of(View view) {
  if (view == VIEW_CLEAN) return "clean";
  return view == VIEW_CLEAN_AND_EXPOSED ? "clean-and-exposed" : "clean-and-suspect";
}

}  // namespace steward::audit
