#include "sim/workloads/roving_operator.h"

#include "common/probe.h"
#include "sim/exemptions.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr Duration kPatienceWithSite = 5s;

// An operator whom no site has answered in time waits longer, since the cluster may only be slow.
Duration patience_after(std::uint32_t timeouts, SiteId sites) {
  return timeouts < sites ? kPatienceWithSite : exemptions::kLongestPatienceWithSite;
}

}  // namespace

void RovingOperator::move_on() {
  site_ = (site_ + 1) % static_cast<SiteId>(world_.config().sites.size());
}

// A command needs the same answer from F+1 sites, so the answer of a lying site alone is ignored.
void RovingOperator::ask(const Send& send, const SiteClients::Completed& then,
                         std::uint32_t timeouts) {
  const std::uint64_t attempt = ++attempt_;
  send(site_, [=, this, sent = world_.now()](const client::Completion& completion) {
    if (attempt != attempt_ || world_.corruption().deceives_clients(site_)) return;
    if (world_.now() == sent) {  // The client has no room, and would refuse again at once.
      return world_.after(kOperatorTick, [=, this] {
        if (attempt == attempt_) ask(send, then);
      });
    }
    if (!completion.result) return ask(send, then);
    ++attempt_;
    then(completion);
  });
  const auto sites = static_cast<SiteId>(world_.config().sites.size());
  if (sites == 1) return;
  world_.after(patience_after(timeouts, sites), [=, this] {
    if (attempt != attempt_) return;
    probe<"operator tries another site">();
    move_on();
    ask(send, then, timeouts + 1);
  });
}

}  // namespace steward::sim
