#pragma once

#include <cstdint>

#include "service/audit/account.h"

namespace steward::audit {

// The last update that wrote or deleted a record.
struct LastWrite {
  static constexpr std::uint64_t kDeleted = std::uint64_t{1} << 63;

  std::uint64_t record = 0;  // its hash
  std::uint64_t by = 0;      // the update, with kDeleted if that deleted the record

  Node update() const { return by & ~kDeleted; }
  // A deletion that is settled need not be remembered.
  bool is_over(const Account& account) const {
    return (by & kDeleted) != 0 && account.is_settled(update());
  }
};

}  // namespace steward::audit
