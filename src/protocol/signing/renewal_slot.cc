#include "protocol/signing/renewal_slot.h"

#include "protocol/signing/key_renewal.h"
#include "wire/agreement.pb.h"
#include "wire/client.pb.h"
#include "wire/site.pb.h"

namespace steward::site {
namespace {

// A correct server has a second note only after the site has lost its state again.
constexpr std::uint32_t kMaxNotesOfServer = 8;

RenewalSlot recovery_slot(ServerIndex from, const Bytes& encoded) {
  wire::RecoveryMessage message;
  (void)message.ParseFromString(encoded);  // KeyRenewal has accepted it
  const auto step = static_cast<std::uint32_t>(message.step_case());
  return {
      RenewalSlot::Kind::kRecovery, from, 0, message.complaint().dealer(), message.asker(), step};
}

std::optional<RenewalSlot> order_slot(const Bytes& encoded, const KeyRenewal& refresh) {
  wire::RefreshOrder order;
  if (!order.ParseFromString(encoded)) return std::nullopt;
  // The operator may have seen another server end this renewal, and does not ask again.
  const crypto::SitePublicKeyPtr& next = refresh.deals().next_key();
  const bool is_next = next && order.share_epoch() == next->epoch();
  const bool fits = is_next || refresh.refuse_order(order.share_epoch()) == nullptr;
  return fits ? std::optional(RenewalSlot{RenewalSlot::Kind::kOrder}) : std::nullopt;
}

}  // namespace

bool is_costly_to_judge(const Bytes& encoded_event) {
  wire::LmEvent event;
  wire::SignedHeader header;
  wire::RefreshMessage message;
  wire::RecoveryMessage recovery;
  const bool parsed =
      event.ParseFromString(encoded_event) && header.ParseFromString(event.refresh()) &&
      message.ParseFromString(header.body()) && recovery.ParseFromString(message.recovery());
  return parsed && (message.has_deal() || message.has_offer() || recovery.has_deal() ||
                    recovery.has_request());
}

std::optional<RenewalSlot> slot_filled_by(const Bytes& encoded_event, const KeyRenewal& refresh,
                                          Rules rules, bool site_asks) {
  using enum RenewalSlot::Kind;
  wire::LmEvent event;
  if (!event.ParseFromString(encoded_event)) return std::nullopt;
  if (event.has_refresh_order()) return order_slot(event.refresh_order(), refresh);
  wire::SignedHeader header;
  wire::RefreshMessage message;
  if (!header.ParseFromString(event.refresh()) || !message.ParseFromString(header.body()) ||
      refresh.refuse(header.server(), message) != nullptr) {
    return std::nullopt;
  }
  const ServerIndex from = header.server();
  if (message.has_deal()) return RenewalSlot{kDeal, from};
  if (message.has_complaint()) {
    const wire::RefreshComplaint& complaint = message.complaint();
    return RenewalSlot{kComplaint, from, complaint.share_epoch(), complaint.dealer()};
  }
  if (message.has_done()) {
    if (refresh.epochs().awaits_confirmation(from, message.done()))
      return RenewalSlot{kConfirmation, from};
    return refresh.deals().done().contains(from) ? std::nullopt
                                                 : std::optional(RenewalSlot{kDone, from});
  }
  if (message.has_offer()) return RenewalSlot{kOffer, from};
  if (!message.has_note()) {
    if (!rules.has(Feature::kShareRecovery)) return std::nullopt;
    return recovery_slot(from, message.recovery());
  }
  // A faulty server could claim ever later epochs.
  const bool is_due = !refresh.notes().has_note_of(from) ||
                      (site_asks && refresh.notes().count_of(from) < kMaxNotesOfServer);
  const bool counts = rules.has(Feature::kShareEpochRecovery);
  return is_due && counts ? std::optional(RenewalSlot{kNote, from}) : std::nullopt;
}

}  // namespace steward::site
