#include "process/installed.h"

#include <fmt/format.h>
#include <unistd.h>

namespace steward::process {
namespace {

constexpr const char* kClientFolders = "/etc/steward/client-";
constexpr const char* kServiceFolders = "/var/lib/steward/";

bool is_present(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace

bool has_installed_cluster() { return is_present(kInstalledClusterFile); }

std::string installed_client_keys(const std::string& client) {
  const std::string of_client = kClientFolders + client;
  const bool is_gateway = client.starts_with("gateway-") && !is_present(of_client);
  return is_gateway ? kServiceFolders + client + "/keys" : of_client;
}

std::string installed_server_keys(ServerId id, bool is_trusted_node) {
  return fmt::format("{}{}-{}-{}/keys", kServiceFolders, is_trusted_node ? "trusted" : "server",
                     id.site, id.server);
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
