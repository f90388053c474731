#include "crypto/key_files.h"

#include <algorithm>
#include <filesystem>

#include "common/features.h"
#include "crypto/key_document.h"
#include "crypto/key_file_io.h"
#include "crypto/site_scheme.h"
#include "crypto/version_entry.h"

namespace steward::crypto {
namespace {

using nlohmann::json;

// The first without, the second with "rules", the third with an id that covers all of it, the
// fourth with executors, the fifth with auditors or several required operators. Stored key folders
// have all five.
constexpr char kClusterFormat[] = "steward cluster keys 2";
constexpr char kClusterFormatWithRules[] = "steward cluster keys 3";
constexpr char kClusterFormatCovered[] = "steward cluster keys 4";
constexpr char kClusterFormatWithExecutors[] = "steward cluster keys 5";
constexpr char kClusterFormatWithRoles[] = "steward cluster keys 6";
constexpr char kServerFormat[] = "steward server key 2";
// A server's key has this format if its cluster.pub has a version entry.
constexpr char kServerFormatWithVersion[] = "steward server key 3";
constexpr char kClientFormat[] = "steward client key 2";
constexpr char kJoiningServerFormat[] = "steward joining server key 1";
constexpr char kJoiningClientFormat[] = "steward joining client key 1";

Status read_public_keys(const json& list, std::vector<Bytes>& keys) {
  for (const json& server : list) {
    const std::string* text = server.get_ptr<const std::string*>();
    const std::optional<Bytes> public_key = text != nullptr ? from_hex(*text) : std::nullopt;
    if (!public_key || public_key->size() != kEd25519PublicKeyBytes) {
      return bad_input("a server's key must be 64 hexadecimal digits");
    }
    keys.push_back(*public_key);
  }
  return {};
}

Result<SiteKeys> read_site(const json& entry) {
  const std::string* scheme = text_at(entry, "scheme");
  const std::optional<Bytes> encoded = hex_at(entry, "key");
  const json* servers = list_at(entry, "servers");
  if (scheme == nullptr || !encoded || servers == nullptr || servers->empty()) {
    return bad_input("a site needs \"scheme\", \"key\" and \"servers\"");
  }
  Result<SitePublicKeyPtr> key = decode_site_key(*scheme, *encoded);
  if (!key) return key.error();
  SiteKeys site{{}, *key};
  if (Status status = read_public_keys(*servers, site.servers); !status) return status.error();
  const std::uint32_t holders = (*key)->servers();
  if (holders != 0 && holders != site.servers.size()) {
    return bad_input("a site's key is dealt to another number of servers than it lists");
  }
  return site;
}

// Where the id covers all of the file, nothing in a site's entry may be changed unnoticed.
Status read_covered(const json& entry, SiteKeys& site) {
  if (number_at(entry, "threshold") != site.site->threshold() ||
      number_at(entry, "epoch") != site.site->epoch()) {
    return bad_input("a site's \"threshold\" or \"epoch\" is not that of its key");
  }
  if (const json* executors = list_at(entry, "executors")) {
    if (Status status = read_public_keys(*executors, site.executors); !status) return status;
  }
  site.first_key = hex_at(entry, "first_key").value_or(Bytes());
  site.endorsement = hex_at(entry, "endorsement").value_or(Bytes());
  if (site.first_key.empty() || site.is_endorsed()) return {};
  return bad_input("a site's share keys are neither those of the ceremony nor signed by the site");
}

bool covers_rules(std::uint32_t number) { return Rules(number).has(Feature::kRulesInClusterId); }

const char* format_of(const KeyDirectory& directory) {
  if (directory.has_further_roles()) return kClusterFormatWithRoles;
  if (directory.has_executors()) return kClusterFormatWithExecutors;
  if (directory.covered_name) return kClusterFormatCovered;
  return covers_rules(directory.rules) ? kClusterFormatWithRules : kClusterFormat;
}

const char* server_format_of(const KeyDirectory& directory) {
  return needs_version_entry(directory) ? kServerFormatWithVersion : kServerFormat;
}

Status read_clients(const json& entries, ClusterKeys& keys) {
  for (const json& entry : entries) {
    const std::string* name = text_at(entry, "name");
    const std::optional<Bytes> public_key = hex_at(entry, "key");
    if (name == nullptr || !public_key || public_key->size() != kEd25519PublicKeyBytes) {
      return bad_input("a client needs \"name\" and \"key\" of 64 hexadecimal digits");
    }
    if (!is_key_name(*name)) return bad_input("the name of a client is no plain name");
    keys.directory.client_names.push_back(*name);
    keys.directory.clients.push_back(*public_key);
    if (flag_at(entry, "operator")) keys.directory.operators.push_back(*public_key);
  }
  return {};
}

// The clients have been read. No older id covers these roles, so no older format has them.
Status read_roles(const json& file, const json& clients, KeyDirectory& directory) {
  for (std::size_t i = 0; i < clients.size(); ++i) {
    if (flag_at(clients[i], "auditor")) directory.auditors.push_back(directory.clients[i]);
  }
  directory.operators_needed = number_at(file, "operators_needed").value_or(0);
  if (directory.operators_needed > 0) return {};
  return bad_input("it needs \"operators_needed\"");
}

// Sees that a secret file belongs to `cluster`.
Result<std::unique_ptr<KeyDocument>> open_identity(const std::string& path, const char* format,
                                                   const ClusterKeys& cluster,
                                                   const Unlock& unlock) {
  Result<OpenedDocument> opened = open_document(path, format, unlock);
  if (!opened) return opened.error();
  const std::string* id = text_at(opened->document->value(), "cluster_id");
  if (id == nullptr || *id != cluster.directory.cluster_id().hex()) {
    return malformed(path, "it belongs to another cluster than \"" + cluster.cluster + "\"");
  }
  return std::move(opened->document);
}

Result<std::unique_ptr<Ed25519Signer>> read_signer(const KeyDocument& document,
                                                   const std::string& path,
                                                   std::optional<BytesView> public_key) {
  const std::optional<SecretBytes> seed = secret_at(document.value(), "seed");
  if (!seed) return malformed(path, "its \"seed\" is missing or not hexadecimal");
  Result<std::unique_ptr<Ed25519Signer>> signer = Ed25519Signer::from_seed(seed->view());
  if (!signer) return malformed(path, signer.error().message);
  if (public_key && (*signer)->public_key() != *public_key) {
    return malformed(path, "its secret does not match the public key of the cluster");
  }
  return signer;
}

Status write_secret(const std::string& path, json object, const SealingKeyPtr& protection) {
  const KeyDocument document(std::move(object));
  return write_new_file(path,
                        seal_with(protection, document.label(), document.text().view()).view(),
                        kSecretFileMode);
}

json secret_header(const char* format, const ClusterKeys& cluster, const Ed25519Signer& signer) {
  return {{"format", format},
          {"cluster", cluster.cluster},
          {"cluster_id", cluster.directory.cluster_id().hex()},
          {"seed", to_hex(signer.copy_secret_seed().view())}};
}

Result<std::string> find_folder(const std::string& directory, const std::string& folder,
                                const std::string& file) {
  for (const std::string& candidate : {directory, folder}) {
    std::error_code failed;
    if (std::filesystem::exists(candidate + file, failed)) return candidate;
    if (failed == std::errc::permission_denied) {
      return Error{ErrorCode::kPermission,
                   "cannot look for " + candidate + file + ": this user may not enter its folder"};
    }
  }
  return Error{ErrorCode::kNotFound,
               "no such key: there is neither " + directory + file + " nor " + folder + file};
}

}  // namespace

bool is_key_name(const std::string& name) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name.size() <= 64 &&
         name.find_first_not_of(kAllowed) == std::string::npos;
}

std::string cluster_keys_path(const std::string& folder) { return folder + "/cluster.pub"; }
std::string server_key_path(const std::string& folder) { return folder + "/server.key"; }
std::string share_path(const std::string& folder) { return folder + "/site.share"; }
std::string share_path(const std::string& folder, const SitePublicKey& key) {
  constexpr std::size_t kDigits = 16;
  return folder + "/site-" + sha256(key.identity()).hex().substr(0, kDigits) + ".share";
}
std::string client_key_path(const std::string& folder) { return folder + "/client.key"; }
std::string site_pem_path(const std::string& directory, SiteId site) {
  return directory + "/site-" + std::to_string(site) + ".pem";
}
std::string fingerprints_path(const std::string& directory) {
  return directory + "/fingerprints.txt";
}
std::string server_folder(const std::string& directory, ServerId id) {
  return directory + "/server-" + std::to_string(id.site) + "-" + std::to_string(id.server);
}
std::string client_folder(const std::string& directory, const std::string& name) {
  return directory + "/client-" + name;
}

Result<std::string> find_server_folder(const std::string& directory, ServerId id) {
  return find_folder(directory, server_folder(directory, id), "/server.key");
}
Result<std::string> find_client_folder(const std::string& directory, const std::string& name) {
  return find_folder(directory, client_folder(directory, name), "/client.key");
}

Result<ClusterKeys> load_cluster_keys(const std::string& path) {
  const Result<SecretBytes> content = read_public_file(path);
  if (!content) return content.error();
  Result<std::unique_ptr<KeyDocument>> document =
      KeyDocument::parse(path, content->view(), kClusterFormatWithRoles);
  const bool has_roles = document.ok();
  if (!document) document = KeyDocument::parse(path, content->view(), kClusterFormatWithExecutors);
  if (!document) document = KeyDocument::parse(path, content->view(), kClusterFormatCovered);
  const bool covered = document.ok();
  if (!covered) document = KeyDocument::parse(path, content->view(), kClusterFormatWithRules);
  const bool has_rules = document.ok();
  if (!has_rules) document = KeyDocument::parse(path, content->view(), kClusterFormat);
  if (!document) return document.error();
  const json& value = (*document)->value();
  const std::string* name = text_at(value, "cluster");
  const json* sites = list_at(value, "sites");
  const json* clients = list_at(value, "clients");
  if (name == nullptr || sites == nullptr || clients == nullptr || sites->empty()) {
    return malformed(path, "it needs \"cluster\", \"sites\" and \"clients\"");
  }
  if (!is_key_name(*name)) return malformed(path, "the cluster's name is no plain name");
  ClusterKeys keys{*name, {}};
  if (covered) keys.directory.covered_name = *name;
  for (const json& entry : *sites) {
    Result<SiteKeys> site = read_site(entry);
    if (!site) return malformed(path, site.error().message);
    if (const Status status = covered ? read_covered(entry, *site) : Status(); !status) {
      return malformed(path, status.error().message);
    }
    keys.directory.sites.push_back(std::move(*site));
  }
  if (const Status status = read_clients(*clients, keys); !status) {
    return malformed(path, status.error().message);
  }
  if (const Status status = has_roles ? read_roles(value, *clients, keys.directory) : Status();
      !status) {
    return malformed(path, status.error().message);
  }
  if (has_rules) {
    const std::optional<std::uint32_t> rules = number_at(value, "rules");
    if (!rules || !covers_rules(*rules)) return malformed(path, "it needs \"rules\"");
    if (!Rules(*rules).is_known()) {
      return malformed(path, "its cluster follows rules " + std::to_string(*rules) +
                                 ", and this program knows those up to " +
                                 std::to_string(kNewestRules) + ": use a newer one");
    }
    keys.directory.rules = *rules;
  }
  keys.directory.signatures = std::make_shared<Ed25519Verifier>();
  const std::string* id = text_at(value, "cluster_id");
  if (id == nullptr || *id != keys.directory.cluster_id().hex()) {
    return malformed(path, "its \"cluster_id\" is not that of the keys in it");
  }
  keys.directory = without_version_entry(std::move(keys.directory));
  return keys;
}

bool is_joining_key(const std::string& path) {
  Result<KeyFileFacts> facts = read_key_file_facts(path);
  if (!facts) return false;
  const std::string& format = facts->label["format"];
  return format == kJoiningServerFormat || format == kJoiningClientFormat;
}

Result<ServerIdentity> load_server_identity(const std::string& folder, const ClusterKeys& cluster,
                                            const Unlock& unlock) {
  const std::string path = server_key_path(folder);
  const bool joins = is_joining_key(path);
  const char* format = joins ? kJoiningServerFormat : server_format_of(cluster.directory);
  const auto document = open_identity(path, format, cluster, unlock);
  if (!document) return document.error();
  const json& value = (*document)->value();
  const std::optional<std::uint32_t> site = number_at(value, "site");
  const std::optional<std::uint32_t> server = number_at(value, "server");
  const std::vector<SiteKeys>& sites = cluster.directory.sites;
  if (!site || !server ||
      (!joins && (*site >= sites.size() || *server >= sites[*site].members()))) {
    return malformed(path, "it names a server that the cluster does not have");
  }
  std::optional<BytesView> listed;
  if (!joins) listed = sites[*site].member(*server);
  Result<std::unique_ptr<Ed25519Signer>> signer = read_signer(**document, path, listed);
  if (!signer) return signer.error();
  return ServerIdentity{{*site, *server}, std::move(*signer)};
}

Result<ServerKeys> load_server_keys(const std::string& folder, const ClusterKeys& cluster,
                                    const Unlock& unlock) {
  const std::string path = server_key_path(folder);
  Result<ServerIdentity> identity = load_server_identity(folder, cluster, unlock);
  if (!identity) return identity.error();
  auto& [id, signer] = *identity;
  if (cluster.directory.find_server(signer->public_key()) != id) {
    return malformed(path, "it was made for a change of the cluster, so cluster.pub lacks it");
  }
  if (id.server >= cluster.directory.sites[id.site].servers.size()) {
    return ServerKeys{id, std::move(signer), nullptr, nullptr};
  }
  auto share_file = ShareFile::open(share_path(folder), cluster, unlock);
  if (!share_file) return share_file.error();
  if ((*share_file)->server() != id) {
    return malformed(share_path(folder), "it is the share of server " +
                                             to_string((*share_file)->server()) + ", and the key " +
                                             path + " that of server " + to_string(id));
  }
  SiteKeySharePtr share = (*share_file)->share();
  return ServerKeys{id, std::move(signer), std::move(share), *share_file};
}

Result<ClientKey> load_client_key(const std::string& folder, const ClusterKeys& cluster,
                                  const Unlock& unlock) {
  const std::string path = client_key_path(folder);
  const bool joins = is_joining_key(path);
  const auto document =
      open_identity(path, joins ? kJoiningClientFormat : kClientFormat, cluster, unlock);
  if (!document) return document.error();
  const std::string* name = text_at((*document)->value(), "name");
  const std::vector<std::string>& names = cluster.directory.client_names;
  const auto found =
      name == nullptr || joins ? names.end() : std::find(names.begin(), names.end(), *name);
  if (name == nullptr || (found == names.end() && !joins)) {
    return malformed(path, "it names a client that the cluster does not have");
  }
  const auto index = static_cast<std::size_t>(found - names.begin());
  std::optional<BytesView> listed;
  if (!joins) listed = cluster.directory.clients[index];
  Result<std::unique_ptr<Ed25519Signer>> signer = read_signer(**document, path, listed);
  if (!signer) return signer.error();
  return ClientKey{*name, index, std::move(*signer)};
}

Status write_cluster_keys(const std::string& path, const ClusterKeys& cluster) {
  const KeyDirectory directory = with_version_entry(cluster.directory);
  json sites = json::array();
  for (const SiteKeys& site : directory.sites) {
    json servers = json::array();
    for (const Bytes& server : site.servers) servers.push_back(to_hex(server));
    sites.push_back({{"scheme", site.site->scheme()},
                     {"threshold", site.site->threshold()},
                     {"epoch", site.site->epoch()},
                     {"servers", servers},
                     {"key", to_hex(site.site->encoded())}});
    for (const Bytes& key : site.executors) sites.back()["executors"].push_back(to_hex(key));
    if (site.first_key.empty()) continue;
    sites.back()["first_key"] = to_hex(site.first_key);
    sites.back()["endorsement"] = to_hex(site.endorsement);
  }
  json clients = json::array();
  for (std::size_t i = 0; i < directory.client_names.size(); ++i) {
    clients.push_back({{"name", directory.client_names[i]},
                       {"operator", directory.is_operator(directory.clients[i])},
                       {"key", to_hex(directory.clients[i])}});
    if (directory.is_auditor(directory.clients[i])) clients.back()["auditor"] = true;
  }
  json object = {{"format", format_of(directory)},
                 {"cluster", cluster.cluster},
                 {"cluster_id", directory.cluster_id().hex()},
                 {"sites", sites},
                 {"clients", clients}};
  if (covers_rules(directory.rules)) object["rules"] = directory.rules;
  if (directory.has_further_roles()) object["operators_needed"] = directory.operators_needed;
  return write_new_file(path, object.dump(2) + "\n", kPublicFileMode);
}

Status write_server_key(const std::string& path, const ClusterKeys& cluster, ServerId id,
                        const Ed25519Signer& signer, const SealingKeyPtr& protection) {
  const bool is_listed = cluster.directory.find_server(signer.public_key()).has_value();
  const char* format = is_listed ? server_format_of(cluster.directory) : kJoiningServerFormat;
  json object = secret_header(format, cluster, signer);
  object["site"] = id.site;
  object["server"] = id.server;
  return write_secret(path, std::move(object), protection);
}

Status write_client_key(const std::string& path, const ClusterKeys& cluster,
                        const std::string& name, const Ed25519Signer& signer,
                        const SealingKeyPtr& protection) {
  const bool is_listed = cluster.directory.is_client(signer.public_key());
  json object = secret_header(is_listed ? kClientFormat : kJoiningClientFormat, cluster, signer);
  object["name"] = name;
  return write_secret(path, std::move(object), protection);
}

Result<KeyFileFacts> read_key_file_facts(const std::string& path) {
  const Result<SecretBytes> content = read_public_file(path);
  if (!content) return content.error();
  if (is_sealed(content->view())) {
    Result<SealedLabel> sealed = read_sealed_label(content->view());
    if (!sealed) return Error{sealed.error().code, path + ": " + sealed.error().message};
    return KeyFileFacts{std::move(sealed->label), true, sealed->kind};
  }
  const KeyDocument document(json::parse(content->view(), nullptr, false));
  KeyFileFacts facts{document.label(), false, SecretKind::kPassphrase};
  if (facts.label["format"].rfind("steward ", 0) == 0) return facts;
  return malformed(path, "it is damaged, or not JSON of this program");
}

Status protect_key_file(const std::string& path, const Unlock& unlock,
                        const SealingKeyPtr& protection) {
  // Before anything is changed, or asked for.
  Result<KeyFileFacts> facts = read_key_file_facts(path);
  if (!facts) return facts.error();
  const std::string& format = facts->label["format"];
  if (format.find(" key ") == std::string::npos && format.find(" share ") == std::string::npos) {
    return malformed(path, "it holds no secret, so that there is nothing to protect");
  }
  remove_interrupted_replacement(path);
  const Result<OpenedFile> opened = open_secret_file(path, unlock);
  if (!opened) return opened.error();
  const SecretLabel label =
      KeyDocument(json::parse(opened->content.view(), nullptr, false)).label();
  std::size_t size = 0;
  for (const auto& [name, value] : label) size += name.size() + value.size();
  if (size > kMaxLabelBytes) return malformed(path, "it says more about itself than it should");
  return replace_secret_file(path, seal_with(protection, label, opened->content.view()).view());
}

}  // namespace steward::crypto
