#include "sim/gateways/virtual_host.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "service/access/access_rule.h"

namespace steward::sim {

void VirtualHost::post(Task task) {
  ready_.push_back(std::move(task));
  if (ready_.size() == 1) run_ready();
}

// Each task is an event, so that a gateway which spins exhausts the budget of its run.
void VirtualHost::run_ready() {
  events_.after(std::clamp<Duration>(thaws_at_ - events_.now(), 0s, 200ms), [this] {
    if (events_.now() < thaws_at_) return run_ready();
    ready_.front()();
    ready_.pop_front();
    if (!ready_.empty()) run_ready();
  });
}

void VirtualHost::post_after(Duration delay, Task task) {
  events_.after(std::max<Duration>(delay, 0s),
                [this, task = std::move(task)]() mutable { post(std::move(task)); });
}

gateway::Host::Timer VirtualHost::after(Duration delay, Task task) {
  auto timer = std::make_shared<Task>(std::move(task));
  post_after(delay, [weak = std::weak_ptr(timer)] {
    if (const auto due = weak.lock()) (*due)();
  });
  return timer;
}

void VirtualHost::find_hash(Bytes password, std::vector<Bytes> hashes,
                            std::function<void(const Bytes&)> done) {
  const auto right = std::ranges::find(hashes, BytesView(password), kv::credential_of);
  post_after(random_.between(10ms, 200ms),
             std::bind_front(std::move(done), right == hashes.end() ? Bytes() : *right));
}

}  // namespace steward::sim
