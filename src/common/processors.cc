#include "common/processors.h"

#include <sched.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <thread>
#include <vector>

namespace steward {
namespace {

constexpr std::size_t kNoQuota = std::numeric_limits<std::size_t>::max();

// The part of the hierarchy below the cgroup `top` appears at `directory`.
struct CgroupMount {
  bool is_v2 = false;
  std::filesystem::path top;
  std::string directory;
};

bool lists_cpu_controller(const std::string& names) {
  return ("," + names + ",").find(",cpu,") != std::string::npos;
}

// The kernel writes white space and backslashes as a backslash and three octal digits.
std::string unescape_mount_path(std::string path) {
  for (std::size_t at = 0; at + 4 <= path.size(); ++at) {
    if (path[at] != '\\') continue;
    const char* digits = path.data() + at + 1;
    int code = 0;
    if (std::from_chars(digits, digits + 3, code, 8).ptr == digits + 3) {
      path.replace(at, 4, 1, static_cast<char>(code));
    }
  }
  return path;
}

// Returns the mounts that can hold a quota. proc(5) describes the fields.
std::vector<CgroupMount> cpu_cgroup_mounts(const std::string& root) {
  std::vector<CgroupMount> mounts;
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string skipped, top, directory, type, options;
    fields >> skipped >> skipped >> skipped >> top >> directory;
    while (fields && skipped != "-") fields >> skipped;
    fields >> type >> skipped >> options;
    if (type == "cgroup2" || (type == "cgroup" && lists_cpu_controller(options))) {
      mounts.push_back(
          {type == "cgroup2", unescape_mount_path(top), root + unescape_mount_path(directory)});
    }
  }
  return mounts;
}

// The path is empty if the process has no cgroup of that version.
std::filesystem::path own_cpu_cgroup(const std::string& root, bool is_v2) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string hierarchy, controllers, path;
    std::getline(fields, hierarchy, ':');
    std::getline(fields, controllers, ':');
    std::getline(fields, path);
    if (is_v2 ? hierarchy == "0" : lists_cpu_controller(controllers)) return path;
  }
  return {};
}

// Returns 0 unless the next word is a positive number. That covers "max" and "-1", which mean that
// there is no quota.
std::size_t read_quota_number(std::istream& file) {
  std::string word;
  file >> word;
  const char* begin = word.data();
  const char* end = begin + word.size();
  std::size_t number = 0;
  return std::from_chars(begin, end, number).ptr == end ? number : 0;
}

std::size_t quota_of_cgroup(const std::filesystem::path& directory, bool is_v2) {
  std::ifstream file(directory / (is_v2 ? "cpu.max" : "cpu.cfs_quota_us"));
  const std::size_t quota = read_quota_number(file);
  if (!is_v2) file = std::ifstream(directory / "cpu.cfs_period_us");
  const std::size_t period = read_quota_number(file);
  return quota == 0 || period == 0 ? kNoQuota : (quota - 1) / period + 1;
}

// A container sees its own cgroup as the top of the mount, with or without a cgroup namespace.
std::size_t least_quota_in(const CgroupMount& mount, const std::filesystem::path& own) {
  const std::filesystem::path below = own.lexically_relative(mount.top);
  if (below.empty() || *below.begin() == "..") return kNoQuota;  // The mount shows other cgroups.
  std::filesystem::path directory = mount.directory;
  std::size_t least = quota_of_cgroup(directory, mount.is_v2);
  for (const std::filesystem::path& name : below) {
    directory /= name;
    least = std::min(least, quota_of_cgroup(directory, mount.is_v2));
  }
  return least;
}

std::size_t processors_in_affinity_mask() {
  std::array<cpu_set_t, 8> mask{};  // One set holds 1,024 processors, and Linux allows 8,192.
  if (::sched_getaffinity(0, sizeof mask, mask.data()) != 0) {
    return std::thread::hardware_concurrency();
  }
  return static_cast<std::size_t>(CPU_COUNT_S(sizeof mask, mask.data()));
}

}  // namespace

std::size_t usable_processors() {
  static const std::size_t processors = limit_by_cgroups(processors_in_affinity_mask(), "");
  return processors;
}

std::size_t limit_by_cgroups(std::size_t processors, const std::string& root) {
  for (const CgroupMount& mount : cpu_cgroup_mounts(root)) {
    processors = std::min(processors, least_quota_in(mount, own_cpu_cgroup(root, mount.is_v2)));
  }
  return std::max<std::size_t>(processors, 1);
}

}  // namespace steward
