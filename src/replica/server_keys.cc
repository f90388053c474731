// How a server renews its share of the site's key.

#include "replica/composed_server.h"
#include "site/leaf_header.h"

namespace steward::replica {
namespace {

// What the log does not show yet of a renewal is said again.
constexpr Duration kRepeatRefresh = 500ms;
// So many deals, offers and requests of one peer are checked in vain in each such period.
constexpr std::uint32_t kMaxChecksInVain = 4;

bool is_request(const wire::RefreshMessage& message) {
  wire::RecoveryMessage step;
  return step.ParseFromString(message.recovery()) && step.has_request();
}

const char* to_string(site::KeyRefresh::Phase phase) {
  switch (phase) {
    case site::KeyRefresh::Phase::kIdle:
      return "idle";
    case site::KeyRefresh::Phase::kOffering:
      return "offering";
    case site::KeyRefresh::Phase::kDealing:
      return "dealing";
    case site::KeyRefresh::Phase::kChecking:
      return "checking";
  }
  return "";
}

}  // namespace

void ComposedServer::forget_useless_renewals() {
  queue_.forget_renewals_unless(
      [this](const Bytes& event) { return machine_.renewal_slot(event).has_value(); });
}

void ComposedServer::follow_refresh() {
  forget_useless_renewals();
  site::KeeperActions actions;
  keeper_.set_rules(machine_.refresh_rules());
  keeper_.follow(machine_.key_refresh(), actions);
  for (const auto& [epoch, dealer] : machine_.key_refresh().cheats()) {
    evidence_.keep(dealer, wire::OFFENCE_WRONG_DEAL, {});
  }
  apply(std::move(actions));
}

void ComposedServer::apply(site::KeeperActions actions) {
  for (site::SigningJob& job : actions.jobs) out_.jobs.push_back(std::move(job));
  for (const wire::RefreshMessage& message : actions.messages) {
    send_signed(wire::KIND_REFRESH, message, others());
    out_.sends.back().to_self = true;
    out_.sends.back().needs_share_file = message.has_offer() || is_request(message);
  }
  if (actions.new_share) out_.new_share = std::move(actions.new_share);
  if (actions.keys) {
    site::SigningActions signing;
    signing_.set_keys(*actions.keys, signing);
    apply(std::move(signing));
  }
  if (keeper_.needs_tick()) arm_refresh_timer();
}

void ComposedServer::arm_refresh_timer() {
  if (std::exchange(refresh_timer_, true)) return;
  set_timer(step::timer_id(step::TimerClass::kRefresh), kRepeatRefresh);
}

void ComposedServer::on_refresh_timer() {
  refresh_timer_ = false;
  checks_in_vain_.clear();
  site::KeeperActions actions;
  keeper_.tick(machine_.key_refresh(), actions);
  apply(std::move(actions));
}

// A sender repeats what comes too early.
bool ComposedServer::queue_renewal(const Bytes& event) {
  const auto slot = machine_.renewal_slot(event);
  if (!slot) {
    count(ordering::counters::kUselessRenewal);
    return false;
  }
  queue_.add_renewal(*slot, event, execution_.rules().has(Feature::kWatchedRenewals));
  return true;
}

// The limit is on the peer that brings a message and not on its signer, or a faulty peer could use
// up the checks of a correct one by replaying its old deals.
void ComposedServer::on(ServerId from, const verify::RefreshReceived& in) {
  const bool costly = site::is_costly_to_judge(in.event);
  if (costly && checks_in_vain_[from.server] >= kMaxChecksInVain) {
    return count(ordering::counters::kExcessRenewals);
  }
  if (queue_renewal(in.event) || !costly) return;
  ++checks_in_vain_[from.server];
  arm_refresh_timer();
}

void ComposedServer::on(step::ConnectionId connection, const verify::RefreshOrdered& in) {
  if (!machine_.key_refresh().possible()) {
    count(ordering::counters::kNotRenewable);
  } else {
    queue_renewal(in.event);
  }
  step::ToClient answer{connection, {}, {}};
  wire::RefreshReply* reply = answer.message.mutable_refresh_reply();
  reply->set_id(in.id);
  reply->set_share_epoch(machine_.key_refresh().key()->epoch());
  out_.to_clients.push_back(std::move(answer));
}

void ComposedServer::on(ServerId from, const verify::Accusation& in) { evidence_.on(from, in); }

void ComposedServer::on(ServerId /*from*/, const verify::ProposalsShown& in) {
  (in.one.of_site ? site_proposals_ : proposals_).on(in);
}

// What another site says, to whichever of its servers.
void ComposedServer::watch_proposals(const wire::SiteData& data) {
  const std::size_t servers = config_.sites[data.site()].servers.size();
  const ServerId from{data.site(), static_cast<ServerIndex>(self_.server % servers)};
  for (const wire::Leaf& leaf : data.leaves()) {
    wire::AgreementMessage body;
    if (leaf.type() != wire::LEAF_MESSAGE || !body.ParseFromString(leaf.body())) continue;
    const auto proof = [&] { return site::leaf_header(data, leaf); };
    site_proposals_.heard(from, body, proof, machine_.wide());
  }
}

void ComposedServer::add_key_status(wire::StatusReply& reply) const {
  const site::KeyRefresh& refresh = machine_.key_refresh();
  reply.set_site_key_scheme(refresh.key()->scheme());
  reply.set_share_epoch(refresh.key()->epoch());
  reply.set_own_share_epoch(keeper_.epoch());
  reply.set_share_dealing(crypto::dealing_of(*refresh.key()));
  reply.set_renewed_epoch(refresh.renewed_epoch());
  reply.set_own_renewed_epoch(keeper_.signs() ? refresh.renewed_epoch(self_.server) : 0);
  reply.set_refresh_phase(refresh.paused() ? "paused" : to_string(refresh.phase()));
}

}  // namespace steward::replica
