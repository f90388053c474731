#include "server/ordering/steward/global_renewals.h"

#include <algorithm>
#include <string>

#include "common/probe.h"
#include "protocol/signing/counters.h"
#include "protocol/site/counters.h"
#include "server/ordering/counters.h"
#include "wire/sessions.h"

namespace steward::ordering {
namespace {

// A site's RenewalStepsPage comes first, and the pages of its KeyRenewal follow.
constexpr PageKey kPagesOfSite = 256;

// These are the refusals that cost arithmetic on curves and leave no trace in the KeyRenewal.
bool is_malformed(site::Refusal refusal) {
  return refusal == &site::counters::kBadDeal || refusal == &site::counters::kBadOffer ||
         refusal == &site::counters::kBadShareRecovery;
}

std::optional<wire::RenewalStep> step_in(const Bytes& item) {
  wire::SignedUpdate outer;
  wire::Update update;
  wire::RenewalStep step;
  const bool is_parsed = outer.ParseFromString(item) && update.ParseFromString(outer.update()) &&
                         step.ParseFromString(update.renewal());
  return is_parsed ? std::optional(std::move(step)) : std::nullopt;
}

}  // namespace

GlobalRenewals::GlobalRenewals(const EpochConfig& epoch, const site::Application& application,
                               const step::OrderState& order, step::Outbox& box)
    : epoch_(epoch), application_(application), order_(order), box_(box) {
  for (SiteId id = 0; id < epoch.cluster.sites.size(); ++id) {
    sites_.push_back(initial_site(id));
    has_renewable_site_ = has_renewable_site_ || sites_.back().renewal->possible();
  }
}

GlobalRenewals::Site GlobalRenewals::initial_site(SiteId id) const {
  Site initial;
  initial.renewal = std::make_unique<site::KeyRenewal>(epoch_.keys->sites[id].site,
                                                       epoch_.cluster.sites[id].quorums(),
                                                       epoch_.domain, id, order_.rules());
  for (ServerIndex i = 0; i < epoch_.servers_of(id); ++i) initial.page.add_senders();
  return initial;
}

// --- questions

std::optional<ServerId> GlobalRenewals::sender_of(const site::UpdateKey& key) const {
  if (key.session != wire::kRenewalSession || !rules().has(Feature::kRenewalInGlobalOrder)) {
    return std::nullopt;
  }
  return epoch_.keys->find_server(key.client);
}

std::uint64_t GlobalRenewals::steps_of(ServerId server) const {
  return sites_[server.site].page.senders(static_cast<int>(server.server)).steps();
}

const wire::RenewalSender& GlobalRenewals::own_steps() const {
  return own_site().page.senders(static_cast<int>(epoch_.self.server));
}

// The rest of the state settles a step only by ending the epoch.
bool GlobalRenewals::settled(const site::UpdateKey& key) const {
  const auto from = sender_of(key);
  return order_.settled(key) || (from && key.timestamp <= steps_of(*from));
}

bool GlobalRenewals::due(const site::UpdateKey& key) const {
  const auto from = sender_of(key);
  return from ? !order_.settled(key) && key.timestamp == steps_of(*from) + 1 : order_.due(key);
}

// --- execution

void GlobalRenewals::execute(const wire::Batch& batch) {
  if (!has_renewable_site_) return;
  for (SiteId id = 0; id < sites_.size() && !may_begin(); ++id) yield_to_change(id);
  for (const Bytes& item : batch.items) {
    const auto key = site::update_key(item);
    const auto from = key ? sender_of(*key) : std::nullopt;
    if (!from || !due(*key)) continue;
    if (const auto step = step_in(item)) execute_step(*from, *step);
  }
}

void GlobalRenewals::yield_to_change(SiteId id) {
  Site& of_site = sites_[id];
  of_site.renewal->set_rules(rules());
  if (!of_site.renewal->yield_to_change()) return;
  of_site.is_dirty = true;
  has_own_changed_ = has_own_changed_ || id == epoch_.self.site;
  conclude(id, nullptr);
  for (wire::RenewalSender& sender : *of_site.page.mutable_senders()) sender.clear_malformed();
}

void GlobalRenewals::execute_step(ServerId from, const wire::RenewalStep& step) {
  Site& of_site = sites_[from.site];
  of_site.is_dirty = true;
  has_own_changed_ = has_own_changed_ || from.site == epoch_.self.site;
  of_site.page.mutable_senders(static_cast<int>(from.server))->set_steps(steps_of(from) + 1);
  ++steps_;
  of_site.renewal->set_rules(rules());
  const std::uint64_t round = of_site.renewal->round();
  for (const Bytes& message : step.messages()) conclude(from.site, on_message(from, message));
  if (!step.order().empty()) conclude(from.site, on_command(from.site, step.order()));
  if (step.has_expired()) conclude(from.site, on_vote(from, step.expired()));
  if (of_site.renewal->round() == round) return;
  probe<"round of a key renewal ends in the global order">();
  for (wire::RenewalSender& sender : *of_site.page.mutable_senders()) sender.clear_malformed();
}

site::Refusal GlobalRenewals::on_message(ServerId from, const Bytes& encoded) {
  Site& of_site = sites_[from.site];
  wire::RenewalSender& sender = *of_site.page.mutable_senders(static_cast<int>(from.server));
  if (sender.malformed() >= kMaxMalformed) {
    box_.count(counters::kExcessRenewals);
    return nullptr;
  }
  wire::RefreshMessage message;
  if (!message.ParseFromString(encoded)) return &site::counters::kEmptyRenewal;
  const site::Refusal refusal = of_site.renewal->on_message(from.server, message);
  if (is_malformed(refusal)) sender.set_malformed(sender.malformed() + 1);
  return refusal;
}

site::Refusal GlobalRenewals::on_command(SiteId id, const Bytes& encoded) {
  wire::RefreshOrder command;
  if (!command.ParseFromString(encoded) || !may_begin()) return &site::counters::kBadRenewalCommand;
  const site::Refusal refusal = sites_[id].renewal->on_order(command.share_epoch());
  if (refusal == nullptr && id == epoch_.self.site) {
    box_.output().orders.push_back("order of " + to_hex(command.client()) + " at event " +
                                   std::to_string(executed()) +
                                   " of the global order: renew the key shares of epoch " +
                                   std::to_string(command.share_epoch()));
  }
  return refusal;
}

// One of f+1 voters is correct, and has let the whole time pass.
site::Refusal GlobalRenewals::on_vote(ServerId from, std::uint64_t generation) {
  Site& of_site = sites_[from.site];
  const bool is_idle = of_site.renewal->phase() == site::KeyRenewal::Phase::kIdle;
  if (generation != of_site.page.generation() || (is_idle && !may_begin())) return nullptr;
  of_site.page.mutable_senders(static_cast<int>(from.server))->set_has_voted(true);
  const auto votes = std::ranges::count_if(of_site.page.senders(), &wire::RenewalSender::has_voted);
  if (std::cmp_less(votes, epoch_.cluster.sites[from.site].quorums().one_correct())) return nullptr;
  return is_idle ? of_site.renewal->on_interval() : of_site.renewal->on_phase_timer();
}

void GlobalRenewals::conclude(SiteId id, site::Refusal refusal) {
  if (refusal != nullptr && id == epoch_.self.site) rejections_.increment(*refusal);
  Site& of_site = sites_[id];
  if (!of_site.renewal->take_timer_change()) return;
  of_site.page.set_generation(of_site.page.generation() + 1);
  for (wire::RenewalSender& sender : *of_site.page.mutable_senders()) sender.clear_has_voted();
}

// --- pages

PageChanges GlobalRenewals::collect() {
  PageChanges changes;
  for (SiteId id = 0; id < sites_.size(); ++id) {
    if (!std::exchange(sites_[id].is_dirty, false)) continue;
    changes[id * kPagesOfSite] = sites_[id].page.SerializeAsString();
    sites_[id].renewal->collect(changes, id * kPagesOfSite + 1);
  }
  return changes;
}

bool GlobalRenewals::load(const step::OrderingPages& pages) {
  has_own_changed_ = true;
  steps_ = 0;
  for (SiteId id = 0; id < sites_.size(); ++id) {
    sites_[id] = initial_site(id);
    const auto found = pages.find(id * kPagesOfSite);
    if (found == pages.end()) continue;
    wire::RenewalStepsPage page;
    if (!page.ParseFromString(found->second) ||
        page.senders_size() != sites_[id].page.senders_size() ||
        !sites_[id].renewal->load(pages, id * kPagesOfSite + 1)) {
      return false;
    }
    for (const wire::RenewalSender& sender : page.senders()) steps_ += sender.steps();
    sites_[id].page = std::move(page);
  }
  return true;
}

void GlobalRenewals::check_invariants() const {
  for (const Site& one : sites_) one.renewal->check_invariants();
}

}  // namespace steward::ordering
