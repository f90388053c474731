// Asks the members of a cluster a question and waits for their answers, for a process that runs
// nothing else meanwhile. Connections are kept from one question to the next. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "common/time.h"
#include "crypto/ed25519.h"
#include "epochs/chain.h"
#include "wire/client.pb.h"

namespace steward::process {

class MemberPoll {
 public:
  using Answers = std::map<Bytes, wire::ClientMessage>;  // by the member's key

  // `is_server`: the key is that of a server, which may only ask EpochRequests.
  MemberPoll(const crypto::Ed25519Signer& key, bool is_server);
  ~MemberPoll();
  MemberPoll(const MemberPoll&) = delete;
  MemberPoll& operator=(const MemberPoll&) = delete;

  // It returns when all have answered or failed, when `is_enough` says so, or after `timeout`.
  Answers ask(const std::vector<epochs::Member>& members, const wire::ClientMessage& question,
              Duration timeout, const std::function<bool(const Answers&)>& is_enough = {});
  std::map<Bytes, wire::EpochReply> ask(const std::vector<epochs::Member>& members,
                                        const wire::EpochRequest& request, Duration timeout);

  // For a client: extends the chain until its last epoch has no member that knows a later one.
  void follow(epochs::Chain& chain);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::process
