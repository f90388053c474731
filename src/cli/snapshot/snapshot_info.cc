#include "cli/snapshot/snapshot_info.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <nlohmann/json.hpp>

namespace steward::cli {
namespace {

std::string snapshot_time(UnixMs time) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(static_cast<std::time_t>(time / 1000)));
}

}  // namespace

std::string to_text(const SnapshotInfo& info, const crypto::Digest& state) {
  nlohmann::ordered_json json = {{"taken_at", snapshot_time(info.taken_at)},
                                 {"taken_at_ms", info.taken_at},
                                 {"bytes", info.size.bytes}};
  if (info.size.keys) json["keys"] = *info.size.keys;
  json["history"] = to_hex(info.history);
  const std::string checksum = crypto::sha256_parts({state.view(), json.dump()}).hex();
  json["checksum"] = checksum;
  return json.dump(2) + "\n";
}

std::optional<SnapshotInfo> parse_snapshot_info(std::string_view text,
                                                const crypto::Digest& state) try {
  const auto json = nlohmann::ordered_json::parse(text, [](int depth, auto, auto&) {
    return depth < 2;  // Deep nesting would exhaust the stack.
  });
  SnapshotInfo info;
  info.taken_at = json.at("taken_at_ms");
  info.size.bytes = json.at("bytes");
  if (json.contains("keys")) info.size.keys = json.at("keys").get<std::uint64_t>();
  info.history = from_hex(json.at("history").get<std::string>()).value_or("");
  if (info.taken_at > kLatestTime || to_text(info, state) != text) return std::nullopt;
  return info;
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

std::string describe_snapshot(const SnapshotSize& size, const std::optional<SnapshotInfo>& info) {
  std::string text = fmt::format("Size: {} bytes", size.bytes);
  if (size.keys) text += fmt::format(", {} key{}", *size.keys, *size.keys == 1 ? "" : "s");
  text += " (counted in the signed state)\n";
  if (!info) return text + "Taken: unknown (the snapshot has no info.json)\n";
  return text + fmt::format("Taken: {} (by the operator's clock; no signature covers it)\n",
                            snapshot_time(info->taken_at));
}

}  // namespace steward::cli
