// The edge: bytes from the network in, checked values out, or a reason why not. Everything a core
// takes has passed here, once. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "common/result.h"
#include "crypto/key_directory.h"
#include "protocol/steward/decode.h"
#include "server/step/route.h"
#include "server/verify/inbound.h"
#include "steward/cluster_config.h"
#include "wire/envelope.pb.h"
#include "wire/signing.h"

namespace steward::verify {

// What a verification cost, for the simulator's CPU model.
struct Work {
  std::uint32_t server_signatures = 0;  // Ed25519 checks, of servers and clients
  std::vector<SiteId> site_signatures;  // checks of signatures, by whose they are
  std::size_t bytes = 0;                // parsed and hashed
};

// The part of an envelope that can be shown to others.
wire::SignedHeader header_of(const wire::Envelope& envelope);

// With a message of the local protocol: the sender's run, where it says so.
std::optional<wire::Life> life_of(const wire::Envelope& envelope);

class Verifier {
 public:
  Verifier(const ClusterConfig& config, std::shared_ptr<const crypto::KeyDirectory> keys,
           ServerId self);
  ~Verifier();

  // A frame from the server at the other end of an authenticated connection. Of a vote that
  // `is_spare` no signature is checked, and nothing is left but its sender's life.
  using IsSpare = std::function<bool(const wire::AgreementMessage&)>;
  Result<wire::Verified<Inbound>> from_server(ServerId from, BytesView frame, Work& work,
                                              const IsSpare& is_spare = {}) const;

  // This server's own message on its way back to its core: decoded, its signature not checked.
  Result<wire::Verified<Inbound>> from_self(BytesView frame) const;

  // A frame from a connected client, operator or gateway whose key is `client`. CutRequests are
  // the runtime's and are refused here.
  Result<wire::Verified<ClientInbound>> from_client(BytesView client, BytesView frame,
                                                    Work& work) const;

 private:
  class Cache;
  class Lent;
  struct Rule;
  // A message that a line of the table admits, its signature checked where it has to carry one.
  struct Arrival {
    ServerId from;
    const wire::Envelope& envelope;
    bool trusted;  // this server's own word
    Bytes header;  // the SignedHeader, where it is signed
    Work& work;
  };

  // The table (verifier_rules.cc).
  static const std::vector<Rule>& rules();
  const Rule* rule_for(const wire::Envelope& envelope) const;
  Result<Inbound> decode(ServerId from, const wire::Envelope& envelope, bool trusted,
                         Work& work) const;
  Result<Inbound> decode_shown(const wire::SignedHeader& header, wire::Kind kind, Work& work) const;

  // The local protocol (verifier_agreement.cc, verifier_views.cc).
  using Check = Status (Verifier::*)(agreement::Message& message, Work& work) const;
  Result<Inbound> take_checked(const Arrival& in, Check check) const;
  Result<Inbound> take_agreement(const Arrival& in) const;
  Result<Inbound> take_proposal(const Arrival& in) const;
  Result<Inbound> take_certificate(const Arrival& in) const;
  Result<Inbound> take_view_change(const Arrival& in) const;
  Result<Inbound> take_passed_on(const Arrival& in) const;
  Result<Inbound> take_introduction(const Arrival& in) const;
  Status check_items(agreement::Message& message, Work& work) const;
  Status check_proofs(agreement::Message& message, Work& work) const;
  Status check_certificate(const wire::AgreementMessage& body, Work& work) const;
  Status check_view_change(agreement::Message& message, Work& work) const;
  Status check_candidate(const wire::Candidate& candidate, Work& work) const;
  Result<std::map<agreement::PeerId, agreement::Birth>> check_births(const wire::ViewChange& body,
                                                                     Work& work) const;

  // The site as one machine (verifier.cc), its key and evidence (verifier_keys.cc).
  Result<ClientInbound> take_command(BytesView client, wire::ClientMessage& message,
                                     Work& work) const;
  Result<Inbound> take_timer(const Arrival& in) const;
  Result<Inbound> take_site_data(const Arrival& in) const;
  Result<Inbound> take_updates(const Arrival& in) const;
  Result<Inbound> take_state_request(const Arrival& in) const;
  Result<Inbound> take_state(const Arrival& in) const;
  Status check_for_whom(ServerId from, bool shared) const;
  Result<Inbound> take_share(const Arrival& in) const;
  Result<Inbound> take_share_request(const Arrival& in) const;
  Result<Inbound> take_link_names(const Arrival& in) const;
  Result<Inbound> take_pace(const Arrival& in) const;
  Result<Inbound> take_detour(const Arrival& in) const;
  Result<Inbound> take_detoured(const Arrival& in) const;
  Result<Inbound> take_shown_timeout(const Arrival& in) const;
  Result<Inbound> take_refresh(const Arrival& in) const;
  Result<Inbound> take_renewal_event(const Arrival& in) const;
  Result<Inbound> take_accusation(const Arrival& in) const;
  Result<Inbound> take_proposals(const Arrival& in) const;
  Status check_proposal(const SignedProposal& proposal, Work& work) const;
  Status check_event(BytesView item, Work& work) const;
  Status check_refresh(BytesView signed_header, Work& work) const;
  Status check_gone(const wire::GoneRequest& request, BytesView client, Work& work) const;
  Status check_refresh_order(BytesView encoded, Work& work) const;
  Status check_timeout(const wire::LmTimeout& timeout, Work& work) const;
  Status check_header(const wire::SignedHeader& header, wire::Kind kind, Work& work) const;
  // Correct servers of a PBFT site have checked the clients' signatures in what it proposes.
  enum class Source { kClient, kServer, kProposalOfPbftSite };
  Result<CheckedUpdate> check_update(BytesView encoded, Work& work,
                                     Source source = Source::kServer) const;
  Status check_clock_report(const wire::Update& update, BytesView encoded) const;
  Status check_proposed_update(BytesView encoded, Work& work) const;

  // What sites say to each other, with a table of its own (verifier_wide.cc).
  enum class Wide;
  struct WideRule;
  static const std::vector<WideRule>& wide_rules();
  const WideRule* wide_rule_for(const wire::AgreementMessage& body) const;
  Status check_wide_message(SiteId sender, const wire::Leaf& leaf, Work& work) const;
  Status check_site_data(const wire::SiteData& data, Work& work) const;
  Status check_leaf(const wire::SiteData& data, const wire::Leaf& leaf, Work& work) const;
  Status check_path(const wire::SiteData& data, const wire::Leaf& leaf) const;
  Status check_site_signature(const wire::SiteData& data, Work& work) const;
  Status check_wide_batch(const Bytes& attachment, const Bytes& digest, Work& work,
                          Source source) const;
  Status check_wide_certificate(SiteId sender, const wire::AgreementMessage& body,
                                Work& work) const;
  Status check_wide_proof(const wire::SiteData& proof, Work& work) const;
  Status check_wide_vote(const wire::SiteData& proof, const Bytes& vote, int depth,
                         Work& work) const;
  Status check_wide_quorum(SiteId sender, const wire::AgreementMessage& body, int depth,
                           Work& work) const;
  Status check_wide_update(BytesView encoded, Work& work, Source source) const;
  Status check_client_signature(const wire::SignedUpdate& update, const Bytes& client,
                                Source source, Work& work) const;
  Status check_wide_new_view(SiteId sender, const wire::AgreementMessage& body, Work& work) const;
  Status check_wide_evidence(SiteId sender, const wire::AgreementMessage& body, Work& work) const;
  Status check_wide_view_change(SiteId sender, const wire::AgreementMessage& said,
                                Work& work) const;
  Status check_wide_births(const wire::ViewChange& body, Work& work) const;
  Status check_wide_candidate(SiteId sender, const wire::Candidate& candidate, Work& work) const;

  // Trusted nodes and executors (verifier_trusted.cc).
  Result<Inbound> take_delivery(const Arrival& in) const;
  Result<Inbound> take_trusted_site(const Arrival& in) const;
  Result<Inbound> take_pages(const Arrival& in) const;
  Result<Inbound> take_report(wire::ExecutorReport report, Work& work) const;
  Result<Delivered> check_receipt(const Bytes& receipt, Work& work) const;
  Status check_route(ServerId from, const wire::Route* route, bool is_wide,
                     step::Towards sender) const;

  // Steward (verifier_hierarchy.cc).
  static hierarchy::Shape shape_of(const ClusterConfig& config, SiteId self);
  Result<Inbound> take_hierarchy(const Arrival& in) const;
  Result<Inbound> take_site_word(const Arrival& in) const;

  const ClusterConfig config_;
  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  const ServerId self_;
  const wire::Domain domain_;
  const bool local_signs_;  // pbft: agreement messages carry server signatures
  const hierarchy::Shape shape_;
  std::unique_ptr<Cache> cache_;
};

}  // namespace steward::verify
