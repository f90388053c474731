#include "server/runtime/store_claim.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "server/runtime/agreed_settings.h"

namespace steward::runtime {
namespace {

constexpr const char* kKey = "o";
constexpr const char* kKeyOfMore = "a";

Bytes encode(const Settings& lines) {
  Bytes out;
  for (const auto& [name, value] : lines) out += name + " = " + value + "\n";
  return out;
}

// The value that `claim` has for a name; empty: none.
std::string find(const Bytes& claim, const std::string& name) {
  const std::string start = name + " = ";
  std::size_t at = claim.starts_with(start) ? 0 : claim.find("\n" + start);
  if (at == Bytes::npos) return "";
  at = claim.find(start, at) + start.size();
  return claim.substr(at, claim.find('\n', at) - at);
}

// What to do if the store lacks a key. Those of release 0.1 lack kKeyOfMore.
enum class IfAbsent : std::uint8_t { kWrite, kAccept };

// The first `owner` lines say whose the store is.
Status claim(storage::Store& store, const std::string& path, const char* key, const Settings& lines,
             std::size_t owner, IfAbsent if_absent) {
  const Bytes wanted = encode(lines);
  const auto stored = store.scan(key);
  if (!stored) return stored.error();
  if (stored->empty()) {
    return if_absent == IfAbsent::kWrite ? store.write({{{key, wanted}}, {}}, true) : Status();
  }
  const Bytes& claim = stored->front().second;
  if (claim == wanted) return {};
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto& [name, value] = lines[i];
    const std::string there = find(claim, name);
    if (there == value) continue;
    if (i < owner) {
      return bad_input(
          fmt::format("the data in {} is that of {} {}, and this is {}", path, name, there, value));
    }
    return bad_input(
        fmt::format("the data in {} was made with {} = {}, and the cluster file now makes that {}: "
                    "put it back; "
                    "see 'Change settings or protocols' in docs/changing.md",
                    path, name, there, value));
  }
  return bad_input("the data in " + path + " was made with another cluster file");
}

Status claim_for_first_member(storage::Store& store, const std::string& path,
                              const ClusterConfig& config, BytesView cluster_id, ServerId self,
                              IfAbsent if_absent) {
  Settings lines = {{"cluster", to_hex(cluster_id)}, {"server", to_string(self)}};
  const std::size_t owner = lines.size();
  for (auto& line : agreed_settings(config)) lines.push_back(std::move(line));
  if (const Status own = claim(store, path, kKey, lines, owner, if_absent); !own) return own;
  const Settings more = more_agreed_settings(config);
  return more.empty() ? Status() : claim(store, path, kKeyOfMore, more, 0, if_absent);
}

Status claim_for_later_member(storage::Store& store, const std::string& path, BytesView cluster_id,
                              BytesView identity, IfAbsent if_absent) {
  const Settings lines = {{"cluster", to_hex(cluster_id)}, {"server", to_hex(identity)}};
  return claim(store, path, kKey, lines, lines.size(), if_absent);
}

}  // namespace

Status claim_store(storage::Store& store, const std::string& path, const ClusterConfig& config,
                   BytesView cluster_id, ServerId self) {
  return claim_for_first_member(store, path, config, cluster_id, self, IfAbsent::kWrite);
}

Status claim_store(storage::Store& store, const std::string& path, BytesView cluster_id,
                   BytesView identity) {
  return claim_for_later_member(store, path, cluster_id, identity, IfAbsent::kWrite);
}

Result<Bytes> owner_of_store(storage::Store& store, const std::string& path,
                             const ClusterConfig& config, const crypto::KeyDirectory& keys) {
  const Bytes cluster_id = keys.cluster_id().str();
  const auto stored = store.scan(kKey);
  if (!stored) return stored.error();
  const std::string name = stored->empty() ? "" : find(stored->front().second, "server");
  if (const auto identity = from_hex(name); identity && !identity->empty()) {
    const Status ours =
        claim_for_later_member(store, path, cluster_id, *identity, IfAbsent::kAccept);
    return ours ? Result<Bytes>(*identity) : ours.error();
  }
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    for (ServerIndex server = 0; server < config.sites[site].members(); ++server) {
      const ServerId id{site, server};
      if (to_string(id) != name) continue;
      const Status ours =
          claim_for_first_member(store, path, config, cluster_id, id, IfAbsent::kAccept);
      return ours ? Result<Bytes>(keys.sites.at(site).member(server)) : ours.error();
    }
  }
  return bad_input("the data in " + path + " is that of no server in the cluster file");
}

}  // namespace steward::runtime
