#include "server/ordering/composed/site_recovery.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/blink/acknowledgement.h"
#include "protocol/site/site_vote.h"
#include "server/ordering/composed/timeout_votes.h"

namespace steward::ordering {
namespace {

constexpr Duration kHandshakeRound = 100ms;
// After so many questions another site is taken to be down, and is asked less often.
constexpr std::uint32_t kQuickQuestions = 32;

bool only_starts(const wire::Batch& batch) {
  return std::ranges::all_of(batch.items, [](const Bytes& item) {
    wire::LmEvent event;
    return event.ParseFromString(item) &&
           event.timeout().timer() == site::timer_of(site::SiteVote::kStart);
  });
}

}  // namespace

SiteRecovery::SiteRecovery(const EpochConfig& epoch, const site::LogicalMachine& machine,
                           const step::OrderState& order, const site::EventQueue& queue,
                           StartWait& start_wait, SiteSender& sender, step::Outbox& box)
    : epoch_(epoch),
      machine_(machine),
      order_(order),
      queue_(queue),
      start_wait_(start_wait),
      sender_(sender),
      box_(box),
      handshake_timer_(step::TimerClass::kDoubt, box),
      question_timer_(step::TimerClass::kGreeting, box) {}

bool SiteRecovery::on_message(ServerId from, const wire::Introduction& in) {
  if (in.has_start_question()) {
    start_wait_.on_question(from, in.start_question(), here(), {});
  } else if (in.has_start_answer()) {
    start_wait_.on_answer(from, in.start_answer());
  } else if (in.has_doubt()) {
    on_doubt(from, in.doubt());
  } else if (!in.has_sure()) {
    return false;
  } else if (in.sure().nonce() == epoch_.nonce) {
    std::uint64_t& lowest = assured_by_.try_emplace(from.server, in.sure().starts()).first->second;
    lowest = std::min<std::uint64_t>(lowest, in.sure().starts());
    if (assured_by_.size() >= epoch_.site().quorums().one_correct()) is_sure_ = true;
  }
  return true;
}

void SiteRecovery::on_timer(step::TimerClass timer_class) {
  if (timer_class == step::TimerClass::kDoubt) return handshake_timer_.on_fired();
  question_timer_.on_fired();
  ask_other_sites();
}

// --- within the site

// An empty site has the version with which its cluster began, and hears of a newer one from others.
// One site is enough, because it may be alone in having executed the raise, and cannot show that
// before it is answered.
bool SiteRecovery::is_in_handshake() const {
  if (is_handshake_complete_ || epoch_.cluster.sites.size() == 1) return false;
  return order_.rules().has(Feature::kRestartHandshake) || machine_.memory().starts() > 0 ||
         has_seen_handshake_;
}

// A peer that claims too many start events counts as a silent one.
bool SiteRecovery::has_reached_peers() const {
  const auto is_reached = [this](const auto& peer) {
    return peer.second <= machine_.memory().starts();
  };
  return std::ranges::count_if(assured_by_, is_reached) >= epoch_.site().quorums().one_correct();
}

SiteRecovery::Proposals SiteRecovery::follow_handshake(bool voting) {
  is_handshake_complete_ = is_handshake_complete_ || has_reached_peers();
  if (is_in_handshake()) {
    if (is_sure_) probe<"server is assured before it executes the start event">();
    continue_handshake(voting);
  }
  if (is_unsure()) return {};
  for (const auto& [server, nonce] : std::exchange(unsure_peers_, {})) assure(server, nonce);
  return std::exchange(delayed_, {});
}

void SiteRecovery::continue_handshake(bool voting) {
  if (!handshake_timer_.is_running()) {
    wire::Introduction question;
    question.mutable_doubt()->set_nonce(epoch_.nonce);
    box_.send(box_.others(), wire::KIND_INTRODUCTION, question);
    handshake_timer_.start(kHandshakeRound);
    has_voted_ = false;
    if (voting) ++rounds_;
  }
  // Peers that are sure have said so by the time that they let this server vote, unless that
  // message was lost or overtaken. Where one vote restarts the whole site, they get another round.
  const SiteConfig& own = epoch_.site();
  const bool may_be_assured = own.quorums().one_correct() == 1 && rounds_ < 2 &&
                              unsure_peers_.size() + 1 < own.servers.size();
  if (!voting || may_be_assured || std::exchange(has_voted_, true)) return;
  wire::TimerExpired vote;
  vote.set_timer(site::timer_of(site::SiteVote::kStart));
  vote.set_generation(machine_.memory().starts() + 1);
  vote.set_nonce(epoch_.nonce);
  vote_for_expiry(vote, box_);
}

void SiteRecovery::on_doubt(ServerId from, const wire::Doubt& in) {
  if (from.site == epoch_.self.site) {
    unsure_peers_[from.server] = in.nonce();
  } else if (machine_.memory().starts() > 0) {
    sender_.repeat_ack(from);
  }
}

void SiteRecovery::assure(ServerIndex server, std::uint64_t nonce) {
  if (!is_sure_) return;
  std::uint64_t starts = machine_.memory().starts();
  if (!is_handshake_complete_) {
    // One of these peers is correct, so the highest of their numbers is high enough.
    for (const auto& [peer, named] : assured_by_) starts = std::max(starts, named);
  }
  wire::Introduction answer;
  answer.mutable_sure()->set_nonce(nonce);
  answer.mutable_sure()->set_starts(starts);
  box_.send({box_.in_site(server)}, wire::KIND_INTRODUCTION, answer);
}

void SiteRecovery::on_own_start_executed() {
  is_sure_ = is_handshake_complete_ = true;
  start_wait_.note_own_start(machine_.memory().starts());
}

// A Byzantine leader could otherwise make the site go on without asking. A batch that a new view
// binds was prepared before the start.
bool SiteRecovery::delays(ServerId from, const verify::LocalAgreement& in,
                          const agreement::Progress& now) {
  const agreement::Message& message = **in.message;
  const bool may_have_lost_state = was_unsure_at_start_ || order_.executed() == 0;
  if (!is_unsure() || !may_have_lost_state || from == epoch_.self) return false;
  if (!message.body.has_pre_prepare() || only_starts(*message.batch)) return false;
  if (message.body.pre_prepare().sequence() <= now.bound) return false;
  delayed_.insert_or_assign(from.server, in);
  return true;
}

// --- between sites

bool SiteRecovery::asks(SiteId site) const {
  return machine_.memory().closed(site) || (order_.executed() == 0 && !is_sure_ && !is_unsure());
}

// A backup may hold batches that were still being ordered. The restored site completes them before
// its start event, and perhaps differently, so their outputs may contradict what it has forgotten.
// Nothing leaves before the first call, because signatures arrive in later steps.
void SiteRecovery::pause_unconfirmed_links() {
  if (!was_unsure_at_start_) return;
  for (const auto& [site, link] : machine_.links()) {
    sender_.set_paused(site, is_in_handshake() || !machine_.site_links().listens_to(site));
  }
}

void SiteRecovery::follow_other_sites() {
  pause_unconfirmed_links();
  const auto is_asked = [this](const auto& link) { return asks(link.first); };
  if (!question_timer_.is_running() && std::ranges::any_of(machine_.links(), is_asked)) {
    const Duration retransmit = epoch_.cluster.timeouts.retransmit;
    question_timer_.start(questions_ < kQuickQuestions ? retransmit / 2 : 2 * retransmit);
  }
  start_wait_.follow(here());
  if (!start_wait_.waits() || machine_.memory().asks() || is_unsure()) return;
  start_wait_.on_site_sure();
}

// Each server asks one peer there, and changes it often, because the wait for a silent site ends
// sooner than faulty virtual links are replaced.
void SiteRecovery::ask_other_sites() {
  ++questions_;
  for (const auto& [site, link] : machine_.links()) {
    const ServerId to{site, (epoch_.self.server + questions_ / 2) % epoch_.servers_of(site)};
    if (machine_.memory().closed(site)) {
      sender_.repeat_ack(to);
    } else if (asks(site)) {
      wire::Introduction question;
      question.mutable_doubt();
      box_.send({to}, wire::KIND_INTRODUCTION, question);
    }
  }
}

bool SiteRecovery::on_site_data(ServerId from, const wire::SiteData& data) {
  const auto [number, ack] = site::blink::acknowledgement_for(epoch_.self.site, data);
  if (!ack.has_memory()) return true;
  has_seen_handshake_ = true;
  const bool is_repeat = number <= machine_.links().at(data.site()).last_ack_number();
  if (is_repeat && ack.memory().asks() != 0 && from.site == data.site()) sender_.repeat_ack(from);
  return machine_.memory().starts() > 0;
}

bool SiteRecovery::is_silent(SiteId site) const {
  return machine_.memory().asks() && !machine_.memory().confirms(site);
}

StartWait::Here SiteRecovery::here() const { return {0, machine_.memory().starts()}; }

bool SiteRecovery::answer_waits() const {
  return std::ranges::any_of(machine_.links(), [this](const auto& link) {
    return machine_.memory().closed(link.first) && queue_.has_acknowledgement(link.first);
  });
}

bool SiteRecovery::may_give_up_on_sites() const {
  return !answer_waits() && std::ranges::none_of(machine_.links(), [this](const auto& link) {
    return is_silent(link.first) && start_wait_.insists_on(link.first);
  });
}

// All servers of the site would agree that the writes which it has lost never happened.
bool SiteRecovery::may_read() const {
  if (order_.executed() == 0 && site_silence() == wire::SITE_ASKS) return false;
  return !machine_.memory().outdated(order_.executed());
}

wire::SiteSilence SiteRecovery::site_silence() const {
  if (machine_.memory().learns()) return wire::SITE_LEARNS;
  return machine_.memory().asks() || is_unsure() ? wire::SITE_ASKS : wire::SITE_VOTES;
}

void SiteRecovery::add_status(wire::StatusReply& reply) const {
  reply.set_site_silence(site_silence());
  for (const auto& [site, link] : machine_.links()) {
    if (start_wait_.insists_on(site) && is_silent(site)) reply.mutable_wait()->add_sites(site);
  }
}

void SiteRecovery::check_invariants() const {
  STEWARD_CHECK(delayed_.size() < epoch_.site().servers.size());
  STEWARD_CHECK(unsure_peers_.size() <= epoch_.site().servers.size());
}

}  // namespace steward::ordering
