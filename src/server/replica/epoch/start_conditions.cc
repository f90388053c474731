#include "server/replica/epoch/start_conditions.h"

#include <utility>

#include "common/probe.h"
#include "server/replica/epoch/epoch_store.h"

namespace steward::replica {

Result<epochs::Chain> StartConditions::enter(storage::Store& store, epochs::Chain known,
                                             BytesView identity) {
  auto chain = enter_newest_epoch(store, std::move(known), identity, is_restored_ && !has_started_);
  if (!chain) return chain;
  is_strict_ = chain->current().config.strict_recovery;
  const bool is_first_run = !std::exchange(has_entered_, true);
  has_ended_wait_ = false;
  // A copy from an epoch that is over could end its wait there, among other such copies.
  if (is_first_run && (is_restored_ || is_strict_)) {
    if (Status forgotten = forget_witnessed(store); !forgotten) return forgotten.error();
  }
  auto witnessed = witnessed_changes(store);
  if (!witnessed) return witnessed.error();
  if (is_first_run) witnessed_before_ = *witnessed;
  if (is_first_run || !is_strict_) return chain;
  // A process that has not waited may run on a copy from an epoch without strict recovery. Only a
  // change that it has witnessed itself, as a joining server does, shows that its store is current.
  for (const Bytes& change : witnessed_before_) witnessed->erase(change);
  const auto is_sure = starts_without_doubt(store);
  if (!is_sure) return is_sure.error();
  has_ended_wait_ = (has_started_strictly_ || has_link_of(*chain, *witnessed)) && *is_sure;
  return chain;
}

void StartConditions::apply_to(Server::Options& options) const {
  options.restored = is_restored_ && !has_started_;
  options.hears_convicted = hears_convicted_;
  if (has_ended_wait_ && std::exchange(options.config.strict_recovery, false)) {
    probe<"running process skips the wait of strict recovery">();
  }
}

}  // namespace steward::replica
