#include "server/replica/epoch/state_pull.h"

#include <algorithm>
#include <utility>

namespace steward::replica {
namespace {

constexpr std::uint64_t kMostUnsavedBytes = 256 << 10;  // of records, which a restart may lose

}  // namespace

StatePull::Sources StatePull::sources_in(const epochs::Epoch& epoch, const epochs::Member& own) {
  Sources sources;
  const auto sites = static_cast<SiteId>(epoch.config.sites.size());
  const SiteId first = epochs::find_site(epoch.config, own.site).value_or(0);
  for (SiteId i = 0; i < sites; ++i) {
    const SiteId id = (first + i) % sites;
    const SiteConfig& one = epoch.config.sites[id];
    for (ServerIndex index = one.first_holder(); index < one.members(); ++index) {
      sources.members.push_back(epoch.member({id, index}));
    }
    if (i > 0) {
      sources.far.push_back(one.holders());
      continue;
    }
    const auto self = std::ranges::find(sources.members, own.key, &epochs::Member::key);
    sources.self = static_cast<ServerIndex>(self - sources.members.begin());
    if (self == sources.members.end()) sources.members.emplace_back();
    sources.near = {static_cast<std::uint32_t>(sources.members.size()), one.holders().faults};
  }
  return sources;
}

StatePull::StatePull(EpochExchange& exchange, std::uint64_t nonce,
                     std::shared_ptr<records::Forest> forest, step::Outbox& box)
    : sources_(sources_in(exchange.chain().current(), exchange.self())),
      routes_(exchange.routes()),
      forest_(std::move(forest)),
      box_(box),
      timer_(step::TimerClass::kPrefetch, box),
      fetch_(sources_.self, sources_.near.peers, sources_.near.faults, nonce << 32, sources_.far,
             forest_) {}

void StatePull::fetch(const wire::SharedState& state) {
  wire::StableCheckpoint target;
  target.set_sequence(state.position());
  target.set_digest(state.digest());
  state::StateFetch::Actions actions;
  fetch_.begin(target, sources_.self, actions);
  (void)perform(std::move(actions));  // Only answers and ticks end a fetch.
}

StatePull::Outcome StatePull::on_answer(const Bytes& from, const wire::StateAnswer& answer,
                                        const state::Pages& older) {
  const auto source = std::ranges::find(sources_.members, from, &epochs::Member::key);
  state::StateFetch::Actions actions;
  fetch_.on_answer(static_cast<ServerIndex>(source - sources_.members.begin()), answer, older,
                   actions);
  if (is_active() && forest_->unsaved_bytes() >= kMostUnsavedBytes) {
    forest_->save_unsynced(box_.output().write);
  }
  return perform(std::move(actions));
}

StatePull::Outcome StatePull::on_timer() {
  timer_.on_fired();
  state::StateFetch::Actions actions;
  fetch_.on_tick(actions);
  return perform(std::move(actions));
}

StatePull::Outcome StatePull::perform(state::StateFetch::Actions actions) {
  for (const metrics::Counter* reason : actions.rejections) box_.count(*reason);
  for (auto& [to, part] : actions.requests) {
    if (part.wish()) continue;  // Each member is served by itself.
    wire::EpochRequest request;
    *request.mutable_part() = std::move(part);
    routes_.ask(sources_.members[to], std::move(request));
  }
  Outcome outcome{actions.gone > 0};
  if (auto snapshot = fetch_.take_complete()) {
    outcome.position = snapshot->certificate.sequence();
    outcome.pages = std::move(snapshot->pages);
    forest_->drafts().clear();
  }
  if (is_active()) timer_.start(state::StateFetch::kTick);
  return outcome;
}

void StatePull::add_status(wire::StatusReply& reply) const {
  const state::StateFetch::Progress progress = fetch_.progress();
  wire::TransferStatus& out = *reply.mutable_transfer();
  out.set_fetched_bytes(out.fetched_bytes() + progress.bytes);
  if (!is_active()) return;
  out.set_sequence(progress.sequence);
  out.set_pages(progress.pages);
  out.set_missing(progress.missing);
  out.set_all_known(progress.all_known);
}

}  // namespace steward::replica
