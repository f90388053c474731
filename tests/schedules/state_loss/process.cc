#include "process.h"

#include <algorithm>
#include <utility>

#include "protocol/epochs/tickets.h"
#include "server/ordering/testing/standing_ordering.h"
#include "server/replica/epoch/store_admission.h"

namespace steward::schedules::state_loss {
namespace {

using ordering::Confirmation;
using ordering::Readmission;
using Memory = ordering::Ordering::Memory;

// Readmission asks every 100 ms, and counts only the rounds in which a quorum has answered. No
// answer comes during a wait, so its first round has to use up the patience. All its rounds
// together make a site silent.
constexpr Duration kPatience = 100ms;
constexpr unsigned kRoundsOfWait = 8;
constexpr const char* kVoterOfRound = "round";  // Readmission forgets such a peer in each round.

template <class... Numbers>
std::string join(Numbers... numbers) {
  return ((std::to_string(numbers) + ",") + ...);
}

std::string sized(const std::string& text) { return join(text.size()) + text; }

wire::Introduction body_of(const step::Outgoing& message) {
  wire::Introduction body;
  body.ParseFromString(message.body);
  return body;
}

}  // namespace

std::string Disk::key() const {
  std::string key = join(std::uint32_t{chain}, log.known.view, log.known.sequence, log.executed);
  for (const Position& vote : log.heard) key += join(vote.view, vote.sequence);
  for (const auto& [name, value] : pairs) {
    // The number of the chain stands for the links, which are long.
    if (!name.starts_with('c')) key += sized(name) + sized(value);
  }
  return key;
}

// All copies of a process share what its parts refer to, and leave no state in it.
struct Process::Opening {
  Opening(const epochs::Chain& chain, const Deployment::Member& self, std::uint64_t nonce,
          const replica::Run& run)
      : epoch{chain.current().config, self.id, chain.current().keys, {}, nonce},
        box(self.id, epoch.site().servers.size()),
        exchange(chain, chain.current().member(self.id), run, self.signer, box) {}

  ordering::EpochConfig epoch;
  step::Outbox box;
  replica::EpochExchange exchange;
  std::shared_ptr<replica::ProcessMemory> memory = std::make_shared<replica::ProcessMemory>();
};

Process::Process(const Deployment& deployment, unsigned member, Disk disk, unsigned number,
                 bool is_restored)
    : deployment_(deployment),
      member_(member),
      number_(number),
      log_(disk.log),
      chain_(disk.chain) {
  store_.pairs = std::move(disk.pairs);
  memory_.is_restored = is_restored;
  open();
}

step::Output& Process::output() const { return opening_->box.output(); }

// --- opening

void Process::enter(Id chain) {
  chain_ = chain;
  log_ = {};
  openings_ = 0;
  open();
}

void Process::open() {
  const epochs::Chain& chain = deployment_.chain(chain_);
  const Deployment::Member& self = deployment_[member_];
  const std::uint64_t nonce = number_ << 8 | chain.current().number << 4 | ++openings_;
  const auto prepared =
      replica::prepare_store(store_, chain, self.signer->public_key(), nonce, memory_);
  if (!prepared) throw Violation("A store does not open: " + prepared.error().message);
  quarantine_.reset();
  readmission_.reset();
  start_wait_.reset();
  has_waited_ = site_asks_ = false;
  starts_ = 0;
  of_peers_ = of_start_wait_ = {};
  if (!chain.current().has_member(self.signer->public_key())) return;

  opening_ = std::make_shared<Opening>(chain, self, nonce, memory_.run);
  if (bounds().is_steward) opening_->epoch.cluster.wide = WideProtocol::kSteward;
  *opening_->memory = memory_;
  is_sure_ = bounds().is_steward || deployment_.sites() == 1;
  const step::layout::Stored stored = step::layout::load(store_).value();
  quarantine_.emplace(opening_->epoch, opening_->exchange, opening_->memory, opening_->box);
  confirmation_ = as_mistaken(quarantine_->open(stored));
  if (!quarantine_->holds()) start_ordering(stored);
  finish_step();
}

Confirmation Process::as_mistaken(Confirmation confirmation) const {
  const Mistake mistake = bounds().mistake;
  if (confirmation == Confirmation::kByRecovery) {
    return mistake == Mistake::kEmptyStoreIsConfirmed ? Confirmation::kNeeded : confirmation;
  }
  const wire::Tickets& listed = deployment_.chain(chain_).current().link.tickets();
  const bool is_given =
      (mistake == Mistake::kConfirmationOutlastsEpoch && memory_.run.confirmed_in) ||
      (mistake == Mistake::kTokenConfirms && epochs::admits(listed, opening_->exchange.ticket()));
  return is_given ? Confirmation::kGiven : confirmation;
}

void Process::start_ordering(const step::layout::Stored& stored) {
  const ordering::EpochConfig& epoch = opening_->epoch;
  start_wait_.emplace(epoch.cluster, epoch.nonce, confirmation_, stored.start, opening_->box);
  start_wait_->start(bounds().is_steward ? log_.known : Position());
  readmission_.emplace(Readmission::Options{epoch.self.server, epoch.site().quorums(), epoch.nonce,
                                            1, bounds().is_steward, kPatience, confirmation_},
                       Readmission::Stored{stored.own_life, stored.lives, stored.said});
  Actions actions;
  readmission_->start(actions);
  if (bounds().is_steward && phase() != Phase::kRecovering) readmission_->extend({0, 1}, actions);
  perform(actions);
}

// --- what the parts are told of the ordering

Phase Process::phase() const {
  if (!readmission_) return quarantine_ ? Phase::kInQuarantine : Phase::kOutside;
  if (readmission_->voting()) return Phase::kVoting;
  if (readmission_->state() == Readmission::State::kLearning) return Phase::kRecovering;
  return confirmation_ == Confirmation::kByRecovery ? Phase::kLeaving : Phase::kAsking;
}

// This is the rule of SharedParts::memory.
Memory Process::memory() const {
  if (phase() == Phase::kRecovering) return Memory::kServerHasLostState;
  if (readmission_->is_outvoted()) return Memory::kPeersHaveLostState;
  return phase() == Phase::kVoting && !start_wait_->waits() ? Memory::kConfirmed
                                                            : Memory::kUnconfirmed;
}

// A witness reports the checkpoint before its last batch, and a server that has caught up with that
// batch stands at the one after it. The empty batches between the two are left out.
Readmission::Standing Process::standing(Sequence batch) const {
  const Sequence length = bounds().is_steward ? 1 : Readmission::kIntervals;
  return {log_.known.view, log_.known.view, false, batch * length};
}

ordering::StartWait::Here Process::here() const {
  if (!bounds().is_steward) return {0, starts_};
  return {log_.known.view, log_.executed};
}

void Process::catch_up(View view, Sequence batch) {
  log_.known = {std::max(log_.known.view, view), std::max(log_.known.sequence, batch)};
  log_.executed = std::max(log_.executed, batch);
}

// --- messages

Process::Messages Process::receive(ServerId from, const wire::Introduction& message) {
  *opening_->memory = memory_;
  const verify::Introduced in{message, {}};
  ordering::StandingOrdering running;
  if (readmission_) running.known_loss = memory();
  running.votes = phase() == Phase::kVoting && !(bounds().is_steward && start_wait_->waits());
  if (message.has_quarantine_answer()) {
    of_peers_.erase(join(from.server));
    if (message.quarantine_answer().is_witness()) of_peers_.insert(join(from.server));
  }
  Messages replies;
  const bool has_ended = log_.known.sequence == kFinalBatch;
  if (quarantine_->on_message(from, in, readmission_ ? &running : nullptr, has_ended) ||
      !readmission_) {
    // The message is not for the ordering.
  } else if (message.has_hello()) {
    Actions actions;
    readmission_->receive(from.server, in, standing(log_.known.sequence), actions);
    perform(actions);
    replies.push_back(actions.sends.at(0).second);
  } else if (message.has_answer()) {
    on_hello_answer(from.server, in);
  } else if (message.has_start_answer()) {
    on_start_answer(from, message.start_answer());
  } else if (!bounds().is_steward || !readmission_->has_lost_state() ||
             bounds().mistake == Mistake::kRecoveringServerVouches) {
    // This is the rule of PromiseGuard::on_message.
    start_wait_->on_question(from, message.start_question(), here(), log_.heard.at(from.site));
  }
  for (const step::Outgoing& reply : finish_step().sends) replies.push_back(body_of(reply));
  return replies;
}

// A server that recovers catches up only as far as it has to.
void Process::on_hello_answer(ServerIndex from, const verify::Introduced& in) {
  const wire::HelloAnswer& answer = in.body.answer();
  const ordering::Reach reach = ordering::reach_in(answer.known());
  const bool is_witness = phase() == Phase::kRecovering && answer.votes() && !answer.refused() &&
                          !(bounds().is_steward && reach.covers(ordering::kUnknownReach));
  const Position bound = bounds().is_steward
                             ? Position{reach.view, std::max<Sequence>(reach.sequence, 1) - 1}
                             : Position{answer.view(), answer.stable() / Readmission::kIntervals};
  const Quorums site = opening_->epoch.site().quorums();
  if (answer.refused()) {
    of_peers_.insert(join(from, answer.known().incarnation(), answer.known().count()));
  } else if (is_witness) {
    of_peers_.insert(join(from));
  } else if (phase() == Phase::kAsking && !answer.learns()) {
    const bool may_tire = answer.votes() && site.knowers() > site.quorum();
    of_peers_.insert(join(from, may_tire));
    if (may_tire) of_peers_.insert(kVoterOfRound + join(from));
  }
  Actions actions;
  readmission_->receive(from, in, standing(log_.known.sequence + 1), actions);
  for (const Position next : {Position{bound.view, 0}, bound}) {
    if (!is_witness || phase() != Phase::kRecovering) break;
    catch_up(next.view, next.sequence);
    readmission_->observe(standing(log_.known.sequence + 1), actions);
  }
  perform(actions);
}

void Process::on_start_answer(ServerId from, const wire::StartAnswer& answer) {
  const bool is_near = from.site == opening_->epoch.self.site;
  if (!is_near || !answer.waits() || (!bounds().is_steward && answer.executed() > 0)) {
    of_start_wait_.insert(join(from.site, from.server, answer.waits(), answer.view(),
                               answer.executed(), answer.vote_view(), answer.vote_sequence()));
  }
  start_wait_->on_answer(from, answer);
  start_wait_->follow(here());
  if (bounds().is_steward && start_wait_->waits()) catch_up(answer.view(), answer.executed());
}

wire::FoundingReply Process::found(const wire::Founding& founding) {
  *opening_->memory = memory_;
  verify::FoundingAsked asked;
  *asked.request.mutable_founding() = founding;
  quarantine_->on_request(1, asked);
  return finish_step().to_clients.at(0).message.founding_reply();
}

// --- time and operators

void Process::wait() {
  *opening_->memory = memory_;
  Actions actions;
  for (unsigned round = 0; round < kRoundsOfWait; ++round) {
    readmission_->on_timer(actions);
    start_wait_->on_timer();
  }
  std::erase_if(of_peers_, [](const std::string& note) { return note.starts_with(kVoterOfRound); });
  has_waited_ = true;
  perform(actions);
  finish_step();
  if (bounds().mistake == Mistake::kTimeoutConfirms) declare_all_gone();
}

void Process::declare_all_gone() {
  *opening_->memory = memory_;
  Actions actions;
  for (const ServerIndex peer : readmission_->awaited_peers()) {
    readmission_->declare_gone(peer, actions);
  }
  for (SiteId site = 0; site < deployment_.sites(); ++site) start_wait_->declare_gone(site);
  perform(actions);
  finish_step();
}

// --- the order

void Process::extend_reach(Position position) {
  *opening_->memory = memory_;
  Actions actions;
  readmission_->extend({position.view, position.sequence + 1}, actions);
  perform(actions);
  finish_step();
}

void Process::vote(Position position, Sequence previous, Set sites) {
  const bool is_batch = position.sequence > previous;
  if (is_batch) catch_up(position.view, previous);
  log_.known = position;
  for (unsigned site = 0; site < deployment_.sites(); ++site) {
    if (!has(sites, site) || site == deployment_[member_].id.site) continue;
    log_.heard.at(site) = {position.view, is_batch ? position.sequence : 0};
  }
  sync();
}

bool Process::hear(ServerIndex from, const wire::Life& life) {
  *opening_->memory = memory_;
  Actions actions;
  const bool is_current = readmission_->heard(from, life, actions);
  perform(actions);
  finish_step();
  return is_current;
}

void Process::sync() {
  *opening_->memory = memory_;
  output().sync = true;
  finish_step();
}

void Process::follow_site(unsigned starts, bool asks, bool has_own_report) {
  *opening_->memory = memory_;
  is_sure_ = true;
  starts_ = starts;
  site_asks_ = asks;
  if (has_own_report) {
    start_wait_->note_own_start(starts);
    of_start_wait_.insert(join(starts));
  }
  finish_step();
}

void Process::contradict() {
  *opening_->memory = memory_;
  finish_step(/*is_contradicted=*/true);
}

// --- the end of a step

void Process::perform(const Actions& actions) {
  if (actions.durable) output().sync = true;
  if (actions.memory_lost || phase() == Phase::kVoting) of_peers_.clear();
}

// It follows SiteRecovery::follow_other_sites and VotingGate::seal_output.
step::Output Process::finish_step(bool is_contradicted) {
  if (readmission_) {
    start_wait_->follow(here());
    if (!bounds().is_steward && is_sure_ && !site_asks_) start_wait_->on_site_sure();
    start_wait_->erase_record_if_ended();
    if (!start_wait_->waits()) of_start_wait_.clear();
    ordering::StandingOrdering running;
    running.known_loss = is_contradicted ? Memory::kSiteHasLostState : memory();
    quarantine_->finish_step(running);
  }
  step::Output out = std::exchange(output(), {});
  if (readmission_ && out.sync) {
    readmission_->count_step();
    step::layout::put_own_life(readmission_->own_record(), out.write);
    for (const auto& [peer, life] : readmission_->peers().take_dirty()) {
      step::layout::put_life(peer, life, out.write);
    }
  }
  (void)store_.write(out.write, out.sync);
  if (!out.when_durable.empty()) quarantine_->on_timer(step::TimerClass::kFoundingStored);
  memory_ = *opening_->memory;
  if (out.then == step::Then::kReopen) open();
  return out;
}

// --- what the search sees

std::map<ServerIndex, wire::Introduction> Process::questions() const {
  std::map<ServerIndex, wire::Introduction> all;
  if (readmission_) {
    Actions actions;
    Readmission(*readmission_).on_timer(actions);
    for (const auto& [peer, message] : actions.sends) {
      if (message.has_hello()) all[peer] = message;
    }
  } else if (quarantine_) {
    replica::Quarantine(*quarantine_).on_timer(step::TimerClass::kQuarantine);
    const wire::Introduction question = body_of(std::exchange(output(), {}).sends.at(0));
    for (const ServerId peer : opening_->box.others()) all[peer.server] = question;
  }
  return all;
}

std::optional<wire::Introduction> Process::start_question() const {
  if (!start_wait_) return std::nullopt;
  ordering::StartWait(*start_wait_).on_timer();
  const step::Output out = std::exchange(output(), {});
  if (out.sends.empty()) return std::nullopt;
  return body_of(out.sends.front());
}

Summary Process::summary() const {
  Summary summary{member_, deployment_.chain(chain_).current().number, phase(), log_,
                  Ticket{memory_.run.token, memory_.run.nonce}};
  if (phase() == Phase::kInQuarantine) {
    wire::StatusReply status;
    quarantine_->add_status(status);
    summary.is_unused = status.quarantine().awaits_founding();
  }
  if (!readmission_) return summary;
  summary.has_waited = has_waited_;
  summary.has_reach = readmission_->granted(readmission_->asked());
  summary.is_sure = is_sure_;
  summary.waits_for_sites = start_wait_->waits();
  for (SiteId site = 0; site < deployment_.sites(); ++site) {
    if (start_wait_->insists_on(site)) summary.awaited_sites |= only(site);
  }
  return summary;
}

std::string Process::key() const {
  const Summary now = summary();
  const replica::Run& run = memory_.run;
  std::string key =
      join(member_, number_, openings_, static_cast<int>(now.phase), run.nonce,
           run.confirmed_in.value_or(kMostEpochs), run.recovers_in.value_or(kMostEpochs),
           now.has_reach, now.is_sure, now.waits_for_sites, now.awaited_sites, starts_, site_asks_,
           has_waited_ && now.phase == Phase::kAsking);
  for (const std::string& note : of_peers_) key += note + "p";
  for (const std::string& note : of_start_wait_) key += note + "s";
  if (!readmission_) return key;
  for (const ServerIndex peer : readmission_->awaited_peers()) key += join(peer) + "a";
  for (const ServerIndex peer : readmission_->peers().outdated_voters()) key += join(peer) + "o";
  for (const ServerId peer : opening_->box.others()) {
    key += sized(readmission_->peers().of(peer.server).SerializeAsString());
  }
  for (SiteId site = 0; now.waits_for_sites && site < deployment_.sites(); ++site) {
    key += join(site != opening_->epoch.self.site && start_wait_->is_silent(site));
  }
  return key;
}

}  // namespace steward::schedules::state_loss
