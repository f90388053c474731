#include "server/ordering/composed/link_pace.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "common/probe.h"
#include "protocol/site/blink/forwarder.h"
#include "protocol/site/machine_timers.h"

namespace steward::ordering {
namespace {

constexpr Duration kLongestCoveredTime = Timeline::kRemembered - 1s;
// The turns of a small site come faster than the answers of a distant one.
constexpr Duration kAnswerIsAwaitedFor = 1s;
constexpr std::int64_t kBeatsBetweenQuestions = 100;
constexpr Duration kRarestQuestions = 750ms;

}  // namespace

LinkPace::LinkPace(const EpochConfig& epoch, const site::LogicalMachine& machine,
                   SharedParts& shared, TimeoutVotes& votes, step::Outbox& box)
    : epoch_(epoch),
      machine_(machine),
      shared_(shared),
      votes_(votes),
      box_(box),
      period_(wide_question_period(epoch.cluster)),
      timer_(step::TimerClass::kLinkPace, box) {
  const TimeoutConfig& timeouts = epoch.cluster.timeouts;
  for (const auto& [site, link] : machine.links()) {
    const ServerIndex pairs = std::max(epoch.servers_of(epoch.self.site), epoch.servers_of(site));
    if (pairs == 1) continue;
    const Witness witness{Debt({timeouts.view_change, timeouts.view_change_cap, pairs})};
    links_.emplace(site, Outgoing{LinkSchedule(epoch.cluster, site),
                                  std::vector(epoch.servers_of(site), witness)});
  }
}

void LinkPace::finish_step(bool is_current) {
  const Duration grace = kBeatsOfForwarder * shared_.beats.length_with_signing();
  for (auto& [site, link] : links_) {
    follow_pair(site, link);
    if (shared_.gate.voting()) vote_against_unwanted(site, link);
    const site::blink::Link& state = machine_.links().at(site);
    if (!is_current || state.silent() || machine_.memory().closed(site)) {
      link.schedule = LinkSchedule(epoch_.cluster, site);
      continue;
    }
    link.most_bytes = std::max<std::uint64_t>(link.most_bytes, state.queued_bytes());
    const LinkConfig& path = epoch_.cluster.topology.between(epoch_.self.site, site);
    link.schedule.follow({state, machine_.latest_ack(), shared_.signing, box_.now(), grace,
                          site::blink::bytes_that_fill(path)});
    if (!timer_.is_running() && link.schedule.has_work_since(box_.now() - covered_time(site))) {
      timer_.start(varied_period(period(), epoch_.nonce, rounds_));
    }
    vote_if_slow(site, link);
  }
}

// Servers reach the budget at different moments, so half of it shows that slowness was the reason.
void LinkPace::follow_pair(SiteId site, Outgoing& link) {
  const site::blink::Replaced& replaced = machine_.links().at(site).replaced();
  if (replaced == link.replaced) return;
  const Debt& debt = confirmed_debt(site, link);
  const bool was_slow = debt.amount() > debt.budget() / 2;
  if (was_slow) {
    probe<"slow link replaced">();
    const auto pair =
        site::blink::virtual_link(epoch_.site(), epoch_.cluster.sites[site], link.replaced);
    shared_.slow_holders.count(wire::ROLE_LINK, site, pair.forwarder, pair.peer);
  }
  link.has_kept_forwarder = was_slow && replaced.forwarders == link.replaced.forwarders;
  link.abstains_until.reset();
  link.replaced = replaced;
  link.most_bytes = 0;
  link.schedule = LinkSchedule(epoch_.cluster, site);
  for (Witness& witness : link.witnesses) {
    witness.debt.on_replaced(was_slow);
    witness.asked = 0;
    witness.offers = {};
  }
}

// Questions take time that busy machines lack. Each covers up to four seconds, so rarer ones find
// about the same debt.
Duration LinkPace::period() const {
  return std::max(period_,
                  std::min(kBeatsBetweenQuestions * shared_.beats.length(), kRarestQuestions));
}

Duration LinkPace::covered_time(SiteId site) const {
  return std::min(period() * epoch_.servers_of(site), kLongestCoveredTime);
}

void LinkPace::on_timer() {
  timer_.on_fired();
  ++rounds_;
  for (auto& [site, link] : links_) {
    if (link.schedule.has_work_since(box_.now() - covered_time(site))) ask(site, link);
  }
}

// A question concerns only the past, so it is too late for a faulty server to hurry when it sees
// one.
void LinkPace::ask(SiteId site, Outgoing& link) {
  const auto turn =
      static_cast<ServerIndex>((epoch_.self.server + rounds_) % link.witnesses.size());
  Witness& witness = link.witnesses[turn];
  if (witness.asked != 0 && box_.now() - witness.asked_at < kAnswerIsAwaitedFor) return;
  witness.was_silent = std::exchange(witness.asked, rounds_) != 0;
  witness.span = box_.now() - std::exchange(witness.asked_at, box_.now());
  witness.step = std::min(witness.span, kLongestCoveredTime) / kSamples;
  wire::PaceMessage message;
  wire::LinkQuestion& question = *message.mutable_link_question();
  question.set_id(rounds_);
  question.set_step_us(static_cast<std::uint32_t>(witness.step.count()));
  for (int i = 1; i <= kSamples; ++i)
    link.schedule.add_sample(box_.now() - i * witness.step, question);
  box_.send({{site, turn}}, wire::KIND_PACE, message);
}

// If the questions were lost or held up too, the network or the whole site was away for that time.
void LinkPace::on_answer(ServerId from, const wire::LinkAnswer& answer) {
  const auto link = links_.find(from.site);
  if (link == links_.end() || from.server >= link->second.witnesses.size()) return;
  Witness& witness = link->second.witnesses[from.server];
  if (answer.id() == 0 || answer.id() != witness.asked) return;
  witness.asked = 0;
  const Duration took = box_.now() - witness.asked_at;
  const Duration before = std::exchange(witness.round_trip, took).value_or(took);
  const Duration outage = witness.was_silent ? witness.span : std::chrono::abs(took - before);
  const Duration missed = std::min<std::uint32_t>(answer.missed(), kSamples) * witness.step;
  const Duration late = std::max(missed - outage, Duration(0));
  const Duration for_offers = time_for_offers(link->second.most_bytes, std::min(took, before));
  const Duration forgiven = witness.offers.forgive(late, for_offers);
  if (forgiven > Duration(0)) probe<"a pair is forgiven the round trips of offers">();
  if (late == Duration(0)) witness.offers.repay(witness.span, witness.debt);
  witness.debt.pass(witness.span, late - forgiven);
}

const Debt& LinkPace::confirmed_debt(SiteId site, const Outgoing& link) const {
  std::vector<const Debt*> debts;
  debts.reserve(link.witnesses.size());
  for (const Witness& witness : link.witnesses) debts.push_back(&witness.debt);
  std::ranges::sort(debts, std::greater(), [](const Debt* debt) {
    return std::tuple(debt->is_impatient(), debt->amount());
  });
  return *debts.at(epoch_.cluster.sites[site].quorums().complainants() - 1);
}

// Between sites that only crash, a forwarder that votes keeps its role. If another peer has not
// helped, it therefore leaves the vote to the others. They may be too few for a quorum, so it waits
// only until they have had the time to find the same debt.
bool LinkPace::abstains(SiteId site, Outgoing& link) const {
  const auto pair =
      site::blink::virtual_link(epoch_.site(), epoch_.cluster.sites[site], link.replaced);
  const bool forwards = pair.forwarder == epoch_.self.server;
  if (!forwards || !link.has_kept_forwarder || epoch_.site().faults == 0) return false;
  if (!link.abstains_until) {
    link.abstains_until = box_.now() + confirmed_debt(site, link).budget() + kLongestCoveredTime;
  }
  return box_.now() < *link.abstains_until;
}

void LinkPace::vote_if_slow(SiteId site, Outgoing& link) {
  const auto impatient = std::ranges::count_if(
      link.witnesses, [](const Witness& witness) { return witness.debt.is_impatient(); });
  if (std::cmp_less(impatient, epoch_.cluster.sites[site].quorums().complainants())) return;
  const bool is_benign = site::blink::benign(epoch_.site(), epoch_.cluster.sites[site]);
  if (is_benign && abstains(site, link)) return;
  // Between sites that only crash, a repeated vote says that the forwarder's is not to be awaited.
  if (vote(site, link) && is_benign) votes_.on_timer(site::kLinkTimer | site);
}

void LinkPace::vote_against_unwanted(SiteId site, Outgoing& link) {
  const auto pair =
      site::blink::virtual_link(epoch_.site(), epoch_.cluster.sites[site], link.replaced);
  if (shared_.convicts.is_convicted(box_.in_site(pair.forwarder))) {
    if (vote(site, link)) probe<"vote against a convicted forwarder">();
  } else if (shared_.convicts.is_convicted({site, pair.peer})) {
    if (vote(site, link)) probe<"vote against a convicted peer of a link">();
  } else if (shared_.conditions.leaving().contains(box_.in_site(pair.forwarder))) {
    const bool is_benign = site::blink::benign(epoch_.site(), epoch_.cluster.sites[site]);
    const bool would_keep_role = is_benign && pair.forwarder == epoch_.self.server;
    if (!would_keep_role && vote(site, link) && is_benign) votes_.on_timer(site::kLinkTimer | site);
  } else if (shared_.conditions.leaving().contains({site, pair.peer})) {
    if (vote(site, link)) probe<"vote against a link whose peer is leaving">();
  }
}

// Each acknowledgement may begin a new generation of the link's timer, which needs a new vote. Each
// pair has generations of its own, so a vote never counts against the next.
bool LinkPace::vote(SiteId site, Outgoing& link) {
  const site::LmTimerId timer = site::kLinkTimer | site;
  const auto generation = votes_.generation_of(timer);
  if (!generation || std::exchange(link.voted_generation, *generation) == *generation) return false;
  votes_.on_timer(timer);
  return true;
}

void LinkPace::add_status(wire::PaceStatus& status) const {
  for (const auto& [site, link] : links_) {
    add_debt(wire::ROLE_LINK, site, confirmed_debt(site, link), status);
  }
}

}  // namespace steward::ordering
