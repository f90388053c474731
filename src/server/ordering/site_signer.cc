#include "server/ordering/site_signer.h"

#include <utility>

#include "common/check.h"

namespace steward::ordering {

site::ThresholdSign make_threshold_sign(const EpochConfig& epoch) {
  return site::ThresholdSign(
      {epoch.self.server, epoch.servers_of(epoch.self.site), epoch.site_key()->threshold(),
       epoch.site_key()->shares_prove_themselves(), epoch.cluster.wide == WideProtocol::kSteward});
}

SiteSigner::SiteSigner(const EpochConfig& epoch, site::ThresholdSign& signing,
                       EvidenceKeeper& evidence, step::Outbox& box)
    : epoch_(epoch),
      signing_(signing),
      evidence_(evidence),
      box_(box),
      retry_timer_(step::TimerClass::kSigning, box) {}

void SiteSigner::set_keys(site::SigningKeysPtr keys) {
  site::SigningActions actions;
  signing_.set_keys(std::move(keys), actions);
  perform(actions);
}

void SiteSigner::sign(const site::StatementId& id, const crypto::Digest& root,
                      std::uint32_t leaf_count) {
  Bytes bytes = wire::site_statement(epoch_.domain, epoch_.self.site, id.number, leaf_count, root);
  site::SigningActions actions;
  signing_.start(id, {std::move(bytes), root, leaf_count}, actions);
  perform(actions);
}

void SiteSigner::want(const std::vector<site::StatementId>& ids) {
  site::SigningActions actions;
  for (const site::StatementId& id : ids) signing_.want(id, actions);
  perform(actions);
}

void SiteSigner::on_share(ServerId from, const verify::ShareReceived& in) {
  site::SigningActions actions;
  signing_.on_share(from.server, in.share, in.header, actions);
  perform(actions);
}

void SiteSigner::on_request(ServerId from, const wire::ShareRequest& in) {
  site::SigningActions actions;
  signing_.on_request(from.server, in, actions);
  perform(actions);
}

std::vector<site::StatementId> SiteSigner::on_result(const site::SigningResult& result) {
  site::SigningActions actions;
  signing_.on_result(result, actions);
  std::vector<site::StatementId> complete = std::exchange(actions.signed_statements, {});
  perform(actions);
  for (const site::StatementId& id : complete) {
    box_.output().marks.push_back({step::Mark::Kind::kSigned, id.number});
  }
  if (const auto* judged = std::get_if<site::Judged>(&result)) evidence_.on_judged(*judged);
  return complete;
}

void SiteSigner::on_timer() {
  retry_timer_.on_fired();
  site::SigningActions actions;
  signing_.retry(actions);
  perform(actions);
}

void SiteSigner::finish_step() {
  if (signing_.needs_retry()) retry_timer_.start(epoch_.cluster.timeouts.retransmit);
}

void SiteSigner::perform(site::SigningActions& actions) {
  STEWARD_CHECK(actions.signed_statements.empty());
  std::vector<step::Outgoing>& sends = box_.output().sends;
  const std::size_t before = sends.size();
  evidence_.perform(actions);
  if (epoch_.cluster.wide != WideProtocol::kSteward) return;
  for (std::size_t i = before; i < sends.size(); ++i) {
    if (sends[i].kind == wire::KIND_SHARE) sends[i].promise = true;
  }
}

void SiteSigner::check_invariants() const {
  STEWARD_CHECK(!signing_.needs_retry() || retry_timer_.is_running());
}

}  // namespace steward::ordering
