#include "server/state/transfer/transfer.h"

#include <algorithm>

#include "common/check.h"
#include "server/state/counters.h"

namespace steward::state {

Transfer::Transfer(Options options, std::shared_ptr<records::Forest> forest, Routes& routes,
                   step::Outbox& box)
    : wide_(options.wide),
      peers_(std::move(options.peers)),
      routes_(routes),
      box_(box),
      fetch_(index_of(box.self()), options.near, options.faults, options.first_number, options.far,
             std::move(forest), options.far_options),
      donor_(options.liars, options.rate_bytes_per_s, options.near, options.far) {
  donor_.share([this](Sequence sequence) { return fetch_.shared(sequence); });
  // Under the Steward protocol, the store would have to hold all those after the stable checkpoint.
  if (wide_) donor_.allow_for_late_wishes();
}

ServerIndex Transfer::index_of(ServerId server) const {
  const auto found = std::find(peers_.begin(), peers_.end(), server);
  STEWARD_CHECK(found != peers_.end());
  return static_cast<ServerIndex>(found - peers_.begin());
}

bool Transfer::knows(ServerId server) const {
  return std::find(peers_.begin(), peers_.end(), server) != peers_.end();
}

// --- given

void Transfer::keep(Sequence sequence, Pages pages) {
  donor_.set_time(box_.now());
  donor_.keep(sequence, std::move(pages));
}

void Transfer::forget_before(Sequence sequence) {
  donor_.set_time(box_.now());
  donor_.forget_before(sequence);
}

void Transfer::on(ServerId from, const wire::StateRequest& in) {
  StateDonor::Answers answers;
  donor_.set_time(box_.now());
  donor_.on_request(index_of(from), in, answers);
  answer(std::move(answers));
}

bool Transfer::is_fetched_by(SiteId other_site) const {
  const auto first = std::ranges::find(peers_, other_site, &ServerId::site);
  return first != peers_.end() && donor_.may_have(index_of(*first));
}

void Transfer::on_donor_timer() {
  donor_timer_ = false;
  StateDonor::Answers answers;
  donor_.set_time(box_.now());
  donor_.on_tick(answers);
  answer(std::move(answers));
}

void Transfer::answer(StateDonor::Answers answers) {
  for (auto& [to, answer] : answers) {
    const bool is_fetching_it = fetch_.shared(answer.sequence()) != nullptr;
    if (answer.lacking() && !is_fetching_it) box_.count(counters::kSnapshotUnknown);
    answer.set_wide(wide_);
    routes_.send(peers_[to], std::move(answer));
  }
  if (donor_timer_ || !donor_.ticking()) return;
  donor_timer_ = true;
  box_.set_timer(step::timer_id(step::TimerClass::kDonor, wide_ ? 1 : 0), StateDonor::kTick);
}

// --- taken

void Transfer::prepare_fetch() {
  fetch_.set_time(box_.now());
  for (const ServerIndex server : box_.ignored()) fetch_.distrust(index_of(box_.in_site(server)));
}

void Transfer::fetch(const wire::StableCheckpoint& certificate, ServerId from) {
  StateFetch::Actions actions;
  prepare_fetch();
  fetch_.begin(certificate, index_of(from), actions);
  const Outcome outcome = perform(std::move(actions));
  STEWARD_CHECK(outcome.gone == 0 && !outcome.snapshot);  // only answers and ticks end a fetch
}

Transfer::Outcome Transfer::on(ServerId from, const wire::StateAnswer& in, const Pages& own) {
  StateFetch::Actions actions;
  prepare_fetch();
  fetch_.on_answer(index_of(from), in, own, actions);
  return perform(std::move(actions));
}

Transfer::Outcome Transfer::on_fetch_timer() {
  fetch_timer_ = false;
  StateFetch::Actions actions;
  prepare_fetch();
  fetch_.on_tick(actions);
  return perform(std::move(actions));
}

Transfer::Outcome Transfer::perform(StateFetch::Actions actions) {
  for (const metrics::Counter* reason : actions.rejections) box_.count(*reason);
  for (auto& [to, request] : actions.requests) {
    request.set_wide(wide_);
    routes_.send(peers_[to], std::move(request));
  }
  if (actions.gone > 0) box_.count(counters::kSnapshotGone);
  Outcome outcome{std::move(actions.fetched), actions.gone, fetch_.take_complete()};
  if (!fetch_timer_ && fetch_.active()) {
    fetch_timer_ = true;
    box_.set_timer(step::timer_id(step::TimerClass::kFetch, wide_ ? 1 : 0), StateFetch::kTick);
  }
  return outcome;
}

}  // namespace steward::state
