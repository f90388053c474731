// For tests: servers with keys and addresses, and the sentences that name them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/features.h"
#include "crypto/fingerprint.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// The key of server 1.2 is "key 1.2", and its address is "host-1.2:7000".
inline epochs::Epoch epoch_of(ClusterConfig config) {
  auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->rules = kNewestRules;
  for (SiteId id = 0; id < config.sites.size(); ++id) {
    crypto::SiteKeys& of_site = keys->sites.emplace_back();
    const auto add = [&](auto& addresses, auto& identities) {
      for (ServerConfig& address : addresses) {
        const std::string number = to_string(ServerId{id, of_site.members()});
        address = {"host-" + number, 7000};
        identities.push_back("key " + number);
      }
    };
    add(config.sites[id].servers, of_site.servers);
    add(config.sites[id].executors, of_site.executors);
  }
  return {0, std::move(config), std::move(keys), {}};
}

inline epochs::Epoch begun_at_version(std::uint32_t version, epochs::Epoch epoch) {
  auto keys = std::make_shared<crypto::KeyDirectory>(*epoch.keys);
  keys->rules = version;
  epoch.keys = std::move(keys);
  return epoch;
}

// Returns the next epoch, in which the later servers of that site have moved up.
inline epochs::Epoch without_server(epochs::Epoch epoch, ServerId id) {
  auto keys = std::make_shared<crypto::KeyDirectory>(*epoch.keys);
  const auto remove = [id](auto& servers) { servers.erase(servers.begin() + id.server); };
  remove(keys->sites[id.site].servers);
  remove(epoch.config.sites[id.site].servers);
  epoch.keys = std::move(keys);
  ++epoch.number;
  return epoch;
}

// Writes out the servers of epoch_of(), whose sites must be called a, b, c and so on. <1.2> becomes
// name, number and address, [1.2] becomes name and number, and {1.2} becomes the name.
inline std::string named(std::string text) {
  for (std::size_t at = 0; (at = text.find_first_of("<[{", at)) != std::string::npos;) {
    const std::string number = text.substr(at + 1, 3);
    std::string name = crypto::server_name(std::string(1, static_cast<char>(number[0] - '0' + 'a')),
                                           "key " + number);
    if (text[at] != '{') name.append(" (").append(number);
    if (text[at] == '<') name.append(" at host-").append(number).append(":7000");
    if (text[at] != '{') name.append(")");
    text.replace(at, number.size() + 2, name);
  }
  return text;
}

}  // namespace steward::cli
