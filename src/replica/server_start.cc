// How the servers of a site notice that all of them have started anew, and have the site ask the
// others whether it has forgotten anything (docs/protocols/site-recovery.md). A server is *sure*
// once a start with its own nonce is executed, or enough others that are sure have told it so.

#include <algorithm>

#include "replica/composed_server.h"
#include "site/blink/acknowledgement.h"
#include "site/machine_timers.h"

namespace steward::replica {
namespace {

constexpr Duration kRepeatDoubt = 100ms;
// So often another site is asked twice in a `retransmit`; then it is away, and asked less often.
constexpr std::uint32_t kQuickGreetings = 32;

bool only_starts(const wire::Batch& batch) {
  return std::all_of(batch.items.begin(), batch.items.end(), [](const Bytes& item) {
    wire::LmEvent event;
    return event.ParseFromString(item) && event.timeout().timer() == site::kStartTimer;
  });
}

}  // namespace

// --- in the site

// An empty site follows the rules with which its cluster began, and hears of newer ones from
// others.
bool ComposedServer::doubts() const {
  if (start_.sure || config_.sites.size() == 1) return false;
  // One site alone may have executed the order to raise them, and cannot show it before it is
  // answered.
  const std::uint32_t enough =
      expected_rules_.has(Feature::kRestartHandshake) ? 1 : config_.quorums().one_correct();
  return execution_.rules().has(Feature::kRestartHandshake) || machine_.memory().starts() > 0 ||
         start_.asking_sites.size() >= enough;
}

// After each step.
void ComposedServer::follow_start() {
  if (!doubts()) {
    for (const auto& [server, nonce] : std::exchange(start_.doubters, {})) assure(server, nonce);
    for (const auto& [server, in] : std::exchange(start_.proposals, {})) on(in_site(server), in);
    return;
  }
  if (!std::exchange(start_.timer, true)) {
    wire::Introduction out;
    out.mutable_doubt()->set_nonce(nonce_);
    send(others(), wire::KIND_INTRODUCTION, out);
    set_timer(step::timer_id(step::TimerClass::kDoubt), kRepeatDoubt);
    start_.said = false;
    if (voting()) ++start_.rounds;
  }
  // Those who are sure have said so by the time that they let it vote, unless that message was lost
  // or overtaken. Where one report restarts the whole site, they get a full round to say it again.
  const bool may_be_assured = site_.quorums().one_correct() == 1 && start_.rounds < 2 &&
                              start_.doubters.size() + 1 < site_.servers.size();
  if (!voting() || may_be_assured || std::exchange(start_.said, true)) return;
  wire::TimerExpired expired;
  expired.set_timer(site::kStartTimer);
  expired.set_generation(machine_.memory().starts() + 1);
  expired.set_nonce(nonce_);
  say_expired(expired);
}

void ComposedServer::on_doubt(ServerId from, const wire::Doubt& in) {
  if (from.site == self_.site) {
    start_.doubters[from.server] = in.nonce();
  } else if (machine_.memory().starts() > 0) {
    repeat_ack(from);
  }
}

void ComposedServer::assure(ServerIndex server, std::uint64_t nonce) {
  if (!start_.sure) return;
  wire::Introduction out;
  out.mutable_sure()->set_nonce(nonce);
  send({in_site(server)}, wire::KIND_INTRODUCTION, out);
}

void ComposedServer::on_sure(ServerId from, const wire::Sure& in) {
  if (in.nonce() != nonce_) return;
  start_.assured_by.insert(from.server);
  if (start_.assured_by.size() >= site_.quorums().one_correct()) start_.sure = true;
}

// A leader that lies would have the site go on without asking. What a new view binds was prepared
// before the start.
bool ComposedServer::waits_for_start(ServerId from, const verify::LocalAgreement& in) {
  const agreement::Message& message = **in.message;
  const bool may_have_forgotten = start_.doubted_at_once || execution_.executed() == 0;
  if (!doubts() || !may_have_forgotten || from == self_) return false;
  if (!message.body.has_pre_prepare() || only_starts(*message.batch)) return false;
  if (message.body.pre_prepare().sequence() <= core_->progress().bound) return false;
  start_.proposals.insert_or_assign(from.server, in);
  return true;
}

// --- among the sites

bool ComposedServer::greets(SiteId site) const {
  return machine_.memory().closed(site) ||
         (execution_.executed() == 0 && !start_.sure && !doubts());
}

void ComposedServer::follow_greetings() {
  if (start_.greeting_timer) return;
  const auto& links = machine_.links();
  start_.greeting_timer =
      std::any_of(links.begin(), links.end(), [this](const auto& to) { return greets(to.first); });
  if (!start_.greeting_timer) return;
  const Duration retransmit = config_.timeouts.retransmit;
  set_timer(step::timer_id(step::TimerClass::kGreeting),
            start_.greetings < kQuickGreetings ? retransmit / 2 : 2 * retransmit);
}

// Each server asks one there, and another one each time: patience with a silent site ends sooner
// than faulty virtual links are replaced.
void ComposedServer::on_greeting_timer() {
  start_.greeting_timer = false;
  ++start_.greetings;
  for (const auto& [site, link] : machine_.links()) {
    const auto servers = static_cast<ServerIndex>(config_.sites[site].servers.size());
    const ServerId to{site, (self_.server + start_.greetings / 2) % servers};
    if (machine_.memory().closed(site)) {
      repeat_ack(to);
    } else if (greets(site)) {
      wire::Introduction out;
      out.mutable_doubt();
      send({to}, wire::KIND_INTRODUCTION, out);
    }
  }
}

// False when the site has to start before it can make use of this.
bool ComposedServer::hear_greeting(ServerId from, const wire::SiteData& data) {
  const auto [number, ack] = site::blink::acknowledgement_for(self_.site, data);
  if (!ack.has_memory()) return true;
  start_.asking_sites.insert(data.site());
  const bool again = number <= machine_.links().at(data.site()).last_ack_number();
  if (again && ack.memory().asks() != 0 && from.site == data.site()) repeat_ack(from);
  return machine_.memory().starts() > 0;
}

bool ComposedServer::is_silent(SiteId site) const {
  return machine_.memory().asks() && machine_.memory().closed(site);
}

ordering::StartWait::Here ComposedServer::here() const {
  return {CommonServer::here().raised, 0, machine_.memory().starts()};
}

void ComposedServer::follow_start_wait() {
  start_wait_.follow(here());
  if (!start_wait_.waits() || machine_.memory().asks() || doubts()) return;
  start_wait_.on_site_sure(execution_.executed() > 0);
}

// A site whose answer the leader does not order is not silent.
bool ComposedServer::answer_waits() const {
  return std::any_of(machine_.links().begin(), machine_.links().end(), [this](const auto& link) {
    return machine_.memory().closed(link.first) && queue_.has_acknowledgement(link.first);
  });
}

bool ComposedServer::may_give_up_on_sites() const {
  return !answer_waits() && std::ranges::none_of(machine_.links(), [this](const auto& link) {
    return is_silent(link.first) && start_wait_.insists_on(link.first);
  });
}

// All of the site would say alike that what it has forgotten never was.
bool ComposedServer::may_read() const {
  if (execution_.executed() == 0 && site_silence() == wire::SITE_ASKS) return false;
  return !machine_.memory().outdated(execution_.executed());
}

wire::SiteSilence ComposedServer::site_silence() const {
  if (machine_.memory().learns()) return wire::SITE_LEARNS;
  return machine_.memory().asks() || doubts() ? wire::SITE_ASKS : wire::SITE_VOTES;
}

}  // namespace steward::replica
