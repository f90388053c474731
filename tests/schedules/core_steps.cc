#include "core_steps.h"

#include <fmt/format.h>

#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/status_exchange.h"

namespace steward::schedules {

Id CoreSteps::new_peer(unsigned place) {
  HostState state;
  state.place = place;
  state.target = bounds_.sequences;
  return number_peer(CoreHost(bounds_, pool_, state, {}));
}

const CoreSteps::Step& CoreSteps::step(const State& call) {
  if (const auto known = steps_.find(call); known != steps_.end()) return known->second;
  const Peer& before = peers_[call[0]];
  CoreHost host(bounds_, pool_, *before.host, before.saved);
  give(host, call);
  Step step{number_peer(host), {}, bounds_.is_correct(before.host->place) ? host.reached() : 0};
  for (const CoreLetter& letter : host.sent()) step.letters += number_letter(letter);
  return steps_.emplace(call, std::move(step)).first->second;
}

void CoreSteps::give(CoreHost& host, const State& call) const {
  switch (call[1]) {
    case kRestartInput:
      return host.restart(false);
    case kPowerLossInput:
      return host.restart(true);
    case kTimeoutInput:
      return host.fire(agreement::ProgressWatch::kTimer);
    case kTickInput:
      return host.fire(agreement::StatusExchange::kTimer);
    case kSkippedLinksInput:
      return host.report_skipped_links();
    case kTargetInput:
      return host.order_up_to(call[2]);
    case kDiskLossInput:
      return host.on_disk_loss({call[2], call[3], call[4]});
    default:
      for (const Id id : call.substr(1)) host.receive(letters_[id]);
  }
}

// Equal hosts and equal cores are stored once, so their addresses identify them.
Id CoreSteps::number_peer(const CoreHost& host) {
  const auto [state, is_new] = hosts_.try_emplace(host.state().key(), host.state());
  if (is_new) host.check_that_disk_opens();
  const Bytes& core = *pool_.intern(host.core().save());
  return peers_.number(
      fmt::format("{} {}", fmt::ptr(&state->second), fmt::ptr(&core)),
      {&state->second, core, host.core().progress(), host.core().highest_prepared()});
}

// The body determines the batch, whose digest it holds.
Id CoreSteps::number_letter(const CoreLetter& letter) {
  const agreement::Message& message = **letter.received.message;
  Bytes key = fmt::format("{} {} {} {};", letter.place, letter.to.value_or(bounds_.places()),
                          letter.is_snapshot, message.from);
  message.body.AppendToString(&key);
  return letters_.number(std::move(key), letter);
}

}  // namespace steward::schedules
