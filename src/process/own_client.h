// A client's key, with the newest configuration of its cluster that the process knows.
#pragma once

#include <memory>
#include <string>

#include "crypto/ed25519.h"
#include "crypto/secret_file.h"
#include "process/chain_file.h"

namespace steward::process {

struct OwnClient {
  ChainFiles files;
  epochs::Chain chain;
  std::shared_ptr<const crypto::Ed25519Signer> signer;
  // follow_cluster() sets this error if servers of another cluster version leave no quorum.
  Status version_status = {};

  const ClusterConfig& config() const { return chain.current().config; }
  const crypto::KeyDirectory& keys() const { return *chain.current().keys; }
};

// `keys` is the client's folder, or the ceremony's directory with that folder in it. It asks the
// servers for newer configurations only if the files do not list this client yet.
Result<OwnClient> load_client(const std::string& cluster_file, const std::string& keys,
                              const std::string& name, const crypto::Unlock& unlock);

// Asks the servers, and saves what they add to the chain if the file can be written.
void follow_cluster(OwnClient& client);

// The site that a gateway or a program has been told to use. Its number must keep its meaning, so
// the sites that changes have added follow those of the cluster file.
struct ClientSite {
  SiteConfig listed;  // in the last epoch that had it
  SiteId id = 0;      // in the current epoch; the first site takes the place of a removed one
};
Result<ClientSite> find_client_site(const epochs::Chain& chain, const std::string& name_or_number);

}  // namespace steward::process
