#include "server/ordering/lead/lead.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "common/probe.h"

namespace steward::ordering {
namespace {

constexpr Duration kWishLasts = 5s;
// The servers of all sites watch their links for so long after each batch. It is longer than a tick
// of agreed time, so that a site without clients finds the leader site silent as soon as the
// others.
constexpr Duration kWatchAfterBatch = 1500ms;
// A site is lost only if this server has been running for so long without any message from it.
constexpr Duration kLostAfter = 1s;
constexpr Duration kLookAtHandoverEvery = 25ms;
constexpr Duration kRepeatDepartureAfter = 500ms;

const wire::Condition* condition_in(const wire::PaceMessage& message) {
  if (message.has_echo()) return &message.echo().condition();
  if (message.has_echo_answer()) return &message.echo_answer().condition();
  return message.has_condition() ? &message.condition() : nullptr;
}

}  // namespace

Lead::Lead(const EpochConfig& epoch, Beats& beats, SiteEchoes& echoes, Conditions& conditions,
           step::Outbox& box)
    : epoch_(epoch),
      beats_(beats),
      echoes_(echoes),
      conditions_(conditions),
      box_(box),
      fitness_(epoch, beats, echoes, conditions),
      silence_(beats, box),
      handover_timer_(step::TimerClass::kLeaving, box) {}

ServerId Lead::local_leader() const {
  return box_.in_site(static_cast<ServerIndex>(now_.local_view % epoch_.site().servers.size()));
}

SiteId Lead::leader_site() const {
  return static_cast<SiteId>(now_.wide_view % epoch_.cluster.sites.size());
}

// --- inputs

void Lead::on_message(ServerId from, const verify::Inbound& message) {
  if (const auto* pace = std::get_if<wire::PaceMessage>(&message)) {
    if (const wire::Condition* said = condition_in(*pace)) conditions_.on_condition(from, *said);
  }
  heard_at_[from] = box_.now();
  silence_.on_heard(from);
  if (silent_.erase(from) > 0) conditions_.on_loss(from, Conditions::Loss::kSilent, false);
  if (from.site == epoch_.self.site) return;
  echoes_.on_heard(from.site);
  const auto* forwarded = std::get_if<verify::ForwardedUpdates>(&message);
  if (std::holds_alternative<verify::SiteDataReceived>(message) ||
      std::holds_alternative<verify::SiteWordReceived>(message) ||
      (forwarded != nullptr && !forwarded->updates.empty()) ||
      std::holds_alternative<verify::DetourAsked>(message)) {
    had_role_at_ = box_.now();
  }
}

void Lead::on_request(const wire::LeadRequest& request) {
  const Duration until = box_.now() + kWishLasts;
  if (!request.has_server()) {
    wide_wish_ = {request.site(), until};
  } else if (request.site() == epoch_.self.site) {
    local_wish_ = {request.server(), until};
  }
}

bool Lead::Wish::opposes(std::uint32_t leader, Duration now) {
  if (leader == holder) until = Duration(0);
  if (now >= until) return false;
  probe<"operator moves the lead">();
  return true;
}

// After a stall of this server, the answers that it misses may be in its own queues.
void Lead::on_round() {
  const Duration gap = box_.now() - std::exchange(round_at_, box_.now());
  if (gap > wide_question_period(epoch_.cluster) + kOwnStall) steady_since_ = box_.now();
  if (is_ordering()) fitness_.on_round(box_.now());
  if (box_.now() - steady_since_ < kLostAfter) return;
  for (const auto& [server, time] : heard_at_) {
    // Only a site that answers shows that the silence is the server's own.
    const bool site_answers = box_.now() - echoes_.heard_at(server.site) < kLostAfter / 2;
    if (site_answers && echoes_.is_silent(server)) lose_if_unheard(server);
  }
}

// Its links would otherwise wait for their own timeouts, one after the other.
void Lead::lose_if_unheard(ServerId server) {
  const auto heard = heard_at_.find(server);
  if (heard == heard_at_.end() || box_.now() - heard->second < kLostAfter) return;
  if (!silent_.insert(server).second) return;
  probe<"silent server counts as lost">();
  conditions_.on_loss(server, Conditions::Loss::kSilent, true);
}

// --- leaving

bool Lead::hand_over() {
  own_.set_is_leaving(true);
  had_role_at_ = box_.now();
  tell(true);
  handover_timer_.start(kLookAtHandoverEvery);
  return true;
}

// Another site needs a round trip and a local batch to turn to another server. A site that stops as
// a whole has nobody to take its roles, and can only give up the lead among the sites.
void Lead::on_handover_timer() {
  handover_timer_.on_fired();
  if (local_leader() == epoch_.self) had_role_at_ = box_.now();
  const Duration quiet =
      2 * (kLookAtHandoverEvery + echoes_.longest_round_trip()) + 8 * beats_.length_with_signing();
  const bool is_done =
      is_site_stopping() ? own_.resigns_before() == 0 : box_.now() - had_role_at_ >= quiet;
  if (is_done) {
    box_.output().has_handed_over = true;
    return;
  }
  if (told_at_ < box_.now() - kRepeatDepartureAfter) tell(true);
  handover_timer_.start(kLookAtHandoverEvery);
}

// Returns whether this site is stopping while a quorum of the others stays.
bool Lead::can_others_replace_site() const {
  if (!is_site_stopping()) return false;
  const std::uint32_t silent = echoes_.is_fresh() ? echoes_.silent_sites() : 0;
  std::uint32_t staying = 0;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (!conditions_.is_stopping(site) && !has_site(silent, site)) ++staying;
  }
  return staying >= epoch_.cluster.quorums().quorum();
}

// --- the end of a step

void Lead::follow(const Position& now) {
  const ServerId former_leader = local_leader();
  const Position before = std::exchange(now_, now);
  if (former_leader != local_leader() && former_leader != epoch_.self)
    lose_if_unheard(former_leader);
  if (!before.waits) progressed_in_ = now.wide_view;
  if (box_.now() == Duration(0)) return;  // The first step has no time.
  const bool has_progressed = now.executed > before.executed;
  if (has_progressed) {
    if (now.votes) ordering_until_ = box_.now() + kWatchAfterBatch;
    progressed_in_ = now.wide_view;
  }
  if (has_progressed || !before.waits || now.wide_view != before.wide_view) {
    waits_since_ = box_.now();
  }
  if (epoch_.cluster.sites.size() > 1) echoes_.watch(is_busy());
  const bool follows = now.votes && local_leader() != epoch_.self;
  silence_.follow(follows ? std::optional(local_leader()) : std::nullopt, is_busy());

  const bool is_leaving = conditions_.leaving().contains(local_leader()) && !is_site_stopping();
  if (is_leaving) probe<"leader hands over before it stops">();
  wants_other_server_ = local_wish_.opposes(local_leader().server, box_.now()) || is_leaving;
  follow_condition();
  wants_other_site_ = wide_wish_.opposes(leader_site(), box_.now()) || has_leader_site_resigned() ||
                      is_leader_site_lost();
}

// A quorum of sites must find it silent. A site that is itself cut off therefore suspects nobody,
// and neither does one whose link to the leader site is broken while a detour exists.
bool Lead::is_leader_site_lost() const {
  const SiteId leader = leader_site();
  if (!is_leader_site_silent() ||
      box_.now() - std::max(steady_since_, echoes_.heard_at(leader)) < kLostAfter) {
    return false;
  }
  const auto misses_leader = [leader](const wire::Condition& said) {
    return has_site(said.silent_sites(), leader);
  };
  std::uint32_t witnesses = 1;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == epoch_.self.site || has_site(echoes_.silent_sites(), site)) continue;
    const Quorums servers = epoch_.cluster.sites[site].quorums();
    if (conditions_.count(site, misses_leader) >= servers.one_correct()) ++witnesses;
  }
  if (witnesses < epoch_.cluster.quorums().quorum()) return false;
  probe<"quorum of sites finds the leader site silent">();
  return true;
}

// If no leader site has ordered anything in its turn, the network may only be slow.
bool Lead::is_leader_site_silent() const {
  const bool is_first_rotation = now_.wide_view < progressed_in_ + epoch_.cluster.sites.size();
  return is_first_rotation && has_site(echoes_.silent_sites(), leader_site());
}

bool Lead::has_leader_site_resigned() const {
  const auto resigns = [this](const wire::Condition& said) {
    return said.resigns_before() == now_.wide_view + 1;
  };
  return epoch_.cluster.sites.size() > 1 &&
         conditions_.count(leader_site(), resigns) >=
             epoch_.cluster.sites[leader_site()].quorums().complainants();
}

void Lead::follow_condition() {
  if (own_.resigns_before() > 0 && own_.resigns_before() <= now_.wide_view) {
    probe<"leader site resigns">();
    fitness_.on_resigned();
  }
  const bool resigns = leader_site() == epoch_.self.site &&
                       (fitness_.is_unfit(box_.now()) || can_others_replace_site());
  const View resigns_before = resigns ? now_.wide_view + 1 : 0;
  const View moves_before = wants_other_server_ ? now_.local_view + 1 : own_.moves_before();
  const bool is_news = resigns_before > own_.resigns_before() ||
                       moves_before > own_.moves_before() ||
                       has_site(echoes_.silent_sites() & ~own_.silent_sites(), leader_site());
  own_.set_resigns_before(resigns_before);
  own_.set_moves_before(moves_before);
  own_.set_silent_sites(echoes_.silent_sites());
  own_.set_keeps_up(now_.votes && now_.is_current && !own_.is_leaving() &&
                    box_.now() < ordering_until_ + kWatchAfterBatch);
  conditions_.on_condition(epoch_.self, own_);
  beats_.set_condition(own_);
  // The site may still take this server for one that has left.
  if (is_news || (!told_at_ && now_.votes)) tell(is_news);
}

void Lead::tell(bool other_sites_too) {
  told_at_ = box_.now();
  wire::PaceMessage message;
  *message.mutable_condition() = own_;
  box_.send(other_sites_too ? epoch_.other_servers() : box_.others(), wire::KIND_PACE, message);
}

void Lead::watch_output() {
  if (!echoes_.is_watching()) return;
  const auto is_far = [this](ServerId to) { return to.site != epoch_.self.site; };
  bool crosses = false;
  for (const step::Outgoing& message : box_.output().sends) {
    const bool is_of_site =
        message.kind == wire::KIND_SITE_DATA || message.kind == wire::KIND_SITE_WORD;
    if (!is_of_site && message.kind != wire::KIND_FORWARD) continue;
    if (std::ranges::none_of(message.to, is_far)) continue;
    crosses = true;
    if (is_of_site) had_role_at_ = box_.now();
  }
  if (crosses) echoes_.keep_fresh();
}

// --- questions

bool Lead::was_moved(SiteId site, View view) const {
  const auto has_moved = [view](const wire::Condition& said) { return said.moves_before() > view; };
  return conditions_.count(site, has_moved) >= epoch_.cluster.sites[site].quorums().one_correct();
}

bool Lead::is_leader_silent_for(Duration time) const {
  if (silence_.length() < time) return false;
  probe<"local leader is silent for a whole budget">();
  return true;
}

Duration Lead::silence_of_leader_site() const {
  if (!now_.waits || !is_leader_site_silent()) return Duration(0);
  return box_.now() - std::max(waits_since_, echoes_.heard_at(leader_site()));
}

void Lead::add_status(wire::PaceStatus& status) const {
  status.set_is_site_unfit(fitness_.is_unfit(box_.now()));
}

}  // namespace steward::ordering
