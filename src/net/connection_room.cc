#include "net/connection_room.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "common/process_limits.h"

namespace steward::net {

OpenFiles count_open_files() {
  OpenFiles files{.limit = open_files_limit()};
  std::error_code failed;
  std::filesystem::directory_iterator entry("/proc/self/fd", failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    ++files.open;
  }
  if (failed) files.open = failed == std::errc::too_many_files_open ? files.limit : files.limit / 2;
  return files;
}

ConnectionRoom room_within(const ConnectionRoom& wanted, OpenFiles files, std::size_t connections) {
  static constexpr std::size_t kFewest = 4;
  const std::size_t others = files.open - std::min(files.open, connections);
  const std::size_t kept = others + std::min(kSpareFiles, files.limit / 2);
  std::size_t left = files.limit - std::min(files.limit, kept);
  const auto take = [&left](std::size_t most, std::size_t share) {
    const std::size_t taken = std::min(most, std::max(kFewest, left / share));
    left -= std::min(left, taken);
    return taken;
  };
  ConnectionRoom room;
  room.handshakes = take(wanted.handshakes, 4);
  room.operators = take(wanted.operators, 8);
  room.clients = take(wanted.clients, 1);
  room.is_cut_by_files = room.clients < wanted.clients;
  return room;
}

}  // namespace steward::net
