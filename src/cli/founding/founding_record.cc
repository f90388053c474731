#include "cli/founding/founding_record.h"

#include <fmt/ranges.h>

#include <array>
#include <filesystem>
#include <system_error>
#include <vector>

#include "crypto/key_file_io.h"
#include "protocol/epochs/tickets.h"

namespace steward::cli {
namespace {

constexpr std::string_view kFoundingFormat = "steward-founding-1";

std::array<std::string, 2> record_paths(const process::ChainFiles& files) {
  std::filesystem::path beside = process::chain_path(files.cluster_file);
  return {beside.replace_extension(".founded"), files.key_folder + "/" + kFoundingRecordFile};
}

std::string record_header(const epochs::Chain& chain) {
  return fmt::format("{} {}\n", kFoundingFormat, to_hex(chain.cluster_id()));
}

// The signatures cover the cluster's id, so they decide even if the id in the header is damaged.
Result<std::optional<FoundingRecord>> read_founding_record(const std::string& path,
                                                           const epochs::Chain& chain) {
  std::error_code failed;
  if (!std::filesystem::exists(path, failed) && !failed) return std::optional<FoundingRecord>();
  const auto file = crypto::read_public_file(path);
  if (!file) return file.error();
  const BytesView content = file->view();
  const std::string header = record_header(chain);
  FoundingRecord record{path, {}};
  if (content.size() > header.size() &&
      content.starts_with(header.substr(0, kFoundingFormat.size() + 1)) &&
      record.founding.ParseFromString(Bytes(content.substr(header.size())))) {
    if (epochs::is_complete(chain, record.founding)) return std::optional(record);
    if (!content.starts_with(header)) return std::optional<FoundingRecord>();
  }
  return bad_input(
      fmt::format("{} is damaged or not in the format {}, but it may record that this cluster has "
                  "been founded already: remove it only if the cluster has never run",
                  path, kFoundingFormat));
}

}  // namespace

Result<std::optional<FoundingRecord>> load_founding_record(const process::ChainFiles& files,
                                                           const epochs::Chain& chain) {
  const auto [beside, in_folder] = record_paths(files);
  auto first = read_founding_record(beside, chain);
  if (first && *first) return first;
  auto second = read_founding_record(in_folder, chain);
  return first || (second && *second) ? second : first;
}

Result<std::string> save_founding_record(const process::ChainFiles& files,
                                         const epochs::Chain& chain,
                                         const wire::Founding& founding) {
  const Bytes content = record_header(chain) + founding.SerializeAsString();
  std::vector<std::string> saved;
  std::vector<std::string> failures;
  for (const std::string& path : record_paths(files)) {
    std::error_code ignored;
    std::filesystem::remove(path + ".new", ignored);  // An interrupted command may have left it.
    if (const Status written = crypto::write_new_file(path, content, crypto::kPublicFileMode)) {
      saved.push_back(path);
    } else {
      failures.push_back(written.error().message);
    }
  }
  if (!saved.empty()) return saved.front();
  return bad_input(
      fmt::format("cannot record the founding, so it is not finished ({}): run the command again "
                  "as a user who may write to one of these folders, or with a lasting copy of the "
                  "cluster file in a folder of your own",
                  fmt::join(failures, "; ")));
}

}  // namespace steward::cli
