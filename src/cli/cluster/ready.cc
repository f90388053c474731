#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "cli/client/presentable.h"
#include "cli/commands.h"
#include "net/http/client.h"
#include "process/exit_code.h"
#include "process/monitor/endpoint.h"
#include "process/supervisor.h"

namespace steward::cli {
namespace {

constexpr Duration kProbeTimeout = 3s;
constexpr Duration kProbePause = 250ms;

// systemctl works without a D-Bus daemon. Its patterns match only the units that are loaded, so the
// command also names those that are enabled.
constexpr const char* kShowUnits =
    "systemctl show --all --property=Id,ActiveState,UnitFileState,StatusText,ExecMainStatus -- "
    "'steward-*@*.service' $(systemctl show --property=Wants --value steward.target 2>/dev/null) "
    "2>&1";

struct ReadyFlags {
  std::string http;
  std::uint32_t timeout_s = 0;
};

struct Readiness {
  int exit_code = process::kExitOk;
  std::vector<std::string> lines;
};

Readiness probe_port(const ServerConfig& address, const std::string& as_given) {
  const auto response = http::get(address.host, address.port, "/ready", kProbeTimeout);
  if (!response) {
    return {process::kExitNoConnection,
            {fmt::format("nothing answers at {} ({}); is the process running with that --http?",
                         as_given, response.error().message)}};
  }
  const std::string said = response->body.substr(0, response->body.find('\n'));
  if (response->status == 200 && said == "ready") return {process::kExitOk, {said}};
  if (said.starts_with("not ready")) return {process::kExitUnhealthy, {presentable(said)}};
  return {process::kExitNoConnection,
          {fmt::format("something other than Steward's probes answers at {} (HTTP status {})",
                       as_given, response->status)}};
}

using UnitProperties = std::map<std::string, std::string>;

// Returns Steward's units by name.
Result<std::map<std::string, UnitProperties>> show_units() {
  // NOLINTNEXTLINE(bugprone-command-processor): the command is a constant.
  std::FILE* const pipe = ::popen(kShowUnits, "re");
  if (pipe == nullptr) return Error{ErrorCode::kUnavailable, "cannot run systemctl"};
  std::string text;
  std::array<char, 4096> buffer{};
  while (std::fgets(buffer.data(), buffer.size(), pipe) != nullptr) text += buffer.data();
  if (::pclose(pipe) != 0) {
    return Error{ErrorCode::kUnavailable, presentable(text.substr(0, text.find('\n')))};
  }
  std::map<std::string, UnitProperties> units;
  UnitProperties unit;
  std::istringstream lines(text + "\n");
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t equals = line.find('='); equals != std::string::npos) {
      unit[line.substr(0, equals)] = line.substr(equals + 1);
    }
    if (!line.empty()) continue;
    const std::string name = unit["Id"];
    if (name.starts_with("steward-server@") || name.starts_with("steward-trusted@") ||
        name.starts_with("steward-gateway@")) {
      units[name] = unit;
    }
    unit.clear();
  }
  return units;
}

std::string unit_status(const std::string& state, const std::string& status) {
  if (state != "active") return status.empty() ? state : state + ", " + status;
  return status.empty() ? "its program reports no status; ask it with --http" : status;
}

Readiness probe_units() {
  auto units = show_units();
  if (!units) {
    return {process::kExitNoConnection,
            {"cannot ask systemd (" + units.error().message + "); name a process with --http"}};
  }
  Readiness found;
  bool any_runs = false;
  for (auto& [name, unit] : *units) {
    const std::string& state = unit["ActiveState"];
    const std::string& status = unit["StatusText"];
    if (state == "inactive" && !unit["UnitFileState"].starts_with("enabled")) continue;
    found.lines.push_back(name + ": " + unit_status(state, status));
    // A removed server will never be ready, and nobody needs it.
    if (unit["ExecMainStatus"] == std::to_string(process::kExitRemovedUnderUnits)) continue;
    any_runs = any_runs || state == "active" || state == "activating";
    if (state != "active" || !status.starts_with(process::kReadyStatus)) {
      found.exit_code = process::kExitUnhealthy;
    }
  }
  if (!any_runs) {
    found.exit_code = process::kExitNoConnection;
    found.lines.emplace_back(
        "no server or gateway runs as a unit on this host; start one, or name a process with "
        "--http");
  }
  return found;
}

int wait_until_ready(const ReadyFlags& flags) {
  const auto address = monitor::parse_address(flags.http);
  if (!flags.http.empty() && !address) return process::report(address.error());
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(flags.timeout_s);
  while (true) {
    const Readiness found = flags.http.empty() ? probe_units() : probe_port(*address, flags.http);
    if (found.exit_code == process::kExitOk || std::chrono::steady_clock::now() >= deadline) {
      fmt::print("{}\n", fmt::join(found.lines, "\n"));
      return found.exit_code;
    }
    std::this_thread::sleep_for(kProbePause);
  }
}

}  // namespace

void add_ready(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<ReadyFlags>();
  const process::Verb verb = app.add_subcommand(
      "ready",
      "Check whether this host's servers and gateways are ready.\n"
      "It needs no key. It asks systemd about all of Steward's units that are enabled or\n"
      "started, except removed servers. The exit code is 0 if all are ready, 5 if one is\n"
      "not, and 2 if nothing answers. The output gives the reason. To pace a restart:\n"
      "  systemctl restart steward-server@0-2 && steward ready --timeout 60");
  verb.add_option("--http", flags->http,
                  "Ask /ready of the process with this --http instead: HOST:PORT, or\n"
                  "PORT on the loopback")
      .not_empty();
  verb.add_option("--timeout", flags->timeout_s,
                  "Keep asking for this many seconds. By default it asks once");
  verb.callback([flags, &exit_code] { exit_code = wait_until_ready(*flags); });
}

}  // namespace steward::cli
