#include "server/replica/epoch/quarantine.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "common/probe.h"
#include "server/ordering/counters.h"
#include "server/ordering/operator_commands.h"
#include "server/ordering/recovery/epoch_recovery.h"

namespace steward::replica {
namespace {

constexpr Duration kQuickQuestion = 100ms;
constexpr Duration kSlowQuestion = 1s;
constexpr std::uint32_t kQuickQuestions = 50;

const char* why_silent(wire::QuarantineReason reason) {
  if (reason == wire::QUARANTINE_EMPTY) return "is in quarantine, because its store began empty";
  if (reason == wire::QUARANTINE_RESTORED) return "is in quarantine, because its store is a copy";
  return "is in quarantine, because its site has forgotten what it promised";
}

}  // namespace

bool Quarantine::is_enabled() const {
  return ordering::has_epoch_recovery(epoch_) && !epoch_.site().is_executor(epoch_.self.server);
}

// A process declares its restore only once, or a new epoch would undo what it has found out since.
bool Quarantine::open(const step::layout::Stored& stored, bool restored,
                      std::shared_ptr<ProcessMemory> memory) {
  memory_ = std::move(memory);
  is_stored_ = stored.quarantine.has_value();
  is_blank_ = stored.is_blank();
  has_run_ = stored.own_life && stored.own_life->life().incarnation() > 0;
  const auto is_of_batch = [](const agreement::Record& record) { return record.sequence > 0; };
  has_batches_ = stored.snapshot > 0 || std::ranges::any_of(stored.records, is_of_batch);
  if (!is_enabled()) return restored;
  if (is_stored_) record_ = *stored.quarantine;
  if (!is_stored_ && is_blank_) record_.set_reason(wire::QUARANTINE_EMPTY);
  if (restored && (!memory_->has_noted_restore || !is_stored_)) {
    // A copy of a contradicted store is known to be incomplete, so nobody may attest it.
    const bool is_refuted = has_run_ && record_.reason() == wire::QUARANTINE_CONTRADICTED &&
                            Rules(epoch_.keys->rules).has(Feature::kAttestedCopies);
    record_.Clear();
    record_.set_reason(is_refuted ? wire::QUARANTINE_CONTRADICTED : wire::QUARANTINE_RESTORED);
  }
  const bool is_copy = restored || record_.reason() == wire::QUARANTINE_RESTORED;
  if (record_.free_from() > 0 && record_.free_from() <= exchange_.chain().current().number) {
    probe<"new epoch ends a quarantine">();
    record_.Clear();
  }
  is_unsaved_ =
      !is_stored_ || record_.SerializeAsString() != stored.quarantine->SerializeAsString();
  return is_copy;
}

// A record from an epoch with this mode says nothing of what happens to the store without it.
void Quarantine::start() {
  if (is_stored_ && !is_enabled()) {
    step::layout::put_quarantine(std::nullopt, box_.output().write);
    box_.output().sync = true;
  }
  if (is_unsaved_) store();
  if (!holds()) return;
  exchange_.begin_asking();
  timer_.start(Duration(0));
}

void Quarantine::store() {
  step::layout::put_quarantine(record_, box_.output().write);
  box_.output().sync = true;
}

// --- questions and answers

void Quarantine::on_timer() {
  timer_.on_fired();
  memory_->has_noted_restore = true;  // The first step has been written, and was not abandoned.
  if (!holds()) return;
  std::vector<ServerId> to;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    for (ServerIndex server = 0; server < epoch_.servers_of(site); ++server) {
      if (ServerId{site, server} != epoch_.self) to.push_back({site, server});
    }
  }
  wire::Introduction question;
  question.mutable_quarantine_question()->set_nonce(epoch_.nonce);
  box_.send(std::move(to), wire::KIND_INTRODUCTION, question);
  timer_.start(++rounds_ < kQuickQuestions ? kQuickQuestion : kSlowQuestion);
}

bool Quarantine::on_message(ServerId from, const verify::Inbound& message,
                            const ordering::Ordering* running, bool has_ended) {
  const auto* in = std::get_if<verify::Introduced>(&message);
  if (in != nullptr && in->body.has_quarantine_question()) {
    answer(from, in->body.quarantine_question().nonce(), running, has_ended);
    return true;
  }
  if (in == nullptr || !in->body.has_quarantine_answer()) return false;
  on_answer(from, in->body.quarantine_answer());
  return true;
}

// A server that has not replayed its log does not know what that holds. One that has lost state
// knows as little, but it counts among the faulty ones, and so does a blank one that once ran.
void Quarantine::answer(ServerId to, std::uint64_t nonce, const ordering::Ordering* running,
                        bool has_ended) {
  wire::Introduction message;
  wire::QuarantineAnswer& answer = *message.mutable_quarantine_answer();
  answer.set_nonce(nonce);
  if (running == nullptr) {
    answer.set_has_heard(!is_blank_);
    answer.set_has_ended(!is_blank_ && !holds());
  } else {
    answer.set_has_heard(running->has_heard_from(to));
    answer.set_has_ended(has_ended || exchange_.has_voted());
    answer.set_is_intact(!record_.is_unconfirmed() &&
                         running->memory() == ordering::Ordering::Memory::kIntact);
  }
  box_.send({to}, wire::KIND_INTRODUCTION, message);
}

void Quarantine::on_answer(ServerId from, const wire::QuarantineAnswer& answer) {
  if (!holds() || answer.nonce() != epoch_.nonce) return;
  Witness& witness = witnesses_[from];
  witness.has_not_heard |= !answer.has_heard();
  witness.has_not_ended |= !answer.has_ended();
  witness.is_intact = answer.is_intact();
  if (from.site == epoch_.self.site) witness.has_not_heard = !answer.has_heard();
  review();
}

bool Quarantine::takes(const verify::ClientInbound& message) const {
  if (std::holds_alternative<verify::CopiesAttested>(message)) return true;
  const auto* statement = std::get_if<verify::DeclaredGone>(&message);
  return holds() && statement != nullptr && !statement->request.has_server();
}

void Quarantine::declare_gone(const verify::DeclaredGone& statement, ordering::Ordering& ordering) {
  if (!ordering::declare_gone(statement, epoch_, ordering, box_) || !holds()) return;
  gone_.insert(statement.request.site());
  review();
}

// A copy from an earlier epoch has lost its log on entering this one, and is most likely outdated.
bool Quarantine::can_be_attested() const {
  return record_.reason() == wire::QUARANTINE_RESTORED && has_run_ &&
         Rules(epoch_.keys->rules).has(Feature::kAttestedCopies);
}

// The ordering still takes the store for a copy, and checks it against its peers and other sites.
void Quarantine::attest(const verify::CopiesAttested& statement) {
  if (!can_be_attested() || std::ranges::count(statement.request.runs(), epoch_.nonce) == 0) {
    return box_.count(ordering::counters::kStaleStatement);
  }
  if (!attesting_operators_.insert(statement.client).second) return;
  box_.output().orders.push_back("statement of " + to_hex(statement.client) +
                                 ": this copy of the store is complete");
  if (attesting_operators_.size() < epoch_.keys->operators_needed) return;
  probe<"operators end the quarantine of a complete copy">();
  record_.Clear();
  record_.set_is_unconfirmed(true);
  store();
}

// --- what the answers allow

template <class Predicate>
std::uint32_t Quarantine::count(SiteId site, const Predicate& predicate) const {
  const auto matches = [&](const auto& entry) { return std::invoke(predicate, entry.second); };
  return static_cast<std::uint32_t>(std::count_if(witnesses_.lower_bound({site, 0}),
                                                  witnesses_.lower_bound({site + 1, 0}), matches));
}

bool Quarantine::is_silent(SiteId site) const {
  const auto any = [](const Witness& /*witness*/) { return true; };
  return count(site, any) < epoch_.cluster.sites[site].quorums().quorum();
}

// A quorum of a site includes a correct server of each quorum that has acted for it. So many sites
// include a correct one of each quorum that this site was part of.
bool Quarantine::other_sites_attest(bool Witness::*fact) const {
  std::uint32_t attesting = 0;
  bool others_are_gone = true;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == epoch_.self.site) continue;
    const bool attests = count(site, fact) >= epoch_.cluster.sites[site].quorums().quorum();
    attesting += attests ? 1 : 0;
    others_are_gone &= attests || (gone_.contains(site) && is_silent(site));
  }
  const Quorums sites = epoch_.cluster.quorums();
  return attesting >= sites.knowers() || (others_are_gone && attesting + 1 >= sites.quorum());
}

// The site has to order without a server that has lost state, so that server needs a quorum anyway.
// One that starts late in a new cluster may be needed for the quorum, and nobody has met it.
bool Quarantine::is_site_intact() const {
  const SiteId own = epoch_.self.site;
  const std::uint32_t quorum = epoch_.site().quorums().quorum();
  if (count(own, &Witness::is_intact) >= quorum) return !may_hold_other_batches();
  const auto is_stranger = [](const Witness& peer) { return peer.is_intact && peer.has_not_heard; };
  return record_.reason() == wire::QUARANTINE_EMPTY && exchange_.chain().current().number == 0 &&
         count(own, is_stranger) >= std::max(quorum - 1, 1U);
}

// Peers that lost their disks before another site had heard from them count as a new site, and use
// its sequence numbers again. Only peers that still know this server can rule that out.
bool Quarantine::may_hold_other_batches() const {
  const auto knows_it = [](const Witness& peer) { return peer.is_intact && !peer.has_not_heard; };
  return has_batches_ && count(epoch_.self.site, knows_it) < epoch_.site().quorums().one_correct();
}

bool Quarantine::is_site_known() const {
  const auto has_heard = [](const Witness& witness) { return !witness.has_not_heard; };
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    const std::uint32_t enough = epoch_.cluster.sites[site].quorums().one_correct();
    if (site != epoch_.self.site && count(site, has_heard) >= enough) return true;
  }
  return false;
}

// A copy may hold batches of this epoch that no other site has seen, and its peers other ones.
// A contradicted store is blank only in a later epoch, where it is as good as an empty one.
void Quarantine::review() {
  const bool is_site_new = is_blank_ && other_sites_attest(&Witness::has_not_heard);
  const bool is_contradicted = !is_blank_ && record_.reason() == wire::QUARANTINE_CONTRADICTED;
  if (!is_contradicted && (is_site_intact() || is_site_new)) {
    record_.Clear();
    record_.set_is_unconfirmed(!is_site_new);
    return store();
  }
  if (record_.free_from() > 0 || !other_sites_attest(&Witness::has_not_ended)) return;
  record_.set_free_from(exchange_.chain().current().number + 1);
  store();
}

void Quarantine::finish_step(const ordering::Ordering& running) {
  if (record_.is_unconfirmed() && running.voting()) {
    record_.Clear();
    store();
  }
  if (!is_enabled() || running.memory() != ordering::Ordering::Memory::kSiteHasLostState) return;
  probe<"contradicted site goes into quarantine">();
  record_.Clear();
  record_.set_reason(wire::QUARANTINE_CONTRADICTED);
  store();
  step::Output& out = box_.output();
  out.sends.clear();
  out.to_clients.clear();
  out.jobs.clear();
  out.then = step::Then::kReopen;
}

void Quarantine::add_status(wire::StatusReply& reply) const {
  if (!holds()) return;
  const bool needs_readmission = !is_blank_ || is_site_known();
  *reply.mutable_quarantine() = record_;
  reply.mutable_quarantine()->set_needs_readmission(needs_readmission);
  if (can_be_attested()) reply.mutable_quarantine()->set_run(epoch_.nonce);
  reply.mutable_quarantine()->set_attestations(
      static_cast<std::uint32_t>(attesting_operators_.size()));
  reply.set_silent(why_silent(record_.reason()));
  reply.clear_wait();
  // Until enough sites have answered, no new epoch frees the server, and `steward gone` has to.
  if (needs_readmission && record_.free_from() > 0) return;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site != epoch_.self.site && is_silent(site) && !gone_.contains(site)) {
      reply.mutable_wait()->add_sites(site);
    }
  }
}

}  // namespace steward::replica
