#include "process/backend.h"

#include <chrono>
#include <memory>
#include <utility>

namespace steward::process {

gateway::ClusterBackendOptions backend_of(const ClusterConfig& config, SiteId site, OwnClient own) {
  gateway::ClusterBackendOptions out;
  out.config = config;
  out.site = site;
  out.seed = Bytes(own.key.signer->copy_secret_seed().view());
  out.signer = std::move(own.key.signer);
  out.directory = std::make_shared<crypto::KeyDirectory>(std::move(own.cluster.directory));
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  out.first_session =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::nanoseconds>(now).count());
  return out;
}

}  // namespace steward::process
