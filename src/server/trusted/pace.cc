#include "server/trusted/pace.h"

#include "common/probe.h"

namespace steward::trusted {

bool Pace::holds_back(Sequence ordered, std::optional<Sequence> executed) {
  if (!executed || ordered <= *executed + kMostLag) {
    waited_at_.reset();
    return false;
  }
  // Only a new height counts, because a faulty executor can move the position back and forth.
  if (!waited_at_ || *executed > *waited_at_) {
    probe<"trusted node waits for its executors">();
    waited_at_ = executed;
    timer_.restart(kPatience);
  }
  return timer_.is_running();
}

}  // namespace steward::trusted
