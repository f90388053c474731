// The part of the Verifier that checks the updates of clients and servers.

#include "common/features.h"
#include "common/probe.h"
#include "server/verify/renewal_step.h"
#include "server/verify/verifier.h"
#include "server/verify/verifier_parts.h"
#include "wire/limits.h"
#include "wire/sessions.h"

namespace steward::verify {
namespace {

// The payload names an epoch. Execution ignores a raise of another one, whatever its version.
bool is_sound_raise(const wire::Update& update, const crypto::KeyDirectory& keys) {
  const Bytes& epoch = update.payload();
  return epoch == keys.epoch_id ? Rules(update.raise_rules()).is_known()
                                : epoch.size() <= keys.epoch_id.size();
}

}  // namespace

Result<CheckedUpdate> Verifier::check_update(BytesView encoded, Work& work, Source source) const {
  if (encoded.size() > limits::kMaxUpdateBytes) {
    return Error{ErrorCode::kTooLarge, "update too large"};
  }
  auto outer = read_any<wire::SignedUpdate>(encoded, "update");
  if (!outer) return outer.error();
  auto update = read_any<wire::Update>(outer->update(), "update");
  if (!update) return update.error();
  const bool is_from_server = !keys_->is_client(update->client());
  const bool is_operator = keys_->is_operator(update->client());
  const bool renews = is_from_server && update->session() == wire::kRenewalSession;
  if (is_from_server) {
    const Status sound =
        renews ? check_renewal_step(*update, outer->update(), config_, *keys_, domain_)
               : check_clock_report(*update, outer->update());
    if (!sound) return sound.error();
  }
  // Of others it is an update like any other, as to the first release, which may have ordered some.
  if (wire::raises_rules(*update) && is_operator && !is_sound_raise(*update, *keys_)) {
    return bad_input("an order of rules that are not known here");
  }
  const bool may_inspect = keys_->may_inspect(update->client());
  const bool has_rights = is_from_server || may_inspect;
  if (source == Source::kProposalOfPbftSite && !has_rights) {
    probe<"client's signature is left to the leader site">();
  } else if (Status holds = check_client_signature(*outer, update->client(), source, work);
             !holds) {
    return holds.error();
  }
  // Kept and passed on is what the client signed, and nothing that others put beside it.
  wire::SignedUpdate known;
  known.mutable_update()->swap(*outer->mutable_update());
  known.mutable_signature()->swap(*outer->mutable_signature());
  return CheckedUpdate{update->client(),
                       update->session(),
                       update->timestamp(),
                       known.SerializeAsString(),
                       update->origin().substr(0, wire::kOriginBytes + 1),
                       update->restores() && may_inspect,
                       is_from_server && !renews,
                       renews};
}

// A server's updates have no payload, so a compromised one cannot write to the service.
Status Verifier::check_clock_report(const wire::Update& update, BytesView encoded) const {
  const auto server = keys_->find_server(update.client());
  if (!server || !config_.sites[server->site].holds_state(server->server)) {
    return bad_input("an update of an unknown client");
  }
  wire::Update usual =
      wire::clock_report(update.client(), update.session(), update.timestamp(), update.clock_ms());
  usual.set_stamp_ms(update.stamp_ms());
  // Servers raise the version to that of their release. No release before 0.6 did so.
  constexpr Rules kFirstRaisedByServers(10);
  if (const Rules named(update.raise_rules());
      named.is_known() && named.includes(kFirstRaisedByServers)) {
    usual.set_raise_rules(named.number());
  }
  const bool is_sound = encoded == usual.SerializeAsString() &&
                        update.session() <= wire::kClockSessions && update.clock_ms() > 0 &&
                        update.clock_ms() <= kLatestTime;
  return is_sound ? Status() : bad_input("an update of a server that is no clock report");
}

// What is proposed gets stored and sent on as it is, so nothing may stand beside the client's
// bytes.
Status Verifier::check_proposed_update(BytesView encoded, Work& work) const {
  const auto update = check_update(encoded, work);
  if (!update) return update.error();
  return update->encoded == encoded ? Status() : bad_input("an update in an unusual encoding");
}

}  // namespace steward::verify
