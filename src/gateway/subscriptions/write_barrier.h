// Holds the writes of a gateway back until the cluster has ordered the changes of subscriptions
// that came before them (docs/protocols/messages.md#writes-after-a-subscription). Later changes
// hold a write only after on_repeated(). It does no I/O and reads no clock. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace steward::gateway {

class WriteBarrier {
 public:
  using Mark = std::uint64_t;  // the number of changes up to some moment
  // It learns whether the changes have failed for lack of an answer, and may call no method.
  using Release = std::function<void(bool has_failed)>;
  // Dropping it cancels the call.
  using Hold = std::shared_ptr<Release>;

  // A flood of changes needs many registrations. A write waits for at most so many that begin after
  // its mark, so that subscribers cannot starve writers.
  static constexpr std::size_t kMaxRegistrations = 4;

  void note_change() { ++noted_; }
  Mark mark() const { return noted_; }
  bool blocks(Mark mark) const { return mark > passed_ || blocks_all_; }
  // The barrier blocks this mark. Writes that are released together keep the order of these calls.
  [[nodiscard]] Hold hold(Mark mark, Release release);

  // These follow the registrations, of which one is under way at a time.
  void on_begun(bool carries_all_changes);
  void on_confirmed();
  // Servers postpone a registration if other updates have spent the key's budget of work. Earlier
  // pipelines could do so in every batch, so their writes now wait too, until some changes pass.
  void on_repeated() { blocks_all_ = noted_ > passed_; }
  // A failure ends all pending changes, including those that were not sent yet.
  void on_failed() { pass(noted_, true); }
  // No registration is under way, and none is needed.
  void on_idle() { pass(noted_, false); }

 private:
  void pass(Mark mark, bool has_failed);

  Mark noted_ = 0;
  Mark passed_ = 0;
  std::deque<Mark> begun_;  // the marks at which the last registrations began
  bool carries_all_changes_ = false;
  bool blocks_all_ = false;
  std::vector<std::pair<Mark, std::weak_ptr<Release>>> held_;
};

}  // namespace steward::gateway
