#include "server/state/execution_progress.h"

#include <utility>

#include "common/check.h"
#include "wire/state.pb.h"

namespace steward::state {

void ExecutionProgress::advance(Sequence sequence) {
  STEWARD_CHECK(sequence == executed_ + 1);
  executed_ = sequence;
}

// A store is marked before it holds a raise, so no program executes one to a version that it does
// not know.
void ExecutionProgress::set_rules(Rules rules) {
  STEWARD_CHECK(rules.is_known());
  rules_ = rules;
}

void ExecutionProgress::begin_epoch() {
  base_ += std::exchange(executed_, 0);
  change_.begin_epoch();
}

Bytes ExecutionProgress::encode(Sequence sequence) const {
  wire::ExecutionPage page;
  page.set_sequence(sequence);
  page.set_updates(updates_);
  page.set_rules(rules_.number());
  page.set_base(base_);
  return page.SerializeAsString();
}

std::optional<Rules> ExecutionProgress::load(const std::map<PageKey, Bytes>& own,
                                             const std::map<PageKey, Bytes>& change) {
  wire::ExecutionPage page;
  if (own.size() != 1 || !page.ParseFromString(own.begin()->second)) return std::nullopt;
  if (!Rules(page.rules()).is_known() || !change_.load(change)) return std::nullopt;
  executed_ = page.sequence();
  updates_ = page.updates();
  base_ = page.base();
  return Rules(page.rules());
}

}  // namespace steward::state
