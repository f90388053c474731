#include "server/verify/verifier.h"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <type_traits>

#include "common/probe.h"
#include "protocol/site/site_vote.h"
#include "server/verify/chain_offer.h"
#include "server/verify/verifier_parts.h"
#include "wire/limits.h"
#include "wire/schema.h"
#include "wire/sessions.h"

namespace steward::verify {
namespace {

bool is_voter(const ClusterConfig& config, ServerId server) {
  return server.site < config.sites.size() &&
         server.server < config.sites[server.site].servers.size();
}

bool is_in_third_site(const ClusterConfig& config, ServerId server, SiteId one, SiteId other) {
  return is_voter(config, server) && one != other && server.site != one && server.site != other;
}

// The signer is a server of the cluster.
Status check_detour(const wire::Detour& detour, const wire::SignedHeader& header,
                    const crypto::KeyDirectory& keys, const wire::Domain& domain, Work& work) {
  if (!may_take_detour(static_cast<wire::Kind>(detour.kind()))) {
    return bad_input("a detour of a kind that takes none");
  }
  ++work.server_signatures;
  const ServerId origin{header.site(), header.server()};
  const Bytes statement = wire::server_statement(domain, wire::KIND_DETOUR, origin, header.body());
  const Bytes& key = keys.sites[origin.site].servers[origin.server];
  if (keys.signatures->verify(key, statement, header.signature())) return {};
  return bad_input("a server's signature does not hold");
}

Status check_lead(const wire::LeadRequest& request, const ClusterConfig& config, bool is_operator) {
  if (!is_operator) return bad_input("a request for the lead of somebody who is no operator");
  if (is_voter(config, {request.site(), request.server()})) return {};
  return bad_input("a request for the lead of a site or server that cannot lead");
}

Status check_client_frame(BytesView frame, bool is_client) {
  if (!is_client && frame.size() > kMaxOfferBytes) return bad_input("too large for a guest");
  if (frame.size() > limits::kMaxFrameBytes) return Error{ErrorCode::kTooLarge, "frame too large"};
  return {};
}

Status check_sender(const CheckedUpdate& update, BytesView client) {
  if (update.client != client) return bad_input("an update in another client's name");
  // This is checked only here, because old logs have updates with anything in that field.
  if (!update.origin.empty() && update.origin.size() != wire::kOriginBytes) {
    return bad_input("an update whose origin does not have 16 bytes");
  }
  return {};
}

// Bounds a query or an inquiry.
Status check_question(const wire::ClientMessage& message, BytesView frame) {
  if (message.query().payload().size() > limits::kMaxUpdateBytes) {
    return Error{ErrorCode::kTooLarge, "query too large"};
  }
  const bool has_too_many =
      frame.size() > limits::kMaxInquiryBytes ||
      std::cmp_greater(message.inquiry().updates_size(), limits::kMaxNamedUpdates);
  if (message.has_inquiry() && has_too_many) {
    return Error{ErrorCode::kTooLarge, "too many names of updates"};
  }
  return {};
}

}  // namespace

wire::SignedHeader header_of(const wire::Envelope& envelope) {
  wire::SignedHeader header;
  header.set_site(envelope.site());
  header.set_server(envelope.server());
  header.set_body(envelope.body());
  header.set_signature(envelope.signature());
  return header;
}

std::optional<wire::Life> life_of(const wire::Envelope& envelope) {
  if (!envelope.has_life()) return std::nullopt;
  return envelope.life();
}

// Digests of statements whose signatures held: an update is checked once, however often it comes
// by (from its client, forwarded, proposed). Oldest entries leave first.
class Verifier::Cache {
 public:
  bool contains(const crypto::Digest& digest) {
    const std::lock_guard lock(mutex_);
    return part_of(digest).contains(digest);
  }
  void add(const crypto::Digest& digest) {
    const std::lock_guard lock(mutex_);
    if (!part_of(digest).insert(digest).second) return;
    order_.push_back(digest);
    if (order_.size() > kEntries) {
      part_of(order_.front()).erase(order_.front());
      order_.pop_front();
    }
  }

 private:
  // Short ways as in a hash table, and no long ones for digests that somebody has chosen.
  std::set<crypto::Digest>& part_of(const crypto::Digest& digest) {
    return known_[read_u32(digest.view(), 0) % known_.size()];
  }

  static constexpr std::size_t kEntries = 1 << 16;
  std::mutex mutex_;
  std::array<std::set<crypto::Digest>, kEntries / 8> known_;
  std::deque<crypto::Digest> order_;
};

Verifier::Verifier(const ClusterConfig& config, std::shared_ptr<const crypto::KeyDirectory> keys,
                   ServerId self)
    : config_(config),
      keys_(std::move(keys)),
      self_(self),
      domain_(wire::domain_of(*keys_, config.epoch)),
      local_signs_(config.sites[self.site].protocol == LocalProtocol::kPbft),
      shape_(shape_of(config, self.site)),
      cache_(std::make_unique<Cache>()) {}

Verifier::~Verifier() = default;

Result<wire::Verified<Inbound>> Verifier::from_server(ServerId from, BytesView frame, Work& work,
                                                      const IsSpare& is_spare) const {
  if (frame.size() > limits::kMaxFrameBytes) return Error{ErrorCode::kTooLarge, "frame too large"};
  work.bytes += frame.size();
  auto envelope = wire::read<wire::Envelope>(frame, "envelope");
  if (!envelope) return envelope.error();
  if (envelope->epoch() != wire::epoch_tag(domain_)) {
    return wire::Verified<Inbound>(OtherEpoch{}, wire::Voucher{});
  }
  if (envelope->site() != from.site || envelope->server() != from.server) {
    return bad_input("an envelope in another server's name");
  }
  if (!are_linked(config_, from, self_)) {
    return bad_input("a message between an executor and another site");
  }
  const bool may_vote =
      from.site == self_.site && from.server < keys_->sites[from.site].servers.size();
  if (is_spare && may_vote && envelope->kind() == wire::KIND_AGREEMENT) {
    const auto body = wire::read<wire::AgreementMessage>(envelope->body(), "vote");
    if (body && is_spare(*body)) {
      probe<"redundant vote skipped">();
      LocalAgreement nothing{{std::make_shared<agreement::Message>(), wire::Voucher{}},
                             life_of(*envelope)};
      return wire::Verified<Inbound>(std::move(nothing), wire::Voucher{});
    }
  }
  auto inbound = decode(from, *envelope, false, work);
  if (!inbound) return inbound.error();
  return wire::Verified<Inbound>(std::move(*inbound), wire::Voucher{});
}

Result<wire::Verified<Inbound>> Verifier::from_self(BytesView frame) const {
  Work work;
  auto envelope = wire::read<wire::Envelope>(frame, "envelope");
  if (!envelope) return envelope.error();
  auto inbound = decode(self_, *envelope, true, work);
  if (!inbound) return inbound.error();
  return wire::Verified<Inbound>(std::move(*inbound), wire::Voucher{});
}

// --- the site as one machine

Result<Inbound> Verifier::take_timer(const Arrival& in) const {
  auto expired = wire::read<wire::TimerExpired>(in.envelope.body(), "timer proof");
  if (!expired) return expired.error();
  if (expired->nonce() != 0 && expired->timer() != site::timer_of(site::SiteVote::kStart)) {
    return bad_input("a nonce without use");
  }
  const bool needs_digest = expired->timer() == site::timer_of(site::SiteVote::kDigest);
  if (expired->digest().size() != (needs_digest ? sizeof(crypto::Digest) : 0)) {
    return bad_input("a timer proof with a digest that does not fit its timer");
  }
  return Inbound(ExpiredTimer{expired->timer(), expired->generation(), in.header});
}

Result<Inbound> Verifier::take_site_data(const Arrival& in) const {
  auto data = wire::read<wire::SiteData>(in.envelope.body(), "site data");
  if (!data) return data.error();
  if (in.from.site != self_.site && data->site() != in.from.site) {
    return bad_input("site data by way of a third site");
  }
  const Status status = check_site_data(*data, in.work);
  if (!status) return status.error();
  return Inbound(SiteDataReceived{std::make_shared<const wire::SiteData>(std::move(*data))});
}

Result<Inbound> Verifier::take_updates(const Arrival& in) const {
  using wire::Forward;
  if (wire::count_fields(in.envelope.body(),
                         {Forward::kUpdatesFieldNumber, Forward::kPreviewsFieldNumber}) >
      limits::kMaxForwardUpdates) {
    return Error{ErrorCode::kTooLarge, "too many forwarded updates"};
  }
  auto forward = wire::read<wire::Forward>(in.envelope.body(), "forwarded updates");
  if (!forward) return forward.error();
  ForwardedUpdates forwarded;
  forwarded.overdue = forward->overdue();
  const wire::Holdings& holdings = forward->holdings();
  const int names =
      forward->inquiry().updates_size() + holdings.unknown_size() + holdings.full_size();
  if (std::cmp_greater(names, limits::kMaxNamedUpdates) ||
      forward->inquiry().ByteSizeLong() + holdings.ByteSizeLong() > limits::kMaxInquiryBytes) {
    return Error{ErrorCode::kTooLarge, "too many names of updates"};
  }
  if (forward->has_inquiry()) forwarded.inquiry = forward->inquiry();
  if (forward->has_holdings()) forwarded.holdings = forward->holdings();
  for (const Bytes& encoded : forward->updates()) {
    auto update = check_update(encoded, in.work);
    if (!update) return update.error();
    forwarded.updates.push_back(std::move(*update));
  }
  return Inbound(std::move(forwarded));
}

// Within a site they concern any link to it. Between sites they concern the forwarder's link.
Result<Inbound> Verifier::take_link_names(const Arrival& in) const {
  auto body = wire::read<wire::LinkNames>(in.envelope.body(), "names of a link's messages");
  if (!body) return body.error();
  const SiteId site = body->has_inquiry() ? body->inquiry().site() : body->report().site();
  const SiteId forwarders = body->has_inquiry() ? in.from.site : self_.site;
  const bool fits = in.from.site == self_.site ? site != self_.site && site < config_.sites.size()
                                               : site == forwarders;
  if (!fits) return bad_input("names of another link's messages");
  return Inbound(std::move(*body));
}

Result<Inbound> Verifier::take_detour(const Arrival& in) const {
  const auto detour = wire::read<wire::Detour>(in.envelope.body(), "detour");
  if (!detour) return detour.error();
  const ServerId to{detour->site(), detour->server()};
  if (!is_voter(config_, in.from) || !is_in_third_site(config_, to, in.from.site, self_.site)) {
    return bad_input("a detour that does not join three sites");
  }
  const Status status = check_detour(*detour, header_of(in.envelope), *keys_, domain_, in.work);
  if (!status) return status.error();
  return Inbound(DetourAsked{to, in.header});
}

// The message inside passes the checks that it would have passed on the direct link. The relay
// cannot make those checks and is not to blame, so a message that fails them arrives empty.
Result<Inbound> Verifier::take_detoured(const Arrival& in) const {
  const auto header = wire::read<wire::SignedHeader>(in.envelope.body(), "detour");
  if (!header) return header.error();
  const ServerId origin{header->site(), header->server()};
  if (!is_in_third_site(config_, origin, in.from.site, self_.site)) {
    return bad_input("a detour that does not join three sites");
  }
  auto detour = wire::read<wire::Detour>(header->body(), "detour");
  if (!detour) return detour.error();
  if (ServerId{detour->site(), detour->server()} != self_)
    return bad_input("a detour to another server");
  const Status status = check_detour(*detour, *header, *keys_, domain_, in.work);
  if (!status) return status.error();
  wire::Envelope envelope;
  envelope.set_kind(static_cast<wire::Kind>(detour->kind()));
  envelope.set_site(origin.site);
  envelope.set_server(origin.server);
  envelope.mutable_body()->swap(*detour->mutable_body());
  envelope.mutable_attachment()->swap(*detour->mutable_attachment());
  auto inner = decode(origin, envelope, false, in.work);
  if (!inner) return Inbound(Detoured{origin, ForwardedUpdates{}});
  const auto wrap = [origin]<class Message>(Message& message) -> Result<Inbound> {
    if constexpr (std::is_constructible_v<decltype(Detoured::message), Message>) {
      return Inbound(Detoured{origin, std::move(message)});
    } else {
      return bad_input("a detour of a kind that takes none");
    }
  };
  return std::visit(wrap, *inner);
}

// Of the state of a site nothing is for others but what all sites share; of an integrated one that
// is all of it.
Status Verifier::check_for_whom(ServerId from, bool shared) const {
  const bool theirs = config_.wide == WideProtocol::kSteward || shared || from.site == self_.site;
  return theirs ? Status() : Status(bad_input("a site's inner message from outside"));
}

Result<Inbound> Verifier::take_state_request(const Arrival& in) const {
  auto request = wire::read<wire::StateRequest>(in.envelope.body(), "request of a snapshot");
  if (!request) return request.error();
  const Status status = check_route(in.from, request->has_route() ? &request->route() : nullptr,
                                    request->wide(), step::Towards::kAsker);
  return status ? Result<Inbound>(std::move(*request)) : status.error();
}

Result<Inbound> Verifier::take_state(const Arrival& in) const {
  const std::size_t pieces = wire::count_fields(
      in.envelope.body(),
      {wire::StateAnswer::kGroupsFieldNumber, wire::StateAnswer::kPagesFieldNumber});
  if (pieces > limits::kMaxPagesPerMessage) return Error{ErrorCode::kTooLarge, "too many pages"};
  auto answer = wire::read<wire::StateAnswer>(in.envelope.body(), "part of a snapshot");
  if (!answer) return answer.error();
  // A relay puts it into an envelope of its own, which may be larger than the sender's.
  constexpr std::size_t kMostRelayedBytes = limits::kMaxFrameBytes - 64;
  if (answer->has_route() && in.envelope.body().size() > kMostRelayedBytes) {
    return Error{ErrorCode::kTooLarge, "a part of a snapshot that is too large to be relayed"};
  }
  const Status status = check_route(in.from, answer->has_route() ? &answer->route() : nullptr,
                                    answer->wide(), step::Towards::kSource);
  return status ? Result<Inbound>(std::move(*answer)) : status.error();
}

// --- what is signed, and what is ordered

// Of a server of this site.
Status Verifier::check_header(const wire::SignedHeader& header, wire::Kind kind, Work& work) const {
  const auto& servers = keys_->sites[self_.site].servers;
  if (header.site() != self_.site || header.server() >= servers.size()) {
    return bad_input("a signature of an unknown server");
  }
  const ServerId signer{header.site(), header.server()};
  const Bytes statement = wire::server_statement(domain_, kind, signer, header.body());
  const crypto::Digest digest = crypto::sha256_parts({statement, header.signature()});
  if (cache_->contains(digest)) return {};
  ++work.server_signatures;
  if (!keys_->signatures->verify(servers[header.server()], statement, header.signature())) {
    return bad_input("a server's signature does not hold");
  }
  cache_->add(digest);
  return {};
}

Status Verifier::check_site_signature(const wire::SiteData& data, Work& work) const {
  const auto root = crypto::Digest::from(data.root());
  if (!root) return bad_input("a malformed root");
  const Bytes statement =
      wire::site_statement(domain_, data.site(), data.batch(), data.leaf_count(), *root);
  const crypto::Digest digest = crypto::sha256_parts({statement, data.signature()});
  if (cache_->contains(digest)) return {};
  work.site_signatures.push_back(data.site());
  if (!keys_->sites[data.site()].site->verify(statement, data.signature())) {
    return bad_input("a site's signature does not hold");
  }
  cache_->add(digest);
  return {};
}

Status Verifier::check_event(BytesView item, Work& work) const {
  work.bytes += item.size();
  const auto event = wire::read<wire::LmEvent>(item, "event");
  if (!event) return event.error();
  switch (event->event_case()) {
    case wire::LmEvent::kClientUpdate:
      return check_proposed_update(event->client_update(), work);
    case wire::LmEvent::kSiteData:
      return check_site_data(event->site_data(), work);
    case wire::LmEvent::kTimeout:
      return check_timeout(event->timeout(), work);
    case wire::LmEvent::kRefresh:
      return check_refresh(event->refresh(), work);
    case wire::LmEvent::kRefreshOrder:
      return check_refresh_order(event->refresh_order(), work);
    case wire::LmEvent::EVENT_NOT_SET:
      break;
  }
  return bad_input("an empty event");
}

Status Verifier::check_timeout(const wire::LmTimeout& timeout, Work& work) const {
  if (static_cast<std::size_t>(timeout.proofs_size()) > limits::kMaxProofs) {
    return Error{ErrorCode::kTooLarge, "too many proofs"};
  }
  wire::TimerExpired expired;
  expired.set_timer(timeout.timer());
  expired.set_generation(timeout.generation());
  std::set<ServerIndex> signers;
  for (const Bytes& proof : timeout.proofs()) {
    auto header = wire::read<wire::SignedHeader>(proof, "timer proof");
    if (!header) return header.error();
    wire::TimerExpired said;
    const bool start = timeout.timer() == site::timer_of(site::SiteVote::kStart) &&
                       said.ParseFromString(header->body());
    if (start) expired.set_nonce(said.nonce());
    const bool confirms = timeout.timer() == site::timer_of(site::SiteVote::kDigest) &&
                          said.ParseFromString(header->body());
    if (confirms) expired.set_digest(said.digest());
    if (header->body() != expired.SerializeAsString()) return bad_input("a proof of another timer");
    Status status = check_header(*header, wire::KIND_TIMER_EXPIRED, work);
    if (!status) return status;
    if (!signers.insert(header->server()).second) return bad_input("a timer proof twice");
  }
  if (signers.size() < config_.sites[self_.site].quorums().one_correct()) {
    return bad_input("too few timer proofs");
  }
  return {};
}

Status Verifier::check_client_signature(const wire::SignedUpdate& update, const Bytes& client,
                                        Source source, Work& work) const {
  work.bytes += update.ByteSizeLong();
  const Bytes statement = wire::client_statement(domain_, update.update());
  const crypto::Digest digest = crypto::sha256_parts({statement, update.signature()});
  if (cache_->contains(digest)) return {};
  const auto holds = [&](bool covers_digest) {
    ++work.server_signatures;
    const Bytes covered =
        covers_digest ? statement : wire::whole_update_statement(domain_, update.update());
    return keys_->signatures->verify(client, covered, update.signature());
  };
  // Clients sign the digest, and servers their whole small updates. Only a server can still hold an
  // update that a client has signed whole, before an upgrade.
  const bool is_client = keys_->is_client(client);
  if (!holds(is_client) && (source == Source::kClient || !holds(!is_client))) {
    return bad_input("a client's signature does not hold");
  }
  cache_->add(digest);
  return {};
}

Status Verifier::check_gone(const wire::GoneRequest& request, BytesView client, Work& work) const {
  if (!keys_->is_operator(client)) return bad_input("a statement of somebody who is no operator");
  const bool exists = request.site() < config_.sites.size() &&
                      request.server() < config_.sites[request.site()].servers.size();
  const auto runs = static_cast<std::size_t>(request.runs_size());
  if (!exists || runs > limits::kMaxSites * limits::kMaxServersPerSite) {
    return bad_input("a statement about a site or server that is not in the cluster file");
  }
  ++work.server_signatures;
  const Bytes statement = wire::gone_statement(domain_, request);
  if (!keys_->signatures->verify(client, statement, request.signature())) {
    return bad_input("an operator's signature does not hold");
  }
  return {};
}

Result<wire::Verified<ClientInbound>> Verifier::from_client(BytesView client, BytesView frame,
                                                            Work& work) const {
  const bool is_client = keys_->is_client(client);
  if (const Status fits = check_client_frame(frame, is_client); !fits) return fits.error();
  work.bytes += frame.size();
  // Anybody can be a guest, so its frame is bounded before it is parsed.
  if (!is_client && !wire::is_ours(wire::schema_of<wire::ClientMessage>(), frame)) {
    return bad_input("a request of an unknown client");
  }
  auto message = read_any<wire::ClientMessage>(frame, "client message");
  if (!message) return message.error();
  // The first field has chosen the frame's queue, but the parser keeps the last one.
  if (wire::first_field(frame) != static_cast<std::uint32_t>(message->message_case())) {
    return bad_input("a client message that begins as another kind");
  }
  const auto verified = [](auto value) {
    return wire::Verified<ClientInbound>(ClientInbound(std::move(value)), wire::Voucher{});
  };
  if (message->has_epoch_request() && (frame.size() <= limits::kMaxGuestFrameBytes ||
                                       is_bounded_offer(message->epoch_request(), frame.size()))) {
    return verified(EpochAsked{message->epoch_request(), Bytes(client)});
  }
  if (!is_client) return bad_input("a request of an unknown client");
  if (message->has_update()) {
    auto update = check_update(message->update().SerializeAsString(), work, Source::kClient);
    if (!update) return update.error();
    if (const Status own = check_sender(*update, client); !own) return own.error();
    return verified(std::move(*update));
  }
  if (const Status fits = check_question(*message, frame); !fits) return fits.error();
  if (message->has_query()) {
    message->mutable_query()->set_client(Bytes(client));
    return verified(std::move(*message->mutable_query()));
  }
  if (message->has_inquiry()) {
    message->mutable_inquiry()->set_client(Bytes(client));
    return verified(std::move(*message->mutable_inquiry()));
  }
  if (message->has_status_request()) return verified(message->status_request());
  auto command = take_command(client, *message, work);
  if (!command) return command.error();
  return verified(std::move(*command));
}

// Only operators may send these, but auditors take snapshots too.
Result<ClientInbound> Verifier::take_command(BytesView client, wire::ClientMessage& message,
                                             Work& work) const {
  if (message.has_snapshot_request()) {
    const Bytes& taker = message.snapshot_request().consents_to();
    if (taker.empty() ? !keys_->may_inspect(client)
                      : !keys_->is_operator(client) || !keys_->is_operator(taker)) {
      return bad_input("a snapshot for somebody who is no operator");
    }
    message.mutable_snapshot_request()->set_client(Bytes(client));
    return ClientInbound(message.snapshot_request());
  }
  if (message.has_lead_request()) {
    const Status status = check_lead(message.lead_request(), config_, keys_->is_operator(client));
    if (!status) return status.error();
    return ClientInbound(message.lead_request());
  }
  if (message.has_founding_request() && keys_->is_operator(client)) {
    return ClientInbound(FoundingAsked{message.founding_request(), Bytes(client)});
  }
  if (message.has_gone_request()) {
    if (Status status = check_gone(message.gone_request(), client, work); !status) {
      return status.error();
    }
    return ClientInbound(DeclaredGone{message.gone_request(), Bytes(client)});
  }
  if (message.has_refresh_request()) {
    const wire::RefreshOrder& sent = message.refresh_request().order();
    wire::RefreshOrder order;  // without the fields that nobody knows
    order.set_site(sent.site());
    order.set_share_epoch(sent.share_epoch());
    order.set_client(sent.client());
    order.set_signature(sent.signature());
    wire::LmEvent event;
    event.set_refresh_order(order.SerializeAsString());
    const Status status = check_refresh_order(event.refresh_order(), work);
    if (!status) return status.error();
    return ClientInbound(RefreshOrdered{message.refresh_request().id(), event.SerializeAsString()});
  }
  return bad_input("not a client's request");
}

}  // namespace steward::verify
