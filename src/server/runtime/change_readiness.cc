#include "server/runtime/change_readiness.h"

#include <string>

#include "server/runtime/protocol_loop.h"

namespace steward::runtime {
namespace {

// Checking a protected key share takes a while, and an operator asks ten times a second.
constexpr Duration kReadinessHolds = 3s;

}  // namespace

void ChangeReadiness::check(const epochs::Chain& chain, bool is_share_kept,
                            wire::EpochReply& reply) {
  const auto refuse = [&reply](const std::string& obstacle) {
    reply.mutable_readiness()->clear_signature();
    reply.mutable_readiness()->set_obstacle(obstacle);
  };
  // The share follows from the log, which the change erases.
  if (!is_share_kept) {
    return refuse(
        "could not store its renewed key share: let it write its key folder, and restart it");
  }
  const wire::SignedChange& pending = reply.page().pending();
  if (pending.change() == checked_change_ && steady_time() < checked_until_) return;
  const auto proposal = chain.read(pending);
  const Status fits = proposal ? check_next_(*proposal->next) : proposal.error();
  if (!fits) return refuse(fits.error().message);
  checked_change_ = pending.change();
  checked_until_ = steady_time() + kReadinessHolds;
}

}  // namespace steward::runtime
