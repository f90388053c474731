#include "process/supervised_server.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "process/monitor/server_report.h"
#include "process/monitoring.h"

namespace steward::process {

std::string subject_of(const OwnServer& server) {
  const auto seat = server.seat();
  if (!seat) return "a new server, which waits for a change that adds it";
  return fmt::format("{} in epoch {}{}", seat->epoch->member(seat->id).label(), seat->epoch->number,
                     seat->is_current ? "" : ", which is not the current one");
}

void publish_to(Supervisor& supervisor, runtime::ServerHostOptions& options) {
  if (!supervisor.is_present()) return;
  monitor::Pages& pages = supervisor.pages();
  options.on_stuck = [&pages, next = std::move(options.on_stuck)](const auto& stuck) {
    report_stuck(stuck, pages);
    if (next) next(stuck);
  };
  const auto config = std::make_shared<const ClusterConfig>(options.config);
  options.publish = [&pages, config, next = std::move(options.publish)](
                        wire::StatusReply status, metrics::Samples latencies) {
    auto readiness = [config, status] {
      return monitor::Report{{}, monitor::why_not_ready(*config, status)};
    };
    pages.publish(std::move(readiness), monitor::Pages::Clock::now());
    if (next) next(std::move(status), std::move(latencies));
  };
}

Status check_data_link(const std::string& data) {
  // systemd sets this variable for a unit with StateDirectory=.
  if (::secure_getenv("STATE_DIRECTORY") == nullptr) return {};
  std::error_code is_no_link;
  const std::filesystem::path link = std::filesystem::read_symlink(data, is_no_link);
  if (is_no_link || ::access(data.c_str(), W_OK) == 0) return {};
  const std::string why = std::generic_category().message(errno);
  const auto target = (std::filesystem::path(data).parent_path() / link).lexically_normal();
  return bad_input(fmt::format(
      "{0} is a symbolic link to {1}, where this unit cannot write ({2}); mount that directory in "
      "place of the link, or give it to the unit's user and add BindPaths={1} to the unit with "
      "`systemctl edit`",
      data, target.string(), why));
}

}  // namespace steward::process
