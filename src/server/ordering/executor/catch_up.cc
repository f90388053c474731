#include "server/ordering/executor/catch_up.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::delivery {

CatchUp::CatchUp(const SiteConfig& site, ServerIndex self)
    : nodes_(site.first_holder()), members_(site.members()), source_(first_source(site, self)) {}

void CatchUp::start_interval() {
  for (Member& member : members_) member.due = member.said;
}

bool CatchUp::is_behind(Sequence executed) const {
  return std::ranges::any_of(members_,
                             [executed](const Member& one) { return one.said > executed; });
}

std::optional<CatchUp::Request> CatchUp::on_tick(Sequence executed) {
  const bool has_progress = executed > std::exchange(executed_, executed);
  if (has_progress) {
    pause_ = 1;
    in_vain_ = wait_ = 0;
  }
  if (wait_ > 0) --wait_;
  const std::optional<Request> request = choose(executed, has_progress);
  if (request) {
    asked_ = request;
    members_[request->member] = {};  // One that has failed announces nothing again.
    wait_ = std::exchange(pause_, std::min(2 * pause_, kLongestPause));
  }
  start_interval();
  return request;
}

// Trusted nodes come first, and an executor that was asked never delays a request to one.
std::optional<CatchUp::Request> CatchUp::choose(Sequence executed, bool has_progress) {
  const auto node = next_ahead(0, nodes_, source_, executed);
  const bool has_asked_peer = asked_ && asked_->member >= nodes_;
  if (node && has_asked_peer && in_vain_ == 0) {
    pause_ = 1;
  } else if (wait_ > 0 || (has_progress && asked_ && executed < asked_->last)) {
    return std::nullopt;
  }
  const auto end = static_cast<ServerIndex>(members_.size());
  const auto peer = next_ahead(nodes_, end, last_peer_, executed);
  if (node && (!peer || has_asked_peer || in_vain_ < nodes_)) {
    if (*node != source_) probe<"executor turns to another trusted node">();
    ++in_vain_;
    source_ = *node;
    return Request{*node, members_[*node].said};
  }
  if (!peer) return std::nullopt;
  last_peer_ = *peer;
  return Request{*peer, members_[*peer].said};
}

// The members from `first` to `end` take turns.
std::optional<ServerIndex> CatchUp::next_ahead(ServerIndex first, ServerIndex end,
                                               ServerIndex after, Sequence executed) const {
  std::optional<ServerIndex> found;
  for (ServerIndex member = first; member < end; ++member) {
    if (std::min(members_[member].due, members_[member].said) <= executed) continue;
    if (member > after) return member;
    if (!found) found = member;
  }
  return found;
}

}  // namespace steward::delivery
