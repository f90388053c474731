#include "common/process_limits.h"

#include <fmt/core.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace steward {
namespace {

// Containers may allow a billion files, and some programs that we start close every one of them.
constexpr rlim_t kEnoughFiles = 1 << 20;

rlimit limit_of(int resource) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::getrlimit(resource, &limit);
  return limit;
}

void raise_limit(int resource, rlim_t enough) {
  rlimit limit = limit_of(resource);
  limit.rlim_cur = std::max(limit.rlim_cur, std::min(limit.rlim_max, enough));
  ::setrlimit(resource, &limit);
}

bool mentions(std::string_view text, int error) {
  return text.find(std::generic_category().message(error)) != std::string_view::npos;
}

}  // namespace

std::uint64_t raise_process_limits() {
  raise_limit(RLIMIT_NOFILE, kEnoughFiles);
  raise_limit(RLIMIT_NPROC, RLIM_INFINITY);
  return open_files_limit();
}

std::uint64_t open_files_limit() { return limit_of(RLIMIT_NOFILE).rlim_cur; }

std::optional<std::string> explain_file_limit(std::string_view error) {
  if (mentions(error, ENFILE)) {
    return "this machine has reached its limit on open files: raise the sysctl fs.file-max";
  }
  if (!mentions(error, EMFILE)) return std::nullopt;
  return fmt::format(
      "this process has reached its limit of {} open files: raise `ulimit -Hn`, LimitNOFILE= of "
      "systemd, or --ulimit nofile of the container",
      open_files_limit());
}

std::optional<std::string> explain_limit(std::string_view exception) {
  if (!mentions(exception, EAGAIN)) return explain_file_limit(exception);
  const rlim_t tasks = limit_of(RLIMIT_NPROC).rlim_cur;
  return fmt::format(
      "cannot start a thread, because a limit on tasks is reached or memory is short: raise "
      "`ulimit -Hu` (now {}), TasksMax= of systemd, or --pids-limit of the container",
      tasks == RLIM_INFINITY ? "unlimited" : std::to_string(tasks));
}

}  // namespace steward
