#include "server/runtime/old_clients.h"

#include <algorithm>
#include <utility>

#include "wire/schema.h"
#include "wire/sessions.h"

namespace steward::runtime {
namespace {

// Whether the frame is an update, or a query other than the probe for the epoch.
bool is_update_or_read(BytesView frame) {
  constexpr std::size_t kMostProbeBytes = 32;
  const std::uint32_t kind = wire::first_field(frame);
  if (kind != wire::ClientMessage::kQueryFieldNumber) {
    return kind == wire::ClientMessage::kUpdateFieldNumber;
  }
  wire::ClientMessage message;
  return frame.size() > kMostProbeBytes || !message.ParseFromString(Bytes(frame)) ||
         message.query().id() != wire::kEpochProbeId;
}

}  // namespace

OldClients::OldClients(std::shared_ptr<const crypto::KeyDirectory> keys) : keys_(std::move(keys)) {}

// Silence says nothing about an operator, because a snapshot keeps spare connections open.
void OldClients::on_open(net::ClientConnectionId connection, const Bytes& key, Duration now) {
  const auto index =
      static_cast<std::size_t>(std::ranges::find(keys_->clients, key) - keys_->clients.begin());
  if (index >= std::min(keys_->clients.size(), keys_->client_names.size())) return;
  const Duration old_from = keys_->is_operator(key) ? Duration::max() : now + kLongestSilence;
  const std::lock_guard lock(mutex_);
  suspects_[connection] = {keys_->client_names[index], old_from};
}

void OldClients::on_frame(net::ClientConnectionId connection, BytesView frame) {
  const std::lock_guard lock(mutex_);
  const auto suspect = suspects_.find(connection);
  if (suspect == suspects_.end()) return;
  if (is_update_or_read(frame)) {
    suspect->second.old_from = Duration::min();
  } else {
    suspects_.erase(suspect);
  }
}

void OldClients::on_closed(net::ClientConnectionId connection) {
  const std::lock_guard lock(mutex_);
  suspects_.erase(connection);
}

std::set<std::string> OldClients::names(Duration now) const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> names;
  for (const auto& [connection, suspect] : suspects_) {
    if (suspect.old_from <= now) names.insert(suspect.name);
    if (names.size() > kMostNames) names.erase(std::prev(names.end()));
  }
  return names;
}

}  // namespace steward::runtime
