// For tests: makes a forest read ahead.
#pragma once

#include <memory>

#include "common/check.h"
#include "storage/records/tree.h"
#include "storage/testing/memory_store.h"

namespace steward::state::testing {

// A tape in memory is cold if it has bytes from before it was opened.
inline void open_cold(records::Forest& forest) {
  const auto earlier = std::make_shared<records::Forest>();
  records::Tree tree(earlier);
  tree.put({1, "key"}, "value");
  storage::WriteBatch batch;
  earlier->save(batch);
  storage::testing::MemoryStore store;
  const bool is_open = store.write(batch, true).ok() && forest.open(store).ok();
  STEWARD_CHECK(is_open && forest.is_cold());
}

}  // namespace steward::state::testing
