// For tests that open whole servers. A server on a blank store stays in quarantine.
#pragma once

#include <cstdint>
#include <memory>

#include "common/check.h"
#include "server/replica/process_memory.h"
#include "server/step/store_layout.h"
#include "storage/store.h"

namespace steward::replica::testing {

// Admits the store as a founding does, and returns the memory of the process that it has listed.
inline std::shared_ptr<ProcessMemory> skip_founding(storage::Store& store) {
  constexpr std::uint64_t kToken = 0xf0f0f0f0;
  wire::Quarantine admitted;
  admitted.set_token(kToken);
  storage::WriteBatch batch;
  step::layout::put_quarantine(admitted, batch);
  STEWARD_CHECK(store.write(batch, true).ok());
  auto memory = std::make_shared<ProcessMemory>();
  memory->run = {.token = kToken, .nonce = kToken, .confirmed_in = 0};
  return memory;
}

}  // namespace steward::replica::testing
