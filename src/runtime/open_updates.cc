#include "runtime/open_updates.h"

#include <algorithm>

namespace steward::runtime {

OpenUpdates::Time OpenUpdates::open(const site::UpdateKey& key, std::size_t bytes, Time now) {
  Client& client = clients_[key.client];
  client.updates.emplace(std::pair(key.session, key.timestamp), Update{now + lease_, bytes});
  client.bytes += bytes;
  const Time next = std::max(now, client.repeats_paid);
  if (!is_full(client)) return next;
  std::erase_if(client.updates, [&](const auto& entry) {
    if (entry.second.until > now) return false;
    client.bytes -= entry.second.bytes;
    return true;
  });
  return is_full(client) ? now + lease_ : next;
}

std::optional<OpenUpdates::Time> OpenUpdates::close(const site::UpdateKey& key, bool executed,
                                                    Time now) {
  Client& client = clients_[key.client];
  const bool was_full = is_full(client);
  const Duration fee = lease_ / share_.repeats;
  while (const auto one = client.updates.extract({key.session, key.timestamp})) {
    client.bytes -= one.mapped().bytes;
    if (!std::exchange(executed, false)) {
      client.repeats_paid = std::max(client.repeats_paid, now - lease_) + fee;
    }
  }
  if (!was_full || is_full(client)) return std::nullopt;
  return std::max(now, client.repeats_paid);
}

}  // namespace steward::runtime
