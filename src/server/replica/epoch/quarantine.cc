#include "server/replica/epoch/quarantine.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "server/replica/epoch/store_admission.h"

namespace steward::replica {
namespace {

using Memory = ordering::Ordering::Memory;

constexpr Duration kQuickQuestion = 100ms;
constexpr Duration kSlowQuestion = 1s;
constexpr std::uint32_t kQuickQuestions = 50;

const char* why_silent(wire::QuarantineReason reason) {
  if (reason == wire::QUARANTINE_EMPTY) return "is in quarantine, because its store began empty";
  if (reason == wire::QUARANTINE_RESTORED) return "is in quarantine, because its store is a copy";
  if (reason == wire::QUARANTINE_CONTRADICTED) {
    return "is in quarantine, because its site has forgotten what it promised";
  }
  if (reason == wire::QUARANTINE_OUTVOTED) {
    return "is in quarantine, because its peers have forgotten votes that it remembers";
  }
  return "is in quarantine, because the last change has not admitted its store";
}

}  // namespace

Quarantine::Quarantine(const ordering::EpochConfig& epoch, EpochExchange& exchange,
                       std::shared_ptr<ProcessMemory> memory, step::Outbox& box)
    : epoch_(epoch),
      exchange_(exchange),
      memory_(std::move(memory)),
      box_(box),
      timer_(step::TimerClass::kQuarantine, box),
      founder_(exchange, box) {}

ordering::Confirmation Quarantine::open(const step::layout::Stored& stored) {
  if (epoch_.site().is_executor(epoch_.self.server)) return ordering::Confirmation::kGiven;
  record_ = stored.quarantine.value_or(wire::Quarantine());
  if (record_.token() == 0) record_.set_reason(wire::QUARANTINE_EMPTY);
  has_run_ = stored.own_life.has_value();
  is_leaving_ =
      record_.reason() != wire::QUARANTINE_NONE && memory_->run.recovers_in == epoch_number();
  holds_ = record_.reason() != wire::QUARANTINE_NONE && !is_leaving_;
  const auto is_of_batch = [](const agreement::Record& record) { return record.sequence > 0; };
  const bool has_batches = stored.snapshot > 0 || std::ranges::any_of(stored.records, is_of_batch);
  founder_.open(
      epoch_number() == 0 ? stored.founding : std::nullopt,
      holds_ && record_.reason() == wire::QUARANTINE_EMPTY && epoch_number() == 0 && !has_batches);
  if (is_leaving_) return ordering::Confirmation::kByRecovery;
  return is_run_confirmed() ? ordering::Confirmation::kGiven : ordering::Confirmation::kNeeded;
}

// A run that a link lists has seen every later epoch. Peers vouch only for their own epoch, which
// may have been over when they did so.
bool Quarantine::is_run_confirmed() const {
  const auto lists_it = [this](const epochs::EpochPtr& epoch) {
    return epochs::confirms(epoch->link.tickets(), exchange_.ticket());
  };
  return memory_->run.confirmed_in == epoch_number() ||
         std::ranges::any_of(exchange_.chain().epochs(), lists_it);
}

void Quarantine::start() {
  if (!holds_) return;
  exchange_.begin_asking();
  timer_.start(Duration(0));
}

void Quarantine::store() {
  step::layout::put_quarantine(record_, box_.output().write);
  box_.output().sync = true;
}

// --- questions and answers

void Quarantine::on_timer(step::TimerClass timer) {
  if (timer == step::TimerClass::kFoundingStored) return founder_.on_durable();
  timer_.on_fired();
  wire::Introduction question;
  question.mutable_quarantine_question()->set_nonce(epoch_.nonce);
  question.mutable_quarantine_question()->set_wants_founding(founder_.awaits_signatures());
  box_.send(epoch_.other_servers(), wire::KIND_INTRODUCTION, question);
  timer_.start(++rounds_ < kQuickQuestions ? kQuickQuestion : kSlowQuestion);
}

bool Quarantine::on_message(ServerId from, const verify::Inbound& message,
                            const ordering::Ordering* running, bool has_ended) {
  const auto* in = std::get_if<verify::Introduced>(&message);
  if (in == nullptr) return false;
  if (in->body.has_quarantine_question()) {
    answer(from, in->body.quarantine_question(), running, has_ended);
  } else if (in->body.has_quarantine_answer()) {
    on_answer(from, in->body.quarantine_answer());
  } else if (!in->body.has_founding()) {
    return false;
  } else if (founder_.awaits_signatures() && founder_.take(in->body.founding())) {
    probe<"server is told of the founding">();
    on_founded();
  }
  return true;
}

// The asker may have voted in the next epoch, so a server at the end of this one is no witness.
void Quarantine::answer(ServerId to, const wire::QuarantineQuestion& question,
                        const ordering::Ordering* running, bool has_ended) {
  wire::Introduction message;
  if (question.wants_founding() && founder_.complete_list() != nullptr) {
    *message.mutable_founding() = *founder_.complete_list();
    box_.send({to}, wire::KIND_INTRODUCTION, message);
  }
  const bool recovers = running != nullptr && running->memory() == Memory::kServerHasLostState;
  wire::QuarantineAnswer& answer = *message.mutable_quarantine_answer();
  answer.set_nonce(question.nonce());
  answer.set_is_witness(running != nullptr && running->voting() && !has_ended &&
                        !exchange_.has_voted());
  answer.set_is_admitted(!holds_ && !is_leaving_ && !recovers);
  answer.set_is_unused(founder_.is_unused());
  box_.send({to}, wire::KIND_INTRODUCTION, message);
}

template <class Predicate>
std::uint32_t Quarantine::count_peers(const Predicate& predicate) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(answers_, [&](const auto& entry) {
    return entry.first.site == epoch_.self.site && std::invoke(predicate, entry.second);
  }));
}

// The store changes only once the site is known to work without it.
void Quarantine::on_answer(ServerId from, const wire::QuarantineAnswer& answer) {
  if (!holds_ || answer.nonce() != epoch_.nonce) return;
  answers_[from] = answer;
  if (waits_for_readmission(record_.reason()) ||
      count_peers(&wire::QuarantineAnswer::is_witness) < epoch_.site().quorums().quorum()) {
    return;
  }
  probe<"server leaves quarantine to recover">();
  memory_->run.recovers_in = epoch_number();
  box_.output().then = step::Then::kReopen;
}

// --- the founding

void Quarantine::on_request(step::ConnectionId connection, const verify::FoundingAsked& asked) {
  if (founder_.on_request(connection, asked)) on_founded();
}

void Quarantine::on_founded() {
  record_.clear_reason();
  store();
  if (epochs::confirms(founder_.complete_list()->tickets(), exchange_.ticket())) {
    memory_->run.confirmed_in = 0;
  }
  box_.output().then = step::Then::kReopen;
}

// --- the end of a step

// The store leaves its quarantine in the write with which the ordering records its recovery.
void Quarantine::finish_step(const ordering::Ordering& running) {
  const Memory memory = running.memory();
  if (memory == Memory::kServerHasLostState && std::exchange(is_leaving_, false)) {
    record_.clear_reason();
    store();
  }
  if (memory == Memory::kConfirmed) memory_->run.confirmed_in = epoch_number();
  if (memory == Memory::kSiteHasLostState) {
    probe<"contradicted site goes into quarantine">();
    record_.set_reason(wire::QUARANTINE_CONTRADICTED);
  } else if (memory == Memory::kPeersHaveLostState) {
    probe<"server keeps its state from peers that have lost theirs">();
    record_.set_reason(wire::QUARANTINE_OUTVOTED);
  } else {
    return;
  }
  record_.set_token(epoch_.nonce);
  store();
  drop_actions();
  box_.output().then = step::Then::kReopen;
}

void Quarantine::drop_actions() {
  step::Output& out = box_.output();
  out.sends.clear();
  out.to_clients.clear();
  out.timers.clear();
  out.when_durable.clear();
  out.jobs.clear();
}

// --- what operators and clients are told

bool Quarantine::awaits_founding() const {
  const auto is_unused = [](const auto& entry) { return entry.second.is_unused(); };
  return founder_.is_unused() && std::ranges::all_of(answers_, is_unused);
}

bool Quarantine::needs_readmission() const {
  if (waits_for_readmission(record_.reason())) return true;
  const Quorums site = epoch_.site().quorums();
  const std::uint32_t lost = 1 + count_peers(std::not_fn(&wire::QuarantineAnswer::is_admitted));
  return lost + site.quorum() > site.peers && !awaits_founding();
}

// An operator chooses the data to rescue by the sequence numbers in the statuses.
bool Quarantine::needs_replay_for(const verify::ClientInbound& request) const {
  return holds_ && has_run_ &&
         (std::holds_alternative<wire::SnapshotRequest>(request) ||
          (std::holds_alternative<wire::StatusRequest>(request) && needs_readmission()));
}

void Quarantine::answer_probe(step::ConnectionId connection, std::uint64_t id) {
  step::ToClient answer{connection, {}, {}};
  wire::QueryReply& reply = *answer.message.mutable_query_reply();
  reply.set_id(id);
  reply.set_epoch(epoch_number());
  reply.set_awaits_founding(awaits_founding());
  box_.output().to_clients.push_back(std::move(answer));
}

void Quarantine::add_status(wire::StatusReply& reply) const {
  if (!holds_) return;
  reply.mutable_quarantine()->set_reason(record_.reason());
  reply.mutable_quarantine()->set_needs_readmission(needs_readmission());
  reply.mutable_quarantine()->set_awaits_founding(awaits_founding());
  reply.set_silent(awaits_founding() ? "waits for the founding of its cluster"
                                     : why_silent(record_.reason()));
  // The ordering has not started, and so knows nothing about its site.
  reply.clear_wait();
  reply.clear_site_silence();
}

}  // namespace steward::replica
