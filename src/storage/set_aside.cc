#include "storage/set_aside.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "common/bytes.h"
#include "storage/files.h"
#include "storage/store_marker.h"

namespace steward::storage {
namespace {

constexpr BytesView kAsidePrefix = "damaged-";

Result<std::string> make_aside_folder(const std::string& directory) {
  for (int number = 1;; ++number) {
    std::string folder = directory + "/" + std::string(kAsidePrefix) + std::to_string(number);
    if (::mkdir(folder.c_str(), 0700) == 0) return folder;
    if (errno != EEXIST) return system_error("cannot create the directory " + folder, errno);
  }
}

// The files by which a store is recognised go last: its logs and tables, and then its marker.
int turn_to_move(const std::filesystem::path& file) {
  if (file.filename() == StoreMarker::kName) return 2;
  return file.extension() == ".log" || file.extension() == ".sst" ? 1 : 0;
}

}  // namespace

bool is_set_aside(const std::string& name) {
  return name.starts_with(kAsidePrefix) && name.size() > kAsidePrefix.size() &&
         name.find_first_not_of("0123456789", kAsidePrefix.size()) == std::string::npos;
}

bool was_set_aside(const std::string& directory) {
  std::error_code failed;
  std::filesystem::directory_iterator entry(directory, failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    if (is_set_aside(entry->path().filename())) return true;
  }
  return false;
}

namespace {

Result<std::vector<std::filesystem::path>> files_to_move(const std::string& directory) {
  std::vector<std::filesystem::path> files;
  std::error_code failed;
  std::filesystem::directory_iterator entry(directory, failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    const std::string name = entry->path().filename();
    if (!is_set_aside(name) && name != "lost+found") files.push_back(entry->path());
  }
  if (failed) return system_error("cannot list " + directory, failed.value());
  return files;
}

}  // namespace

Result<std::string> set_aside(const std::string& directory) {
  const auto lock = lock_directory(directory);
  if (!lock) return lock.error();
  const auto files = files_to_move(directory);
  if (!files) return files.error();
  auto folder = make_aside_folder(directory);
  if (!folder) return folder.error();
  give_to_owner_of(directory, *folder);
  for (int turn = 0; turn <= turn_to_move(StoreMarker::kName); ++turn) {
    for (const std::filesystem::path& file : *files) {
      if (turn_to_move(file) != turn) continue;
      if (::rename(file.c_str(), (*folder / file.filename()).c_str()) != 0) {
        return system_error("cannot move " + file.string() + " into " + *folder, errno);
      }
    }
    for (const std::string& changed : {*folder, directory}) {
      if (Status durable = sync_directory(changed); !durable) return durable.error();
    }
  }
  return folder;
}

}  // namespace steward::storage
