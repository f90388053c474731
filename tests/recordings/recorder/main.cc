// Records every case with the release that this program is linked to (../README.md).

#include <fmt/format.h>

#include <string>
#include <vector>

#include "recordings/recorder/cases.h"

namespace steward::recordings {
namespace {

std::vector<Recording> record_all(Rules version) {
  std::vector<Recording> recordings;
  for (const auto& cases : {execution_cases(), command_cases(), access_cases(), graph_cases()}) {
    for (const Case& one : cases) {
      if (!version.includes(one.first)) continue;
      Log log(version, one.name, one.settings);
      one.write(log);
      recordings.push_back(log.recording());
    }
  }
  return recordings;
}

Status record_version(const std::string& folder, const std::string& number) {
  for (Rules version = Rules::oldest(); version.is_known(); version = Rules(version.number() + 1)) {
    if (number != std::to_string(version.number())) continue;
    return write_recordings(path_of(folder, version), record_all(version));
  }
  return bad_input(
      fmt::format("this release has the cluster versions 0 to {}, not {}", kNewestRules, number));
}

}  // namespace
}  // namespace steward::recordings

int main(int argc, char** argv) {
  if (argc < 3) {
    fmt::print(stderr, "usage: recorder FOLDER VERSION...\n");
    return 2;
  }
  for (const std::string& number : std::vector<std::string>(argv + 2, argv + argc)) {
    if (const auto status = steward::recordings::record_version(argv[1], number); !status) {
      fmt::print(stderr, "recorder: {}\n", status.error().message);
      return 1;
    }
  }
  return 0;
}
