#include "server/trusted/log_check.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::trusted {

LogCheck::LogCheck(const ordering::EpochConfig& epoch, step::Outbox& box)
    : epoch_(epoch),
      box_(box),
      timer_(step::TimerClass::kLogCheck, box),
      has_passed_(epoch.cluster.sites.size() > 1) {}

// Only the first receipt of each counts, or a node would never reach executors under load. One that
// comes after the first f+1 counts too, because those may be of faulty and lagging executors.
void LogCheck::on_report(ServerIndex from, const verify::Reported& in) {
  if (!in.body.has_receipt() || !heard_.insert(from).second || in.proven <= proven_) return;
  proven_ = in.proven;
  has_passed_ = epoch_.cluster.sites.size() > 1;
}

void LogCheck::hold(const verify::CheckedUpdate& update) {
  if (held_bytes_ + update.encoded.size() > kMostHeldBytes) return;
  held_bytes_ += update.encoded.size();
  held_.push_back(update);
}

std::vector<verify::CheckedUpdate> LogCheck::follow(Sequence ordered) {
  if (is_behind(ordered) && complaint_.empty()) timer_.start(kComplainAfter);
  if (has_passed_ || !has_heard_enough() || is_behind(ordered)) return {};
  has_passed_ = true;
  complaint_.clear();
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

void LogCheck::on_timer(Sequence ordered) {
  timer_.on_fired();
  if (!is_behind(ordered)) return;
  complaint_ = "takes no updates, because an executor holds a receipt for sequence " +
               std::to_string(proven_) + " and its own log ends at " + std::to_string(ordered) +
               "; if all trusted nodes say so, see \"The trusted nodes have lost their log\" in "
               "docs/recovery.md";
  box_.output().orders.push_back("this trusted node " + complaint_);
}

void LogCheck::add_status(wire::StatusReply& reply) const {
  if (!complaint_.empty()) reply.set_silent(complaint_);
}

}  // namespace steward::trusted
