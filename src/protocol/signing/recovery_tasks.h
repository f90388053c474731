// Decides which jobs one server has to run for the share recoveries of its site
// (share_recovery.h), and starts each of them once. It keeps nothing durable. Not thread-safe.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "protocol/signing/jobs.h"
#include "protocol/signing/share_recovery.h"

namespace steward::site {

class RecoveryTasks {
 public:
  explicit RecoveryTasks(ServerIndex self) : self_(self) {}

  // For a server that has a share of the current epoch: deals and parts for the others.
  void help(const ShareRecovery& recovery, const SigningKeys& keys, std::vector<SigningJob>& jobs);
  // For a server whose request has been ordered: an attempt to combine the parts. `own` is the
  // content of its share file.
  void combine(const ShareRecovery& recovery, const crypto::SitePublicKeyPtr& key,
               const crypto::SiteKeySharePtr& own, std::vector<SigningJob>& jobs);

 private:
  // A message's basis, and a count that grows when the same job is of use again.
  using Task = std::pair<Bytes, std::size_t>;

  bool is_new(ServerIndex asker, const Task& task);

  ServerIndex self_;
  std::map<ServerIndex, Task> started_;  // the last one for each asker
};

}  // namespace steward::site
