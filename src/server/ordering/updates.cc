#include "server/ordering/updates.h"

#include <utility>

#include "wire/bulk.h"
#include "wire/limits.h"

namespace steward::ordering {

void send_inquiry(const std::vector<ServerId>& to, wire::Inquiry inquiry, step::Outbox& box,
                  bool overdue) {
  wire::Forward message;
  message.set_overdue(overdue);
  *message.mutable_inquiry() = std::move(inquiry);
  box.send(to, wire::KIND_FORWARD, message);
}

// A large update travels alone, so that nothing waits for it and a repeat of it is recognised.
void send_updates(const std::vector<ServerId>& to, const std::vector<Bytes>& updates,
                  step::Outbox& box, bool overdue) {
  wire::Forward message;
  message.set_overdue(overdue);
  std::size_t bytes = 0;
  const auto flush = [&] {
    if (message.updates_size() > 0) box.send(to, wire::KIND_FORWARD, message);
    message.clear_updates();
    bytes = 0;
  };
  for (const Bytes& update : updates) {
    const bool large = update.size() >= wire::kBulkBytes;
    const bool full =
        static_cast<std::size_t>(message.updates_size()) == limits::kMaxForwardUpdates;
    if (large || full || bytes + update.size() > limits::kMaxBatchBytes) flush();
    bytes += update.size();
    message.add_updates(update);
    if (large) flush();
  }
  flush();
}

}  // namespace steward::ordering
