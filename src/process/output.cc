#include "process/output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <string>
#include <system_error>

#include "process/exit_code.h"

namespace steward::process {

void occupy_standard_files() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(file, F_GETFD) >= 0) continue;
    // The other way round, so that using it fails as it did. The lowest free number is this one.
    (void)::open("/dev/null", file == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

void flush_answer() {
  if (std::fflush(stdout) != 0) throw std::system_error(errno, std::generic_category());
}

int finish_answer(int exit_code) {
  const bool failed_before = std::ferror(stdout) != 0;
  if (std::fflush(stdout) != 0) return report_unwritten(errno);
  if (failed_before) return report_unwritten(0);
  // Some file systems say only when a file is closed that they had no room for it.
  const int copy = ::dup(STDOUT_FILENO);
  if (copy >= 0 && ::close(copy) != 0) return report_unwritten(errno);
  return exit_code;
}

int report_unwritten(int error) {
  if (error == EPIPE) {
    std::signal(SIGPIPE, SIG_DFL);
    std::raise(SIGPIPE);
  }
  const std::string why = error == 0 ? "" : ": " + std::generic_category().message(error);
  return report({ErrorCode::kIo, "not all of the answer could be written" + why});
}

Error cannot_write(const std::string& path, int error) {
  return {ErrorCode::kIo, "cannot write " + path + ": " + std::generic_category().message(error)};
}

}  // namespace steward::process
