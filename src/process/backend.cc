#include "process/backend.h"

#include <memory>
#include <utility>

#include "common/log.h"
#include "process/chain_file.h"

namespace steward::process {

connect::ClusterBackendOptions backend_of(const OwnClient& own, SiteId site) {
  connect::ClusterBackendOptions out;
  out.config = own.config();
  out.site = site;
  out.seed = Bytes(own.signer->copy_secret_seed().view());
  out.signer = own.signer;
  out.directory = own.chain.current().keys;
  out.chain = own.chain;
  out.on_new_epoch = [files = own.files](const epochs::Chain& chain) {
    if (const Status saved = files.save(chain); !saved) {
      log::warning("{}; copy a newer {} here before all servers that it lists are gone",
                   saved.error().message, chain_path(files.cluster_file));
    }
  };
  return out;
}

}  // namespace steward::process
