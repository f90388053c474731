#include "replica/epoch/start_conditions.h"

#include <utility>

#include "common/probe.h"
#include "replica/epoch/epoch_store.h"

namespace steward::replica {

Result<epochs::Chain> StartConditions::enter(storage::Store& store, epochs::Chain known,
                                             BytesView identity) {
  auto chain = enter_newest_epoch(store, std::move(known), identity);
  if (!chain) return chain;
  const bool is_strict = chain->current().config.strict_recovery;
  const bool is_first_run = !std::exchange(has_entered_, true);
  has_ended_wait_ = false;
  // A copy from an epoch that is over could end its wait there, among other such copies.
  if (is_first_run && (is_restored_ || is_strict)) {
    if (Status forgotten = forget_witnessed(store); !forgotten) return forgotten.error();
  }
  if (is_first_run || !is_strict) return chain;
  // A server that joins has not started before, but it has witnessed its change.
  const auto has_witnessed = has_witnessed_a_link(store, *chain);
  if (!has_witnessed) return has_witnessed.error();
  const auto is_sure = starts_without_doubt(store);
  if (!is_sure) return is_sure.error();
  has_ended_wait_ = (has_started_ || *has_witnessed) && *is_sure;
  return chain;
}

void StartConditions::apply_to(Server::Options& options) const {
  options.restored = is_restored_ && !has_started_;
  if (has_ended_wait_ && std::exchange(options.config.strict_recovery, false)) {
    probe<"running process skips the wait of strict recovery">();
  }
}

}  // namespace steward::replica
