#include "server/replica/epoch/state_pull.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "wire/bulk.h"

namespace steward::replica {
namespace {

constexpr std::uint64_t kMostUnsavedBytes = 256 << 10;  // of records, which a restart may lose
constexpr std::uint64_t kNumbersOfChoice = 1 << 26;

std::vector<epochs::Member> holders_of(const epochs::Epoch& epoch, SiteId site) {
  std::vector<epochs::Member> holders;
  const SiteConfig& one = epoch.config.sites[site];
  for (ServerIndex index = one.first_holder(); index < one.members(); ++index) {
    holders.push_back(epoch.member({site, index}));
  }
  return holders;
}

}  // namespace

StatePull::Sources StatePull::sources_of(const EpochExchange& exchange) {
  const epochs::Epoch& now = exchange.chain().current();
  const epochs::Member& own = exchange.self();
  const auto& proposal = exchange.proposal();
  const bool joins = !now.has_member(own.key) && proposal && proposal->next->has_member(own.key);
  Sources sources;
  const auto index_of = [&sources](const epochs::Member& member) {
    const auto found = std::ranges::find(sources.members, member.key, &epochs::Member::key);
    const auto index = static_cast<ServerIndex>(found - sources.members.begin());
    if (found == sources.members.end()) sources.members.push_back(member);
    return index;
  };
  for (const epochs::Epoch* epoch : {joins ? proposal->next.get() : &now, &now}) {
    if (const auto site = epochs::find_site(epoch->config, own.site)) {
      for (const epochs::Member& holder : holders_of(*epoch, *site)) index_of(holder);
      sources.near = epoch->config.sites[*site].holders();
    }
    sources.self = index_of(own);
    if (sources.sharers == 0) sources.sharers = static_cast<std::uint32_t>(sources.members.size());
  }
  sources.near.peers = static_cast<std::uint32_t>(sources.members.size());
  const auto sites = static_cast<SiteId>(now.config.sites.size());
  const auto own_site = epochs::find_site(now.config, own.site);
  for (SiteId i = own_site ? 1 : 0; i < sites; ++i) {
    const SiteId site = (own_site.value_or(0) + i) % sites;
    std::ranges::copy(holders_of(now, site), std::back_inserter(sources.members));
    sources.far.push_back(now.config.sites[site].holders());
  }
  return sources;
}

StatePull::StatePull(EpochExchange& exchange, std::uint64_t nonce,
                     std::shared_ptr<records::Forest> forest, step::Outbox& box)
    : exchange_(exchange),
      first_number_(nonce << 32),
      forest_(std::move(forest)),
      box_(box),
      timer_(step::TimerClass::kPrefetch, box) {
  choose_sources();
}

// A joining server learns from the pending change who joins with it.
void StatePull::choose_sources() {
  Sources sources = sources_of(exchange_);
  const auto key = &epochs::Member::key;
  if (fetch_ && std::ranges::equal(sources.members, sources_.members, {}, key, key)) return;
  if (fetch_) earlier_bytes_ += fetch_->progress().bytes;
  sources_ = std::move(sources);
  // The current epoch may have a single site, and so no links.
  const ClusterConfig& config = exchange_.proposal() ? exchange_.proposal()->next->config
                                                     : exchange_.chain().current().config;
  state::FarOptions options;
  options.link_rate_bytes_per_s = wire::BulkTimes(config).rate() / 8;
  options.peers_may_lie = sources_.near.byzantine;
  options.sharers = sources_.sharers;
  fetch_.emplace(sources_.self, sources_.near.peers, sources_.near.faults, first_number_,
                 sources_.far, forest_, options);
  first_number_ += kNumbersOfChoice;
}

void StatePull::fetch(const wire::SharedState& state) {
  if (!is_active()) choose_sources();
  wire::StableCheckpoint target;
  target.set_sequence(state.position());
  target.set_digest(state.digest());
  state::StateFetch::Actions actions;
  fetch_->set_time(box_.now());
  fetch_->begin(target, sources_.self, actions);
  (void)perform(std::move(actions));  // Only answers and ticks end a fetch.
}

StatePull::Outcome StatePull::on_answer(const Bytes& from, const wire::StateAnswer& answer,
                                        const state::Pages& older) {
  const auto source = std::ranges::find(sources_.members, from, &epochs::Member::key);
  state::StateFetch::Actions actions;
  fetch_->set_time(box_.now());
  fetch_->on_answer(static_cast<ServerIndex>(source - sources_.members.begin()), answer, older,
                    actions);
  if (is_active() && forest_->unsaved_bytes() >= kMostUnsavedBytes) {
    forest_->save_unsynced(box_.output().write);
  }
  return perform(std::move(actions));
}

StatePull::Outcome StatePull::on_timer() {
  timer_.on_fired();
  state::StateFetch::Actions actions;
  fetch_->set_time(box_.now());
  fetch_->on_tick(actions);
  return perform(std::move(actions));
}

StatePull::Outcome StatePull::perform(state::StateFetch::Actions actions) {
  for (const metrics::Counter* reason : actions.rejections) box_.count(*reason);
  for (auto& [to, part] : actions.requests) {
    if (part.wish()) continue;  // Each member is served by itself.
    wire::EpochRequest request;
    *request.mutable_part() = std::move(part);
    exchange_.routes().ask(sources_.members[to], std::move(request));
  }
  Outcome outcome{actions.gone > 0};
  if (auto snapshot = fetch_->take_complete()) {
    outcome.position = snapshot->certificate.sequence();
    outcome.pages = std::move(snapshot->pages);
    forest_->drafts().clear();
  }
  if (is_active()) timer_.start(state::StateFetch::kTick);
  return outcome;
}

void StatePull::add_status(wire::StatusReply& reply) const {
  const state::StateFetch::Progress progress = fetch_->progress();
  wire::TransferStatus& out = *reply.mutable_transfer();
  out.set_fetched_bytes(out.fetched_bytes() + earlier_bytes_ + progress.bytes);
  if (!is_active()) return;
  out.set_sequence(progress.sequence);
  out.set_pages(progress.pages);
  out.set_missing(progress.missing);
  out.set_all_known(progress.all_known);
  out.set_bytes_per_s(progress.bytes_per_s);
}

}  // namespace steward::replica
