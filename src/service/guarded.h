// An opt-in interface for a service that has access rules (docs/protocols/permissions.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "common/bytes.h"

namespace steward {

// The names of the clients, by their public keys. A key never changes its name.
using ClientNames = std::map<Bytes, std::string, std::less<>>;

class Guarded {
 public:
  virtual ~Guarded() = default;

  // Servers call it before any request.
  virtual void name_clients(ClientNames names) = 0;
  // Whether the key's rule allows it to see all that a snapshot or the graph would show.
  virtual bool may_read_everything(BytesView client) const = 0;
  // How many commands and subscriptions this instance has refused. It is no part of the state.
  virtual std::uint64_t refusals() const = 0;
};

}  // namespace steward
