#include "gateway/connection/outstanding_pops.h"

#include <algorithm>
#include <utility>

#include "gateway/host.h"

namespace steward::gateway {

connect::Backend::Callback OutstandingPops::add(std::optional<OrderedPop> pop, Duration now,
                                                Callback done) {
  // A request that was held back counts from the beginning of that wait.
  auto next = pops_.end();
  while (next != pops_.begin() && std::prev(next)->sent_at > now) --next;
  const auto place = pops_.insert(next, Entry{std::move(pop), now, std::move(done)});
  return while_alive(this, std::bind_front(&OutstandingPops::on_answer, this, place));
}

void OutstandingPops::on_answer(std::list<Entry>::iterator place, Result<connect::Answer> answer) {
  const Entry entry = std::move(*place);
  pops_.erase(place);
  std::optional<PoppedElements> popped;
  if (answer) {
    note_progress();
    if (entry.pop) popped = PoppedElements::in(answer->result, *entry.pop);
  } else if (answer.error().code == ErrorCode::kOutsideWindow) {
    note_progress();
  } else if (entry.pop && answer.error().code == ErrorCode::kUnknown) {
    returns_->note_loss(entry.pop->most_elements, answer.error().message);
  }
  if (entry.done) return entry.done(std::move(answer), std::move(popped));
  if (popped) returns_->add(*std::move(popped));
}

void OutstandingPops::tick(Duration now, Duration deadline) {
  ticked_at_ = now;
  is_stalled_ =
      !pops_.empty() && now - std::max(pops_.front().sent_at, progress_at_) >= kStalledAfter;
  if (is_stalled_) probe_cluster();
  returns_->retry();
  // A callback may add a pop, but none is removed before a later event.
  for (Entry& entry : pops_) {
    if (now - entry.sent_at < deadline) break;
    const Callback done = std::exchange(entry.done, nullptr);
    if (!done) continue;
    const std::string outlook =
        entry.pop ? "the gateway returns whatever this pop may still take, so you can repeat it"
                  : "it may have been executed, or may be yet";
    done(Error{ErrorCode::kUnknown, "the cluster did not answer in time: " + outlook},
         std::nullopt);
  }
}

// Otherwise one pop that is never answered would hold up all others for good, as it could after the
// servers have gone back to an older state. This update changes nothing.
void OutstandingPops::probe_cluster() {
  if (std::exchange(is_probing_, true)) return;
  kv::Request request;
  request.set_wants_memory(true);
  const auto done = [this](const Result<connect::Answer>& answer) {
    is_probing_ = false;
    if (answer) note_progress();
  };
  backend_.submit(request.SerializeAsString(), false, while_alive(this, done));
}

void OutstandingPops::note_progress() {
  progress_at_ = ticked_at_;
  is_stalled_ = false;
}

}  // namespace steward::gateway
