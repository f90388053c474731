#include "runtime/open_updates.h"

namespace steward::runtime {

OpenUpdates::Time OpenUpdates::open(const site::UpdateKey& key, std::size_t bytes, Time now) {
  Client& client = clients_[key.client];
  client.updates.emplace(std::pair(key.session, key.timestamp), Update{now + lease_, bytes});
  client.bytes += bytes;
  if (!is_full(client)) return now;
  std::erase_if(client.updates, [&](const auto& entry) {
    if (entry.second.until > now) return false;
    client.bytes -= entry.second.bytes;
    return true;
  });
  return is_full(client) ? now + lease_ : now;
}

bool OpenUpdates::close(const site::UpdateKey& key) {
  Client& client = clients_[key.client];
  const bool was_full = is_full(client);
  while (const auto one = client.updates.extract({key.session, key.timestamp})) {
    client.bytes -= one.mapped().bytes;
  }
  return was_full && !is_full(client);
}

}  // namespace steward::runtime
