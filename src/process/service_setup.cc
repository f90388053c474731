#include "process/service_setup.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "service/audit/audited_service.h"
#include "service/audit/store_without_graph.h"
#include "service/store/kv_store.h"

namespace steward::process {

kv::HashKey hash_key(const crypto::KeyDirectory& directory) {
  const crypto::Digest digest =
      crypto::sha256_parts({"steward/kv pages", directory.cluster_id().view()});
  kv::HashKey key{};
  std::copy_n(digest.bytes.begin(), key.size(), key.begin());
  return key;
}

std::unique_ptr<StateMachine> make_service(const ClusterConfig& config,
                                           const crypto::KeyDirectory& directory,
                                           std::uint32_t epoch) {
  if (!config.accountability.enabled) {
    return std::make_unique<audit::StoreWithoutGraph>(hash_key(directory));
  }
  auto store = std::make_unique<kv::KvStore>(hash_key(directory));
  return std::make_unique<audit::AuditedService>(
      std::move(store), audit::AuditOptions{config.accountability.history,
                                            config.accountability.memory_bytes, epoch});
}

int run_server(const ServerFlags& flags, const WrapStateMachine& wrap) {
  const auto equip = [&wrap](runtime::ServerHostOptions& options) {
    options.open_server = replica::Server::open;
    const std::uint32_t epoch = options.chain ? options.chain->current().number : 0;
    options.state_machine = make_service(options.config, *options.directory, epoch);
    if (wrap) options.state_machine = wrap(std::move(options.state_machine));
  };
  return run_host(flags, {false, equip});
}

}  // namespace steward::process
