#include "server/replica/epoch/state_offers.h"

#include <utility>

namespace steward::replica {
namespace {

state::StateDonor donor_for(const ClusterConfig& config) {
  std::uint32_t liars = 0;
  for (const SiteConfig& site : config.sites) liars += site.holders().faults;
  return {liars, config.ordering.transfer_rate_bits_per_s / 8};
}

}  // namespace

StateOffers::StateOffers(const ClusterConfig& config, QuestionRoutes& routes, step::Outbox& box)
    : routes_(routes),
      timer_(step::TimerClass::kHandover, box),
      donors_{donor_for(config), donor_for(config)} {}

void StateOffers::share(std::function<state::PartialSnapshot*(Sequence)> partial) {
  donors_[kLater].share(std::move(partial));
}

void StateOffers::keep_initial(Sequence position, state::Pages pages) {
  donors_[kInitial].keep(position, std::move(pages));
}

void StateOffers::keep(Sequence position, state::Pages pages) {
  digests_[position] = state::pages_root(pages);
  if (digests_.size() > state::StateDonor::kKept) digests_.erase(digests_.begin());
  donors_[kLater].keep(position, std::move(pages));
}

void StateOffers::forget() {
  digests_.clear();
  donors_[kLater].forget_all();
}

void StateOffers::list_in(wire::EpochReply& reply) const {
  for (const auto& [position, digest] : digests_) {
    wire::SharedState& offer = *reply.add_offers();
    offer.set_position(position);
    offer.set_digest(digest.str());
  }
}

void StateOffers::add_status(wire::StatusReply& reply) const {
  wire::TransferStatus& out = *reply.mutable_transfer();
  for (const state::StateDonor& donor : donors_) {
    out.set_given_bytes(out.given_bytes() + donor.given_bytes());
  }
}

void StateOffers::on_request(const QuestionRoutes::Asker& asker,
                             const wire::StateRequest& request) {
  const ServerIndex index =
      askers_.try_emplace(asker.key, static_cast<ServerIndex>(askers_.size())).first->second;
  ways_back_[index] = asker;
  const bool is_initial = donors_[kInitial].snapshots().contains(request.sequence());
  state::StateDonor::Answers answers;
  donors_.at(is_initial ? kInitial : kLater).on_request(index, request, answers);
  send(std::move(answers));
}

void StateOffers::on_timer() {
  timer_.on_fired();
  state::StateDonor::Answers answers;
  for (state::StateDonor& donor : donors_) donor.on_tick(answers);
  send(std::move(answers));
}

void StateOffers::send(state::StateDonor::Answers answers) {
  for (auto& [asker, answer] : answers) {
    wire::EpochReply reply;
    *reply.mutable_part() = std::move(answer);
    routes_.answer(ways_back_.at(asker), std::move(reply));
  }
  if (donors_[kInitial].ticking() || donors_[kLater].ticking()) {
    timer_.start(state::StateDonor::kTick);
  }
}

}  // namespace steward::replica
