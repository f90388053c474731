// The operators' requests that are for the process and not for its server: the update-to-time
// index, and cutting emulated links.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "crypto/key_directory.h"
#include "net/links.h"
#include "server/runtime/passages.h"
#include "steward/state_machine.h"
#include "storage/loss_record.h"

namespace steward::runtime {

class OperatorRequests {
 public:
  // All references outlive this object. `folder` is that of the store, or empty. A trusted
  // node has no `service`. `losses` learns when the file of the index is lost.
  OperatorRequests(const ClusterConfig& config, const crypto::KeyDirectory& directory,
                   const StateMachine* service, std::string folder,
                   storage::LossRecord* losses = nullptr);

  // --- Any thread may call these.

  bool handles(const wire::ClientMessage& request) const;
  // The error is the reason for which the request is rejected.
  Status check_sender(const Bytes& key, const wire::ClientMessage& request) const;
  Result<wire::ClientMessage> cut(const Bytes& key, const wire::CutRequest& request,
                                  net::Links& links) const;

  // --- Only the protocol thread may call these, because they read the service.

  // Begins the index, once the service holds its state. Later calls do nothing.
  void open_index();
  // Precedes each step, and notes the updates of the second that has ended.
  void before_step();
  void note_updates();
  wire::ClientMessage index_reply(const wire::PassagesRequest& request);

 private:
  const ClusterConfig& config_;
  const crypto::KeyDirectory& directory_;
  const StateMachine* const service_;
  const std::string folder_;
  storage::LossRecord* const losses_;
  std::optional<Passages> index_;  // only with accountability
  std::uint64_t second_ = 0;       // of the last step
};

}  // namespace steward::runtime
