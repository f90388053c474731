#include "process/daemon.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <cstdlib>

#include "common/log.h"

namespace steward::process {
namespace {

sigset_t stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  sigaddset(&set, SIGRTMIN);  // of stop_waiting; it is delivered after the other two
  return set;
}

}  // namespace

void add_log_options(Verb verb, LogFlags& flags) {
  verb.add_option("--log-file", flags.file,
                  fmt::format("Log to this file instead of standard error. The file is rotated\n"
                              "at {} MiB, and {} old files are kept",
                              log::kMaxFileBytes >> 20, log::kOldFiles));
  verb.add_flag("--verbose", flags.verbose, "Log more detail");
}

Status open_log(const LogFlags& flags, const std::string& name) {
  return log::configure(flags.verbose ? log::Level::kDebug : log::Level::kInfo, name, flags.file);
}

void outlive_signals() {
  // What they stand for is seen where it is written.
  for (const int signal : {SIGPIPE, SIGXFSZ, SIGUSR2}) std::signal(signal, SIG_IGN);
  struct sigaction reopen {};
  reopen.sa_handler = [](int) { log::reopen(); };
  reopen.sa_flags = SA_RESTART;
  for (const int signal : {SIGHUP, SIGUSR1}) sigaction(signal, &reopen, nullptr);
}

void notify_systemd(std::string_view assignment) {
  const char* const variable = ::secure_getenv("NOTIFY_SOCKET");
  const std::string_view name = variable == nullptr ? "" : variable;
  sockaddr_un address{};
  const bool is_abstract = name.starts_with('@');
  if (!(is_abstract || name.starts_with('/')) || name.size() >= sizeof(address.sun_path)) return;
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path, name.size());
  if (is_abstract) address.sun_path[0] = '\0';
  const int sender = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (sender < 0) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  ::sendto(sender, assignment.data(), assignment.size(), MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&address), size);
  ::close(sender);
}

void say_ready() { notify_systemd("READY=1"); }

void block_stop_signals() {
  const sigset_t set = stop_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

bool wait_for_stop_signal() {
  const sigset_t set = stop_signals();
  int signal = 0;
  while (sigwait(&set, &signal) != 0) {
  }
  return signal != SIGRTMIN;
}

bool wait_for_stop_signal(Duration at_most) {
  const sigset_t set = stop_signals();
  const timespec limit{at_most / 1s, std::chrono::nanoseconds(at_most % 1s).count()};
  const int signal = sigtimedwait(&set, nullptr, &limit);
  return signal > 0 && signal != SIGRTMIN;
}

void stop_waiting() { kill(getpid(), SIGRTMIN); }

}  // namespace steward::process
