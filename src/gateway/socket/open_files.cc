#include "gateway/socket/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <string>

#include "common/log.h"
#include "wire/limits.h"

namespace steward::gateway {
Result<std::uint32_t> make_room_for(std::uint32_t clients, std::size_t servers) {
  // For the servers, the log, and what a process has open by itself.
  const rlim_t others = std::max(servers, limits::kMaxServersPerSite) + 32;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return clients;
  const rlim_t needed = clients + others;
  if (limit.rlim_cur < needed) {
    const rlimit raised{std::min(needed, limit.rlim_max), limit.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  if (limit.rlim_cur >= needed) return clients;
  if (limit.rlim_cur <= others) {
    return Error{ErrorCode::kIo, "only " + std::to_string(limit.rlim_cur) +
                                     " files may be open at once, which leaves none for clients: "
                                     "raise `ulimit -n` to " +
                                     std::to_string(needed)};
  }
  const auto room = static_cast<std::uint32_t>(limit.rlim_cur - others);
  log::warning(
      "maxclients is {}, not {}: only {} files may be open at once. For more raise `ulimit -n` "
      "(with "
      "systemd: LimitNOFILE) to {}",
      room, clients, limit.rlim_cur, needed);
  return room;
}

}  // namespace steward::gateway
