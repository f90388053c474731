#include "protocol/steward/time_outs.h"

#include <algorithm>

#include "common/backoff.h"

namespace steward::hierarchy {
namespace {

std::uint32_t most_faults(const Options& options) {
  std::uint32_t most = 0;
  for (const Quorums& site : options.sites) most = std::max(most, site.faults);
  return most;
}

}  // namespace

Duration TimeOuts::t1() const {
  const Options& options = context_.options;
  const View now = context_.views.now.global;
  const View rounds = (now - std::min(now, progressed_in_)) / context_.site_count();
  return doubled(options.t1, rounds, options.t1_cap);
}

Duration TimeOuts::t2() const { return (most_faults(context_.options) + 2) * t1() + t1() / 4; }
Duration TimeOuts::t3() const { return (most_faults(context_.options) + 3) * t2() + t1() / 4; }

void TimeOuts::set(Timer timer, State& state, bool runs, Duration after, bool anew) {
  if (runs && (state == State::kRests || anew)) {
    context_.out->timers.push_back({timer, after});
    state = State::kRuns;
  } else if (!runs) {
    if (state == State::kRuns) context_.out->timers.push_back({timer, std::nullopt});
    state = State::kRests;
  }
}

void TimeOuts::follow(bool installing) {
  const Views& views = context_.views;
  const bool waits = context_.work_expected || installing;
  const bool new_global = std::exchange(view_.global, views.now.global) != views.now.global;
  const bool new_local = std::exchange(view_.local, views.now.local) != views.now.local;
  const bool progressed = std::exchange(progressed_, false);
  // An operator can move the lead of an idle cluster, which is no failure.
  if (progressed || (!waits && views.global_installed)) progressed_in_ = views.now.global;
  // What had to be asked for is no merit of the representative.
  const bool served = context_.leads() || context_.brought >= context_.history.aru();
  // Nor is the moment without work that follows it.
  const bool runs = waits || (!served && local_ == State::kRuns);
  set(kLocal, local_, runs, context_.leads() ? t2() : t1(),
      (progressed && served) || new_global || new_local);
  set(kGlobal, global_, waits && views.global_installed, t3(), progressed || new_global);
}

void TimeOuts::fired(Timer timer) {
  State& state = timer == kLocal ? local_ : global_;
  if (state == State::kRuns) state = State::kUp;
}

}  // namespace steward::hierarchy
