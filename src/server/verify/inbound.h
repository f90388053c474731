// What reaches a server, decoded and checked by Verifier.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "protocol/agreement/core.h"
#include "protocol/steward/messages.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"
#include "wire/pace.pb.h"
#include "wire/receipt.h"
#include "wire/site.pb.h"
#include "wire/state.pb.h"
#include "wire/verified.h"

namespace steward::verify {

// A client update whose signature holds.
struct CheckedUpdate {
  Bytes client;
  std::uint64_t session = 0;
  std::uint64_t timestamp = 0;
  Bytes encoded;  // the SignedUpdate, as it travels and is ordered
  Bytes origin = {};
  bool restores = false;       // It is an operator's or auditor's step of a restore.
  bool reports_clock = false;  // `client` is the key of a server.
  bool renews = false;         // It is a server's step in a key renewal.
};

struct LocalAgreement {
  wire::Verified<std::shared_ptr<const agreement::Message>> message;
  std::optional<wire::Life> life;  // in which it was sent; of its carrier, not of its signer
};
struct ExpiredTimer {
  std::uint64_t timer = 0;
  std::uint64_t generation = 0;
  Bytes proof;  // the SignedHeader
};
// Another server of the site shows the votes for a timeout, each with the server that signed it.
struct TimeoutShown {
  std::vector<std::pair<ServerIndex, ExpiredTimer>> votes;
};
struct SiteDataReceived {
  std::shared_ptr<const wire::SiteData> data;
};
struct ForwardedUpdates {
  std::vector<CheckedUpdate> updates;
  bool overdue = false;
  std::optional<wire::Inquiry> inquiry = {};
  std::optional<wire::Holdings> holdings = {};
};

struct ShareReceived {
  wire::Share share;
  Bytes header;                         // the SignedHeader, its signature not checked
  std::optional<wire::Life> life = {};  // where shares are promises
};
// A message of a key renewal, as the event to be ordered.
struct RefreshReceived {
  Bytes event;
};
// `header`: the SignedHeader around a Hello, where servers sign; its signature holds.
struct Introduced {
  wire::Introduction body;
  Bytes header;
};
// Somebody shows a share that another server of the site signed and that is said to be wrong.
struct Accusation {
  ServerIndex accused = 0;
  wire::Share share;
  Bytes header;  // the SignedHeader; its signature holds
};

// What a leader has signed for a slot, as anybody can check it. The leader is a server of this
// site, or another site.
struct SignedProposal {
  bool of_site = false;
  std::uint32_t leader = 0;
  View view = 0;
  Sequence sequence = 0;
  Bytes digest;
  Bytes proof;  // the SignedHeader, or the SiteData with this leaf alone
};
// Somebody shows what it was shown; or two, which contradict each other.
struct ProposalsShown {
  SignedProposal one;
  std::optional<SignedProposal> other;
};

// Steward, the integrated protocol: a server's message, and a site's word, whoever brings it.
struct HierarchyMessage {
  wire::Verified<std::shared_ptr<const hierarchy::Message>> message;
  std::optional<wire::Life> life;
};
struct SiteWordReceived {
  wire::Verified<hierarchy::SiteWordPtr> word;
};

// What a trusted node has signed for an executor, whoever has brought it.
struct Delivered {
  wire::Delivery body;
  Bytes receipt;         // the SignedHeader around it
  wire::BatchPtr batch;  // null if it offers the checkpoint that it names
};
struct Reported {
  wire::ExecutorReport body;
  Sequence proven = 0;  // by the receipt in it
  std::optional<CheckedUpdate> clock = {};
};

// The sender is in an earlier or a later epoch, so its message means nothing here.
struct OtherEpoch {};

// Only the messages that order updates take a detour (docs/protocols/lead.md#detours).
constexpr bool may_take_detour(wire::Kind kind) {
  return kind == wire::KIND_SITE_DATA || kind == wire::KIND_FORWARD ||
         kind == wire::KIND_SITE_WORD || kind == wire::KIND_HIERARCHY ||
         kind == wire::KIND_LINK_NAMES;
}
// The sender asks this server to pass a message on to a third site.
struct DetourAsked {
  ServerId to;
  Bytes header;  // This is the SignedHeader around the Detour. Its signature holds.
};
// A server of a third site has signed this message for this server.
struct Detoured {
  ServerId origin;
  std::variant<SiteDataReceived, ForwardedUpdates, SiteWordReceived, HierarchyMessage,
               wire::LinkNames>
      message;
};

using Inbound =
    std::variant<LocalAgreement, ExpiredTimer, ShareReceived, wire::ShareRequest, SiteDataReceived,
                 ForwardedUpdates, wire::StateRequest, wire::StateAnswer, RefreshReceived,
                 Accusation, ProposalsShown, Introduced, HierarchyMessage, SiteWordReceived,
                 Delivered, Reported, wire::TrustedSiteMessage, OtherEpoch, wire::PaceMessage,
                 TimeoutShown, DetourAsked, Detoured, wire::LinkNames>;

inline Inbound message_of(const Detoured& in) {
  return std::visit([](const auto& message) { return Inbound(message); }, in.message);
}

// An operator's order to renew the site's key shares, as the event to be ordered.
struct RefreshOrdered {
  std::uint64_t id = 0;
  Bytes event;
};

// A statement that a site or server is gone, signed by this operator.
struct DeclaredGone {
  wire::GoneRequest request;
  Bytes client;
};

struct FoundingAsked {
  wire::FoundingRequest request;
  Bytes client;  // This is an operator's key.
};

// Clients may ask this, and so may the members of any epoch.
struct EpochAsked {
  wire::EpochRequest request;
  Bytes asker;
};

using ClientInbound = std::variant<CheckedUpdate, wire::Query, wire::StatusRequest, RefreshOrdered,
                                   DeclaredGone, FoundingAsked, wire::SnapshotRequest,
                                   wire::LeadRequest, EpochAsked, wire::Inquiry>;

}  // namespace steward::verify
