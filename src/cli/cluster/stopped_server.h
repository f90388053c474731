// Reads the data directory of a server that is not running, and changes nothing in it.
#pragma once

#include <memory>
#include <string>

#include "server/replica/server.h"
#include "steward/cluster_config.h"
#include "storage/store.h"

namespace steward::cli {

// Fails if a server is running on it, if it holds no server's data, or if its log is damaged.
Result<std::unique_ptr<storage::Store>> open_stopped_store(const std::string& data);

// The key-value service after everything that the server's log records as committed.
class StoppedServer {
 public:
  // `keys` is any folder with the cluster's public keys.
  static Result<StoppedServer> open(const ClusterConfig& config, const std::string& keys,
                                    const std::string& data);

  Sequence executed() const { return server_->executed(); }
  bool keeps_graph() const { return service_->account().has_value(); }
  Result<Bytes> query(BytesView payload) const;  // fails where the records are damaged

 private:
  std::unique_ptr<storage::Store> store_;
  std::unique_ptr<replica::Server> server_;
  const StateMachine* service_ = nullptr;  // the server's
};

}  // namespace steward::cli
