#include "gateway/subscriptions/write_barrier.h"

#include "common/check.h"
#include "common/probe.h"

namespace steward::gateway {

WriteBarrier::Hold WriteBarrier::hold(Mark mark, Release release) {
  STEWARD_CHECK(blocks(mark));
  probe<"write waits for an earlier change of subscriptions">();
  auto kept = std::make_shared<Release>(std::move(release));
  held_.emplace_back(mark, kept);
  return kept;
}

void WriteBarrier::on_begun(bool carries_all_changes) {
  if (begun_.size() == kMaxRegistrations) begun_.pop_front();
  begun_.push_back(noted_);
  carries_all_changes_ = carries_all_changes;
}

void WriteBarrier::on_confirmed() {
  if (carries_all_changes_) return pass(begun_.back(), false);
  if (begun_.size() == kMaxRegistrations) pass(begun_.front(), false);
}

void WriteBarrier::pass(Mark mark, bool has_failed) {
  if (mark <= passed_) return;
  blocks_all_ = false;
  passed_ = mark;
  for (auto& write : std::exchange(held_, {})) {
    if (blocks(write.first)) {
      held_.push_back(std::move(write));
    } else if (const Hold release = write.second.lock()) {
      (*release)(has_failed);
    }
  }
}

}  // namespace steward::gateway
