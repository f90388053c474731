// A server, a gateway or a client, with its files in an archive or on a machine. The paths are
// those that the units of packaging/systemd expect, relative to the root directory.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "crypto/ed25519.h"
#include "protocol/epochs/chain.h"

namespace steward::cli {

inline constexpr const char* kSettingsDirectory = "etc/steward";
// Keys of services are not under /etc, because a server rewrites its share.
inline constexpr const char* kHomesDirectory = "var/lib/steward";
inline constexpr const char* kUnitsDirectory = "etc/systemd/system";
inline constexpr const char* kWantedDirectory = "etc/systemd/system/steward.target.wants";
inline constexpr const char* kNameDropIn = "20-name.conf";

struct Party {
  std::string kind;                        // "server", "trusted", "gateway" or "client"
  std::string instance;                    // of its unit, or a client's name
  std::map<std::string, Bytes> keys = {};  // the files of its key folder, by name
  // Its env file. An archive without one only adds files to the key folder of an installed server.
  std::string environment = {};

  bool is_client() const { return kind == "client"; }
  bool is_member() const { return kind == "server" || kind == "trusted"; }
  std::string folder() const { return kind + "-" + instance; }
  std::string key_folder() const;
  std::string unit() const { return "steward-" + kind + "@" + instance + ".service"; }
  std::string unit_template() const {
    return "/usr/lib/systemd/system/steward-" + kind + "@.service";
  }
  std::string name_drop_in(const std::string& name) const;

  // These are empty if it lacks the file or the variable.
  BytesView key_file(const std::string& name) const;
  std::string variable(const std::string& name) const;
  // Null if its secret key is missing, damaged or encrypted.
  std::unique_ptr<crypto::Ed25519Signer> signer() const;
};

// The party whose `folder()` this is.
std::optional<Party> party_of_folder(const std::string& folder);

// These have no keys yet. `http` is the value of --http, or empty. A member of epoch 0 has the
// instance SITE-SERVER, and any other has its permanent name.
Party member_party(const epochs::Epoch& first, const epochs::Member& member,
                   const std::string& http);
Party gateway_party(const std::string& client, const std::string& site, std::uint32_t port,
                    const std::string& http);

// Epoch 0, from the contents of a cluster file and of cluster.pub.
Result<epochs::Chain> first_epoch_from(const std::string& cluster_file, BytesView public_keys);
std::optional<Bytes> cluster_id_of(const Party& party);
// The name of a key or share that is malformed, or does not fit the party's cluster.pub. Only the
// form is checked if the file is encrypted, or was made for a change, which cluster.pub predates.
std::optional<std::string> damaged_secret_of(const Party& party);

// The permanent name of a server. It is the instance if neither the chain nor the files tell.
std::string permanent_name(const epochs::Chain& chain, const Party& party);
// That member in the last epoch that had it.
std::optional<epochs::Member> last_known_member(const epochs::Chain& chain,
                                                const std::string& name);

}  // namespace steward::cli
