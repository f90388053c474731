#include "process/installed.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <vector>

#include "crypto/key_files.h"
#include "process/options.h"

namespace steward::process {
namespace {

constexpr const char* kClientFolders = "/etc/steward/client-";

bool is_present(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace

bool has_installed_cluster() { return is_present(kInstalledClusterFile); }

std::string installed_client_keys(const std::string& client) {
  const std::string of_client = kClientFolders + client;
  const bool is_gateway = client.starts_with("gateway-") && !is_present(of_client);
  return is_gateway ? kServiceFolders + client + "/keys" : of_client;
}

std::string installed_server_keys(ServerId id, bool is_trusted_node) {
  const std::string prefix =
      kServiceFolders + std::string(is_trusted_node ? "trusted-" : "server-");
  std::string numbered = fmt::format("{}{}-{}/keys", prefix, id.site, id.server);
  if (is_present(numbered)) return numbered;
  std::vector<std::string> named;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(kServiceFolders, failed), end;
       !failed && entry != end; entry.increment(failed)) {
    const std::string folder = entry->path() / "keys";
    if (!folder.starts_with(prefix)) continue;
    if (const auto made_as = number_of_server_key(folder); made_as && *made_as == id) {
      named.push_back(folder);
    }
  }
  return named.size() == 1 ? named.front() : numbered;
}

Result<ServerId> number_of_server_key(const std::string& folder) {
  const std::string path = crypto::server_key_path(folder);
  auto facts = crypto::read_key_file_facts(path);
  if (!facts) return facts.error();
  const auto site = whole_number(facts->label["site"]);
  const auto server = whole_number(facts->label["server"]);
  if (!site || !server || *site > UINT32_MAX || *server > UINT32_MAX) {
    return bad_input(path + " is not the key of a server");
  }
  return ServerId{static_cast<SiteId>(*site), static_cast<ServerIndex>(*server)};
}

Error advise_on_installed_keys(Error error, const std::string& directory) {
  if (!directory.starts_with(kClientFolders) && !directory.starts_with(kServiceFolders)) {
    return error;
  }
  if (error.code == ErrorCode::kPermission) {
    error.message += "; run the command as root or as the owner of that folder";
  } else if (error.code == ErrorCode::kNotFound) {
    error.message +=
        "; run the command on the machine that has this key, or name another key "
        "folder with --keys";
  }
  return error;
}

}  // namespace steward::process
