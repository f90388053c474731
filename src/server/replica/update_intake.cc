#include "server/replica/update_intake.h"

#include "server/ordering/updates.h"
#include "server/replica/client_requests.h"
#include "server/state/counters.h"
#include "wire/limits.h"

namespace steward::replica {

// A write would end a restore. Its client sends it again, and so waits for the restore.
void UpdateIntake::on_update(step::ConnectionId connection, const verify::CheckedUpdate& update,
                             ordering::Ordering& ordering) {
  const site::UpdateKey key = ordering::key_of(update);
  if (answers_.answer_executed(connection, key, update.origin)) return;
  if (execution_.has_ended()) return;  // Its client sends it again in the next epoch.
  if (!update.restores && execution_.holds_back(update.encoded)) {
    return box_.count(state::counters::kHeldBackByRestore);
  }
  execution_.prefetcher().expect(update.encoded);
  const bool is_kept = ordering.submit(update);
  if (!is_barrier(update)) answers_.asked(key, is_kept);
  if (!is_kept && !execution_.settled(key)) tell_full(connection, key, box_);
}

// A few names could otherwise cost gigabytes of results. The client asks again for the others.
void UpdateIntake::on_inquiry(step::ConnectionId connection, const wire::Inquiry& inquiry,
                              ordering::Ordering& ordering) {
  std::size_t result_bytes = 0;
  const auto is_answered = [&](const site::UpdateKey& key, std::size_t bytes) {
    if (result_bytes >= limits::kMaxResultBytes) return true;
    if (answers_.answer_executed(connection, key, inquiry.origin())) {
      result_bytes += box_.output().to_clients.back().message.reply().result().size();
      return true;
    }
    if (bytes > kLargestBarrier) answers_.asked(key, ordering.holds(key));
    return execution_.has_ended() || execution_.settled(key);
  };
  tell_holdings(connection, inquiry, is_answered, ordering, box_);
}

}  // namespace steward::replica
