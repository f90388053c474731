// For tests: a store in memory that never fails, and a service that is easy to see through.
#pragma once

#include <map>

#include "steward/state_machine.h"
#include "storage/testing/memory_store.h"

namespace steward::state::testing {

using storage::testing::MemoryStore;

// Appends each payload to the page that its first letter names; answers with the page.
class Notebook : public StateMachine {
 public:
  Bytes apply(BytesView payload) override {
    const PageKey key = payload.empty() ? 0 : static_cast<unsigned char>(payload[0]);
    dirty_[key] = pages_[key] += payload;
    return pages_[key];
  }
  Bytes query(BytesView payload) const override {
    const auto found = pages_.find(static_cast<unsigned char>(payload.at(0)));
    return found == pages_.end() ? Bytes() : found->second;
  }
  PageChanges collect() override { return std::exchange(dirty_, {}); }
  bool load(const std::map<PageKey, Bytes>& pages) override {
    pages_ = pages;
    dirty_.clear();
    return true;
  }
  std::uint64_t size() const override { return pages_.size(); }

 private:
  std::map<PageKey, Bytes> pages_;
  PageChanges dirty_;
};

}  // namespace steward::state::testing
