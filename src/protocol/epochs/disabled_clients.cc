#include "protocol/epochs/disabled_clients.h"

#include <algorithm>

namespace steward::epochs {
namespace {

const wire::ListedClient* find_disabled(const Epoch& epoch, BytesView key) {
  for (const wire::ListedClient& client : epoch.listed.clients()) {
    if (client.role() == wire::ROLE_DISABLED && client.key() == key) return &client;
  }
  return nullptr;
}

}  // namespace

std::set<Bytes> disabled_clients(const Epoch& epoch) {
  std::set<Bytes> keys;
  for (const wire::ListedClient& client : epoch.listed.clients()) {
    if (client.role() == wire::ROLE_DISABLED) keys.insert(client.key());
  }
  return keys;
}

std::optional<std::uint32_t> disabled_since(const Chain& chain, BytesView key) {
  const auto is_before = [key](const EpochPtr& one) { return find_disabled(*one, key) == nullptr; };
  const auto first = std::ranges::partition_point(chain.epochs(), is_before);
  if (first == chain.epochs().end()) return std::nullopt;
  return (*first)->number;
}

Status check_not_disabled(const Epoch& epoch, BytesView key) {
  const wire::ListedClient* client = find_disabled(epoch, key);
  if (client == nullptr) return {};
  return Error{ErrorCode::kPermission,
               "client '" + client->name() +
                   "' has been disabled: use another key, which an operator can make with "
                   "`steward client add`"};
}

}  // namespace steward::epochs
