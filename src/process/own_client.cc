#include "process/own_client.h"

#include <algorithm>
#include <utility>

#include "crypto/key_files.h"
#include "process/chain_file.h"
#include "process/member_poll.h"

namespace steward::process {
namespace {

Status check_listed(const OwnClient& client, const std::string& name) {
  const Bytes key = client.signer->public_key();
  if (client.keys().is_client(key)) return {};
  const auto& listed = client.chain.current().listed.clients();
  if (std::ranges::count(listed, key, &wire::ListedClient::key) > 0) {
    return Error{ErrorCode::kPermission,
                 "client '" + name + "' has been disabled: use another key"};
  }
  return Error{ErrorCode::kUnavailable, "no server that answers knows client '" + name +
                                            "': see `steward client list`, or copy a newer " +
                                            chain_path(client.cluster_file) +
                                            " from an operator's machine"};
}

}  // namespace

Result<OwnClient> load_client(const std::string& cluster_file, const std::string& keys,
                              const std::string& name, const crypto::Unlock& unlock) {
  auto chain = load_chain(cluster_file, keys);
  if (!chain) return chain.error();
  const auto folder = crypto::find_client_folder(keys, name);
  if (!folder) return folder.error();
  const epochs::Epoch& first = *chain->epochs().front();
  auto key = crypto::load_client_key(*folder, {first.config.name, *first.keys}, unlock);
  if (!key) return key.error();
  if (key->name != name) {
    return bad_input(crypto::client_key_path(*folder) + " is the key of client '" + key->name +
                     "', not of '" + name + "': see --client");
  }
  OwnClient client{cluster_file, std::move(*chain), std::move(key->signer)};
  if (!check_listed(client, name)) follow_cluster(client);
  if (Status listed = check_listed(client, name); !listed) return listed.error();
  return client;
}

void follow_cluster(OwnClient& client) {
  const std::uint32_t before = client.chain.current().number;
  MemberPoll(*client.signer, /*is_server=*/false).follow(client.chain);
  if (client.chain.current().number > before) (void)save_chain(client.cluster_file, client.chain);
}

}  // namespace steward::process
