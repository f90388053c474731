#include "server/ordering/composed/site_agreement.h"

#include <utility>

#include "common/check.h"
#include "server/ordering/core_effects.h"
#include "server/ordering/counters.h"
#include "server/ordering/last_leaders.h"
#include "server/ordering/promises.h"

namespace steward::ordering {
namespace {

bool needs_signature(const wire::AgreementMessage& body) {
  return body.has_pre_prepare() || body.has_prepare() || body.has_commit() ||
         body.has_checkpoint() || body.has_view_change() || body.has_new_view();
}

wire::Kind kind_of(const wire::AgreementMessage& body) {
  const bool views = body.has_view_change() || body.has_new_view() || body.has_evidence();
  return views ? wire::KIND_VIEW_CHANGE : wire::KIND_AGREEMENT;
}

}  // namespace

Status SiteAgreement::open(const std::vector<agreement::Record>& log, const VotingGate& gate) {
  const ClusterConfig& config = epoch_.cluster;
  agreement::Options options;
  options.self = epoch_.self.server;
  options.quorums = epoch_.site().quorums();
  options.window = config.ordering.local_window;
  options.checkpoint_interval = config.ordering.checkpoint_interval;
  options.status_interval = config.timeouts.status_interval;
  options.idle_status_interval = config.timeouts.idle_status_interval;
  options.view_change_timeout = config.timeouts.view_change;
  options.view_change_cap = config.timeouts.view_change_cap;
  options.host_judges_speed = true;
  options.offers_first = true;
  if (!epoch_.domain.epoch_id.empty()) options.skips_leaders_until = LastLeaders::kMostBatches;
  options.voting = gate.voting();
  options.since = gate.memory_since();
  options.born = gate.births();
  const bool is_pbft = epoch_.site().protocol == LocalProtocol::kPbft;
  options.may_reserve = reservation_need_.is_possible();
  auto core = agreement::open_core(
      is_pbft ? agreement::Protocol::kPbft : agreement::Protocol::kPaxos, options, log);
  if (!core) return core.error();
  core_ = std::move(*core);
  // Only a logical machine's core is replicated state, which has to follow older versions.
  core_->set_rules(Rules::newest());
  return {};
}

SiteAgreement::Decisions SiteAgreement::replay() {
  agreement::Actions actions;
  core_->start(actions);
  return perform(std::move(actions));
}

SiteAgreement::Decisions SiteAgreement::step(agreement::Event event) {
  agreement::Actions actions;
  core_->step(std::move(event), actions);
  reservation_need_.on_committed(actions.commits.size());
  return perform(std::move(actions));
}

SiteAgreement::Decisions SiteAgreement::perform(agreement::Actions actions) {
  write_log(actions.appends, actions.truncate, box_);
  for (agreement::Send& one : actions.sends) send(std::move(one));
  change_core_timers(actions.timers, box_);
  released_.insert(released_.end(), actions.released.begin(), actions.released.end());
  return {std::move(actions.commits), std::move(actions.fetch)};
}

void SiteAgreement::send(agreement::Send send) {
  step::Outgoing message;
  message.to_self = !send.to || *send.to == epoch_.self.server;
  if (!send.to) message.to = box_.others();
  if (!message.to_self) message.to = {box_.in_site(*send.to)};
  message.promise = send.promise;
  STEWARD_CHECK(!binds(send.body) || send.promise);
  message.sign = epoch_.site().protocol == LocalProtocol::kPbft && needs_signature(send.body);
  message.kind = kind_of(send.body);
  message.body = send.body.SerializeAsString();
  message.attachment = std::move(send.batch);
  box_.output().sends.push_back(std::move(message));
}

void SiteAgreement::ask_for_certificate(Sequence stored) {
  wire::AgreementMessage body;
  body.mutable_status()->set_view(progress().view);
  body.mutable_status()->set_stable(stored);
  box_.send(box_.others(), wire::KIND_AGREEMENT, body);
}

void SiteAgreement::add_status(wire::StatusReply& reply) const {
  const agreement::Progress now = progress();
  reply.set_local_view(now.view);
  reply.set_local_leader(now.leader);
  reply.set_local_changing(now.changing);
  reply.set_local_committed(now.committed);
  reply.set_local_stable(now.stable);
}

}  // namespace steward::ordering
