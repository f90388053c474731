#include "gateway/connection/watched_keys.h"

#include "service/request/reply.h"
#include "service/request/watch.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kBytesBesideKey = 16;

}  // namespace

bool WatchedKeys::expect(const kv::Command& watch) {
  for (int i = 1; i < watch.args_size(); ++i) {
    if (versions_.contains(watch.args(i))) continue;
    if (versions_.size() == kv::kMaxWatchedByClient) return false;
    versions_[watch.args(i)] = 0;
    bytes_ += watch.args(i).size() + kBytesBesideKey;
  }
  return true;
}

// A key that is watched again keeps its first version.
kv::Value WatchedKeys::take(const kv::Command& watch, const kv::Value& versions) {
  const auto keys = static_cast<std::size_t>(watch.args_size() - 1);
  if (versions.bulk().size() != keys * sizeof(std::uint64_t)) {
    fail();
    return versions;
  }
  for (std::size_t i = 0; i < keys; ++i) {
    std::uint64_t& version = versions_[watch.args(static_cast<int>(i) + 1)];
    if (version == 0) version = read_u64(versions.bulk(), i * sizeof version);
  }
  kv::Value reply;
  kv::set_ok(reply);
  return reply;
}

void WatchedKeys::add_to(kv::Request& request) const {
  for (const auto& [key, version] : versions_)
    request.add_watches(kv::Watch{key, version}.encode());
}

}  // namespace steward::gateway
