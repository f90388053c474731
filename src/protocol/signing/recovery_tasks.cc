#include "protocol/signing/recovery_tasks.h"

namespace steward::site {

bool RecoveryTasks::is_new(ServerIndex asker, const Task& task) {
  return std::exchange(started_[asker], task) != task;
}

void RecoveryTasks::help(const ShareRecovery& recovery, const SigningKeys& keys,
                         std::vector<SigningJob>& jobs) {
  for (const auto& [asker, request] : recovery.requests()) {
    wire::RecoveryMessage due;
    due.set_asker(asker);
    due.set_basis(ShareRecovery::help_basis(request));
    if (recovery.has_enough_deals(request)) {
      due.mutable_part();
    } else {
      due.mutable_deal();
    }
    // A deal that came too late is needed after all when a complaint excludes another.
    const Task task{due.basis(), due.has_deal() ? request.faulty.size() : 0};
    if (!recovery.awaits(self_, due) || !is_new(asker, task)) continue;
    if (due.has_deal()) {
      jobs.emplace_back(BlindJob{keys.key, due.basis(), ShareRecovery::blank_deal(request, self_)});
    } else {
      jobs.emplace_back(PartJob{keys, due.basis(), request.recovery});
    }
  }
}

void RecoveryTasks::combine(const ShareRecovery& recovery, const crypto::SitePublicKeyPtr& key,
                            const crypto::SiteKeySharePtr& own, std::vector<SigningJob>& jobs) {
  const ShareRecovery::Request& request = recovery.requests().at(self_);
  if (request.parts.size() < key->threshold()) return;
  if (!is_new(self_, {ShareRecovery::help_basis(request), request.parts.size()})) return;
  jobs.emplace_back(RecoverJob{key, own, request.recovery, request.parts});
}

}  // namespace steward::site
