#include "server/verify/renewal_step.h"

#include "crypto/share_renewal.h"
#include "wire/limits.h"
#include "wire/schema.h"
#include "wire/sessions.h"
#include "wire/site.pb.h"

namespace steward::verify {
namespace {

Status check_command_in_step(const Bytes& encoded, SiteId site, const crypto::KeyDirectory& keys,
                             const wire::Domain& domain) {
  const auto order = wire::read<wire::RefreshOrder>(encoded, "renewal order");
  if (!order) return order.error();
  const Bytes statement = wire::refresh_statement(domain, site, order->share_epoch());
  const bool is_signed = order->site() == site && keys.is_operator(order->client()) &&
                         keys.signatures->verify(order->client(), statement, order->signature());
  return is_signed ? Status() : bad_input("a renewal order that no operator has given this site");
}

}  // namespace

Status check_renewal_step(const wire::Update& update, BytesView encoded,
                          const ClusterConfig& config, const crypto::KeyDirectory& keys,
                          const wire::Domain& domain) {
  const auto server = keys.find_server(update.client());
  if (!server) return bad_input("an update of an unknown client");
  const crypto::SitePublicKey* key = keys.sites[server->site].site.get();
  if (config.wide != WideProtocol::kSteward ||
      dynamic_cast<const crypto::RenewableSiteKey*>(key) == nullptr) {
    return bad_input("a renewal step of a site that takes none");
  }
  const wire::Update usual =
      wire::renewal_update(update.client(), update.timestamp(), update.renewal());
  if (encoded != usual.SerializeAsString()) return bad_input("a renewal step with other fields");
  const auto step = wire::read<wire::RenewalStep>(update.renewal(), "renewal step");
  if (!step) return step.error();
  // Each epoch numbers the steps from 1 again, so those of an earlier one could be replayed.
  if (step->epoch_id() != keys.epoch_id) return bad_input("a renewal step of another epoch");
  bool is_too_large = step->messages_size() > kMaxMessagesInRenewalStep;
  for (const Bytes& message : step->messages()) {
    is_too_large = is_too_large || message.size() > limits::kMaxRenewalMessageBytes;
  }
  if (is_too_large) return Error{ErrorCode::kTooLarge, "a renewal step too large"};
  if (step->order().empty()) return {};
  return check_command_in_step(step->order(), server->site, keys, domain);
}

}  // namespace steward::verify
