#include "cli/install/party.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <set>
#include <sstream>

#include "cli/memory_file.h"
#include "common/text_file.h"
#include "config/address.h"
#include "crypto/key_file_io.h"
#include "crypto/key_files.h"

namespace steward::cli {
namespace {

std::string numbered_instance(ServerId id) { return fmt::format("{}-{}", id.site, id.server); }

std::string options_line(const std::string& http) {
  return fmt::format("OPTIONS=\"{}{}\"\n", http.empty() ? "" : "--http ", http);
}

// The members that had the numbers of this instance when they joined, and whose keys are of the
// same kind. A replacement that was installed by hand has the instance of its predecessor.
std::set<std::string> names_with_numbers_of(const epochs::Chain& chain, const Party& party) {
  const BytesView key = party.key_file("server.key");
  const bool has_joined = crypto::is_joining_key(MemoryFile(key).path());
  std::set<Bytes> seen;
  std::set<std::string> names;
  for (const epochs::EpochPtr& epoch : chain.epochs()) {
    for (const epochs::Member& member : epoch->members()) {
      const bool is_new = seen.insert(member.key).second;
      const bool fits = key.empty() || has_joined == (epoch->number > 0);
      if (is_new && fits && numbered_instance(member.id) == party.instance) {
        names.insert(member.name());
      }
    }
  }
  return names;
}

// It is empty unless the JSON object has such a field in hexadecimal.
Bytes hex_field_of(BytesView content, const char* name) {
  const auto file = nlohmann::json::parse(content, nullptr, /*allow_exceptions=*/false);
  const auto text = file.find(name);
  if (text == file.end() || !text->is_string()) return {};
  return from_hex(text->get<std::string>()).value_or("");
}

bool is_sound_secret(const Party& party, const std::string& name,
                     const crypto::ClusterKeys& cluster) {
  const MemoryFile file(party.key_file(name));
  const auto facts = crypto::read_key_file_facts(file.path());
  if (!facts) return false;
  if (facts->is_protected) return true;
  if (name == "site.share") {
    const auto share = crypto::ShareFile::open(file.path(), cluster, {});
    return share && numbered_instance((*share)->server()) == party.instance;
  }
  if (name.ends_with(".share")) return !hex_field_of(party.key_file(name), "share").empty();
  const auto signer = party.signer();
  if (!signer) return false;
  return crypto::is_joining_key(file.path()) || cluster.directory.is_client(signer->public_key()) ||
         cluster.directory.find_server(signer->public_key()).has_value();
}

}  // namespace

std::string Party::key_folder() const {
  return is_client() ? fmt::format("{}/{}", kSettingsDirectory, folder())
                     : fmt::format("{}/{}/keys", kHomesDirectory, folder());
}

std::string Party::name_drop_in(const std::string& name) const {
  return fmt::format("[Unit]\nDescription=Steward {} {}\n",
                     kind == "trusted" ? "trusted node" : "server", name);
}

BytesView Party::key_file(const std::string& name) const {
  const auto found = keys.find(name);
  return found == keys.end() ? BytesView() : BytesView(found->second);
}

std::string Party::variable(const std::string& name) const {
  std::istringstream lines(environment);
  std::string value;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(name + "=")) value = line.substr(name.size() + 1);
  }
  return value;
}

std::unique_ptr<crypto::Ed25519Signer> Party::signer() const {
  const BytesView file = key_file(is_member() ? "server.key" : "client.key");
  auto signer = crypto::Ed25519Signer::from_seed(hex_field_of(file, "seed"));
  return signer ? std::move(*signer) : nullptr;
}

std::optional<Party> party_of_folder(const std::string& folder) {
  constexpr std::size_t kLongestInstance = 64 + 9;  // a site's name and a fingerprint
  const auto is_plain = [](char c) { return crypto::is_key_name(std::string(1, c)); };
  const std::size_t dash = folder.find('-');
  if (dash == std::string::npos || !std::ranges::all_of(folder, is_plain)) return std::nullopt;
  Party party{folder.substr(0, dash), folder.substr(dash + 1)};
  if (party.instance.empty() || party.instance.size() > kLongestInstance) return std::nullopt;
  if (!party.is_member() && !party.is_client() && party.kind != "gateway") return std::nullopt;
  return party;
}

Party member_party(const epochs::Epoch& first, const epochs::Member& member,
                   const std::string& http) {
  const auto founder = first.keys->find_server(member.key);
  return {
      member.role == epochs::Role::kTrustedNode ? "trusted" : "server",
      founder ? numbered_instance(*founder) : member.name(),
      {},
      fmt::format("SITE={}\nSERVER={}\nNAME={}\nADDRESS={}\n{}", member.id.site, member.id.server,
                  member.name(), config::address_text(member.address), options_line(http))};
}

Party gateway_party(const std::string& client, const std::string& site, std::uint32_t port,
                    const std::string& http) {
  return {"gateway",
          client.substr(client.find('-') + 1),
          {},
          fmt::format("SITE={}\nHOST=127.0.0.1\nPORT={}\n{}", site, port, options_line(http))};
}

Result<epochs::Chain> first_epoch_from(const std::string& cluster_file, BytesView public_keys) {
  const auto config = parse_cluster_config(decode_text(cluster_file), "cluster.toml");
  if (!config) return config.error();
  auto keys = crypto::load_cluster_keys(MemoryFile(public_keys).path());
  if (!keys) return bad_input("cluster.pub is missing or damaged (" + keys.error().message + ")");
  const auto fits = [](const SiteConfig& site, const crypto::SiteKeys& its) {
    return site.servers.size() == its.servers.size() && site.members() == its.members();
  };
  if (!std::ranges::equal(config->sites, keys->directory.sites, fits)) {
    return bad_input("cluster.pub was made for another cluster file");
  }
  return epochs::Chain(*config, std::make_shared<crypto::KeyDirectory>(std::move(keys->directory)));
}

std::optional<Bytes> cluster_id_of(const Party& party) {
  const auto keys = crypto::load_cluster_keys(MemoryFile(party.key_file("cluster.pub")).path());
  if (!keys) return std::nullopt;
  return Bytes(keys->directory.cluster_id().str());
}

std::optional<std::string> damaged_secret_of(const Party& party) {
  const auto cluster = crypto::load_cluster_keys(MemoryFile(party.key_file("cluster.pub")).path());
  if (!cluster) return "cluster.pub";
  for (const auto& [name, content] : party.keys) {
    const bool is_secret = name.ends_with(".key") || name.ends_with(".share");
    if (is_secret && !is_sound_secret(party, name, *cluster)) return name;
  }
  return std::nullopt;
}

std::string permanent_name(const epochs::Chain& chain, const Party& party) {
  if (const auto signer = party.signer()) {
    const auto seat = chain.seat_of(signer->public_key());
    return seat ? seat->epoch->member(seat->id).name() : party.instance;
  }
  const std::set<std::string> names = names_with_numbers_of(chain, party);
  if (names.size() == 1) return *names.begin();
  return names.contains(party.variable("NAME")) ? party.variable("NAME") : party.instance;
}

std::optional<epochs::Member> last_known_member(const epochs::Chain& chain,
                                                const std::string& name) {
  for (const epochs::EpochPtr& epoch : std::views::reverse(chain.epochs())) {
    if (auto member = epoch->member_named(name)) return member;
  }
  return std::nullopt;
}

}  // namespace steward::cli
