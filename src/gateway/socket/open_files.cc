#include "gateway/socket/open_files.h"

#include <algorithm>
#include <string>

#include "common/log.h"
#include "common/process_limits.h"
#include "wire/limits.h"

namespace steward::gateway {
Result<std::uint32_t> make_room_for(std::uint32_t clients, std::size_t servers) {
  // For the servers, the log, and what a process has open by itself.
  const std::uint64_t others = std::max(servers, limits::kMaxServersPerSite) + 32;
  const std::uint64_t needed = clients + others;
  const std::uint64_t limit = raise_process_limits();
  if (limit >= needed) return clients;
  if (limit <= others) {
    return Error{ErrorCode::kIo, "only " + std::to_string(limit) +
                                     " files may be open at once, which leaves none for clients: "
                                     "raise `ulimit -n` to " +
                                     std::to_string(needed)};
  }
  const auto room = static_cast<std::uint32_t>(limit - others);
  log::warning(
      "maxclients is {}, not {}: only {} files may be open at once. For more raise `ulimit -n` "
      "(with "
      "systemd: LimitNOFILE) to {}",
      room, clients, limit, needed);
  return room;
}

}  // namespace steward::gateway
