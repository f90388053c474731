#include "sim/workloads/reconfigurer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/probe.h"
#include "protocol/epochs/link_version.h"
#include "protocol/epochs/safety.h"
#include "sim/exemptions.h"
#include "sim/workloads/changes.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr Duration kMarkAgainAfter = 1s;
constexpr std::uint64_t kTicksBetweenChanges = 10;  // on average

void assign_addresses(ClusterConfig& config) {
  std::uint16_t port = 1024;
  for (SiteConfig& site : config.sites) {
    site.gateway_port = 0;
    for (ServerConfig& server : site.servers) server = {"127.0.0.1", ++port};
    for (ServerConfig& executor : site.executors) executor = {"127.0.0.1", ++port};
  }
}

// A seed may draw smaller limits than a cluster file allows, and no change could keep those.
void raise_to_valid_limits(ClusterConfig& config) {
  constexpr std::uint32_t kLeastBatchBytes = 1 << 10;
  if (config.ordering.max_batch_bytes < kLeastBatchBytes) {
    config.ordering.max_batch_bytes = kLeastBatchBytes;
  }
  Duration& renewals = config.crypto.refresh_interval;
  if (renewals != Duration(0)) renewals = std::max<Duration>(renewals, 1s);
  TimeoutConfig& timeouts = config.timeouts;
  timeouts.view_change =
      std::max({timeouts.view_change, 2 * timeouts.status_interval, timeouts.idle_status_interval});
}

}  // namespace

Reconfigurer::Reconfigurer(World& world, Random random)
    : world_(world), operator_(world), approvers_(world), prover_(world), random_(random) {
  tick();
}

void Reconfigurer::tick() {
  world_.after(kOperatorTick, [this] { tick(); });
  if (phase_ == Phase::kPending) go_on();
  if (phase_ == Phase::kSwitching && world_.chain().current().number >= proposal_->next->number) {
    phase_ = Phase::kIdle;
    serial_ = 0;
    turns_.clear();
  }
  for (const auto& client : world_.client_pool().bad_clients()) {
    client->set_operator(world_.chain().current().keys->is_operator(client->public_key()));
  }
  if (draws_ && !has_stopped_) draw_proof_or_action();
  const bool would_end_restore = world_.client_pool().is_restoring() &&
                                 !world_.checker().rules().has(Feature::kRestoreIntoEmptyStore);
  if (phase_ != Phase::kIdle || has_stopped_ || would_end_restore ||
      !world_.checker().rules().has(Feature::kReconfiguration)) {
    return;
  }
  if (!edits_.empty()) {
    begin(edits_.front());
    edits_.pop_front();
    if (phase_ == Phase::kIdle) world_.checker().violation("operator: a change is not valid");
  } else if (draws_ && random_.below(kTicksBetweenChanges) == 0) {
    const DrawnChange drawn = draw_change(world_, random_);
    begin(drawn.edit);
    if (phase_ != Phase::kIdle) world_.tell("OPERATOR proposes to " + drawn.name);
  }
}

void Reconfigurer::draw_proof_or_action() {
  if (!world_.runs_store() || !world_.checker().rules().has(Feature::kApprovals) ||
      world_.client_pool().is_restoring()) {
    return;
  }
  const std::uint64_t choice = random_.below(kTicksBetweenChanges);
  if (choice == 0 && prover_.is_idle()) prover_.prove();
  if (choice != 1 || !approvers_.is_idle() || world_.chain().current().keys->operators_needed == 1)
    return;
  kv::Request request;
  kv::Command& command = *request.add_commands();
  for (const char* word : {"INCR", "approved"}) command.add_args(word);
  approvers_.propose(request.SerializeAsString(), [](const client::Completion& /*completion*/) {});
}

void Reconfigurer::readmit(SiteId site) {
  if (phase_ != Phase::kIdle) return;
  std::set<Bytes> absent;
  for (const epochs::Member& member : world_.chain().current().members()) {
    if (member.id.site == site) absent.insert(member.key);
  }
  if (operator_.site() == site) operator_.move_on();
  // A cluster that began with one site has no other clients.
  SiteClients& own = world_.clients(operator_.site());
  const auto& sites = own.config().sites;
  if (operator_.site() == site && site + 1 < sites.size() && site + 1 != own.watch().site()) {
    own.move_to({own.watch().chain(), sites[site + 1].name});
  }
  world_.client_pool().expect_end_of_restore();
  begin([](epochs::Draft&, const NewKey&) {}, absent);
  if (phase_ == Phase::kIdle) world_.checker().violation("operator: a readmission is not valid");
  readmits_ = true;
  probe<"operator readmits a site">();
  world_.tell("OPERATOR readmits site " + std::to_string(site));
}

// A step whose session has expired is ordered again, and the page shows what became of the first.
void Reconfigurer::order(const wire::ChangeStep& step, const Then& then) {
  phase_ = Phase::kOrdering;
  const auto send = [this, step](SiteId site, SiteClients::Completed completed) {
    world_.clients(site).reconfigure(signed_at(site, step).SerializeAsString(),
                                     std::move(completed));
  };
  operator_.ask(send, [this, step, then](const client::Completion& completion) {
    wire::ChangeResult result;
    if (!result.ParseFromString(*completion.result)) return order(step, then);
    for (const wire::OperatorTurn& one : result.page().turns()) turns_[one.key()] = one.turn();
    if (result.epoch_id() == drafted_from_->keys->epoch_id &&
        !Rules(result.rules()).is(drafted_under_)) {
      return give_up_after_raise(result);
    }
    then(result, completion.sequence);
  });
}

// One of several operators can send only its own signature.
wire::ChangeStep Reconfigurer::signed_at(SiteId site, wire::ChangeStep step) const {
  if (!step.has_propose()) return step;
  const epochs::Chain& chain = world_.chain();
  const bool is_alone = chain.current().keys->operators_needed == 1;
  const crypto::Signer& key = *world_.keys().clients[is_alone ? 0 : site];
  *step.mutable_propose() = epochs::sign_change(chain, step.propose().change(), key);
  if (const auto turn = turns_.find(key.public_key()); turn != turns_.end()) {
    step.set_turn(turn->second);
  }
  return step;
}

// It calls `then` once enough operators have signed.
void Reconfigurer::sign(const Bytes& change, std::uint64_t serial, Then then) {
  wire::ChangeStep step;
  step.mutable_propose()->set_change(change);
  order(step, [this, change, serial, then = std::move(then)](const wire::ChangeResult& result,
                                                             Sequence position) {
    if (result.page().serial() >= serial || world_.chain().current().keys->operators_needed == 1) {
      return then(result, position);
    }
    operator_.move_on();
    sign(change, serial, then);
  });
}

void Reconfigurer::begin(const Edit& edit, const std::set<Bytes>& absent) {
  readmits_ = false;
  drafted_from_ = world_.chain().epochs().back();
  drafted_under_ = world_.checker().rules();
  epochs::Draft& draft = draft_.emplace(*drafted_from_);
  new_keys_.clear();
  site_keys_.clear();
  edit(draft, [this] { return new_keys_.emplace_back(world_.keys().new_signer())->public_key(); });
  if (draft.config().accountability.enabled != drafted_from_->config.accountability.enabled) {
    world_.client_pool().expect_end_of_restore();
  }
  assign_addresses(draft.config());
  raise_to_valid_limits(draft.config());
  const bool renews = drafted_from_->config.crypto.refresh_interval != Duration(0);
  const bool overlooks = overlooks_renewals_ || (draws_ && renews && random_.below(3) == 0);
  if (!overlooks) survey_shares();
  const auto proposal = make_proposal(absent);
  if (!proposal) return;
  if (proposal->next->keys->operators_needed <= drafted_from_->keys->operators_needed)
    return propose(*proposal);
  phase_ = Phase::kOrdering;
  approvers_.grant_rights([this, proposal] { propose(*proposal); });
}

void Reconfigurer::survey_shares() {
  std::map<SiteId, epochs::RenewedShares> sites;
  for (const epochs::Member& member : drafted_from_->members()) {
    Machine& host = world_.cluster().host(member.key);
    if (!host.running() || host.is_corrupt() || host.epoch() != drafted_from_->number) continue;
    const auto said = epochs::RenewedShares::in(host.server().status(),
                                                *drafted_from_->keys->sites[member.id.site].site);
    sites[member.id.site].differ_from_dealt |= said.differ_from_dealt;
    sites[member.id.site].have_deals |= said.have_deals;
  }
  for (const auto& [site, shares] : sites) draft_->set_shares(site, shares);
}

std::optional<epochs::Proposal> Reconfigurer::make_proposal(const std::set<Bytes>& absent) {
  const epochs::Chain& chain = world_.chain();
  draft_->set_absent(absent);
  const auto next = draft_->finish([this](const ClusterConfig& config, SiteId site, const auto&) {
    crypto::SitePublicKeyPtr& key = site_keys_[site];
    if (!key) key = world_.keys().new_site_key(config, site).value();
    return Result<crypto::SitePublicKeyPtr>(key);
  });
  if (!next) return std::nullopt;
  const auto versioned = epochs::with_version(chain.current(), *next, drafted_under_);
  Bytes change = epochs::encode_change(chain, serial_, &versioned.value(), absent);
  auto proposal =
      chain.read(epochs::sign_change(chain, std::move(change), *world_.keys().clients[0]));
  if (!proposal || !epochs::check_safety(chain, *proposal)) return std::nullopt;
  return std::move(*proposal);
}

void Reconfigurer::propose(epochs::Proposal proposal) {
  proposal_ = std::move(proposal);
  serial_ = proposal_->serial;
  sign(proposal_->encoded(), serial_, [this](const wire::ChangeResult& result, Sequence position) {
    proposed_at_ = world_.now();
    if (auto approved = world_.chain().read(result.page().pending());
        approved && approved->encoded() == proposal_->encoded()) {
      proposal_ = std::move(*approved);
    }
    for (const auto& key : new_keys_) world_.epoch_driver().invite(key, *proposal_);
    follow(result, position);
  });
}

void Reconfigurer::follow(const wire::ChangeResult& result, Sequence position) {
  if (result.page().pending().change() != proposal_->encoded()) {
    world_.checker().violation("operator: the proposed change is not pending: " + result.refusal());
  }
  phase_ = Phase::kPending;
  mark_ = position;
  marked_at_ = world_.now();
  replies_.clear();
}

void Reconfigurer::go_on() {
  const epochs::Chain& chain = world_.chain();
  progress_ = epochs::progress_of(chain, *proposal_, mark_, replies_);
  const bool has_listened = world_.now() >= marked_at_ + kMarkAgainAfter / 2;
  if (progress_.waiting.empty()) {
    const auto has_answered = [this](const auto& voter) { return replies_.contains(voter.key); };
    // Only a readmission waits for tickets.
    const bool has_tickets =
        !readmits_ || std::ranges::all_of(epochs::absent_voters(chain, *proposal_), has_answered);
    return has_tickets || has_listened ? finish(progress_.ready, false) : ask_members();
  }
  const auto joins = [&chain](const auto& one) {
    return !chain.current().has_member(one.member.key);
  };
  if (draws_ && !replies_.empty() && std::ranges::all_of(progress_.waiting, joins) &&
      random_.below(8) == 0) {
    return finish(progress_.ready, true);
  }
  if (gives_up() || (has_listened && world_.now() >= proposed_at_ + patience_)) return give_up();
  if (world_.now() >= marked_at_ + kMarkAgainAfter && !progress_.is_fetching) {
    return order({}, [this](const auto& result, Sequence position) { follow(result, position); });
  }
  ask_members();
}

void Reconfigurer::ask_members() {
  const epochs::Chain& chain = world_.chain();
  const wire::EpochRequest request =
      epochs::ready_question(chain, *proposal_, mark_, world_.checker().rules());
  std::vector<epochs::Member> members = epochs::awaited_members(chain, *proposal_);
  std::ranges::copy(epochs::absent_voters(chain, *proposal_), std::back_inserter(members));
  for (const epochs::Member& member : members) {
    world_.epoch_driver().ask_as_client(
        operator_.site(), member.key, request,
        [this, key = member.key](auto reply) { hear(key, std::move(reply)); });
  }
}

// The change is not finished yet, so a store that notes it is older than its link.
void Reconfigurer::hear(const Bytes& member, wire::EpochReply reply) {
  if (phase_ != Phase::kPending) return;
  replies_[member] = std::move(reply);
  Machine& host = world_.cluster().host(member);
  if (host.running() && !drafted_under_.has(Feature::kTickets)) {
    host.witness(drafted_from_->number, proposal_->encoded());
  }
}

void Reconfigurer::finish(const wire::AllReady& ready, bool is_early) {
  wire::ChangeStep step;
  *step.mutable_finish() = ready;
  order(step, [this, is_early](const wire::ChangeResult& result, Sequence position) {
    const bool has_ended = result.page().ended_at() > 0 || result.page().serial() == 0;
    if (has_ended == is_early) {
      world_.checker().violation(
          is_early ? "epochs: a change is finished before a new member is ready"
                   : "operator: the cluster does not finish: " + result.refusal());
    }
    if (!has_ended) return follow(result, position);
    phase_ = Phase::kSwitching;
  });
}

bool Reconfigurer::may_be_absent(const epochs::Member& member) const {
  if (world_.chain().current().has_member(member.key)) return true;
  // An operator who wants a particular change waits for the servers that it adds.
  return draws_ && exemptions::joining_server_may_be_absent(
                       !world_.disk_faults().has_no_faulty_server(member.id.site));
}

// It keeps the pending change, and lists these members as absent in the step that finishes it.
bool Reconfigurer::go_on_without(const std::set<Bytes>& absent) {
  if (!draws_ || !world_.checker().rules().has(Feature::kAbsenceAtFinish) ||
      random_.below(4) == 0) {
    return false;
  }
  auto other = epochs::with_absent(world_.chain(), *proposal_, absent);
  if (!other) return false;
  proposal_ = std::move(*other);
  order({}, [this](const wire::ChangeResult& result, Sequence position) {
    proposed_at_ = world_.now();
    follow(result, position);
  });
  return true;
}

void Reconfigurer::give_up() {
  std::set<Bytes> absent = proposal_->absent;
  for (const epochs::Progress::Waiting& one : progress_.waiting) {
    if (may_be_absent(one.member)) absent.insert(one.member.key);
  }
  if (!overlooks_renewals_) survey_shares();
  const bool goes_on = !gives_up() && absent != proposal_->absent;
  if (goes_on && go_on_without(absent)) return;
  auto again = goes_on ? make_proposal(absent) : std::nullopt;
  if (again) {
    probe<"change lists a member as absent">();
    return propose(std::move(*again));
  }
  probe<"change withdrawn">();
  withdraw();
}

// The raise has withdrawn the change, unless this step has proposed it only afterwards.
void Reconfigurer::give_up_after_raise(const wire::ChangeResult& result) {
  drafted_under_ = Rules(result.rules());
  serial_ = result.page().serial();
  result.page().has_pending() || !result.page().proposals().empty() ? withdraw() : end_change();
}

void Reconfigurer::withdraw() {
  const Bytes withdrawal = epochs::encode_change(world_.chain(), serial_++, nullptr, {});
  sign(withdrawal, serial_, [this](const wire::ChangeResult& result, Sequence /*position*/) {
    if (result.page().has_pending())
      world_.checker().violation("operator: a withdrawal has failed");
    end_change();
  });
}

void Reconfigurer::end_change() {
  for (const auto& key : new_keys_) world_.supervisor().dismiss(key->public_key());
  phase_ = Phase::kIdle;
}

}  // namespace steward::sim
