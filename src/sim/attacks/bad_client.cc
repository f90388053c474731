#include "sim/attacks/bad_client.h"

#include "client/client.h"
#include "service/audit/audit.pb.h"
#include "service/request/kv.pb.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kSessions = 4;
constexpr std::uint64_t kMostVersions = 4;  // of an update, with one timestamp
constexpr std::uint64_t kFarthestAhead = 3;
constexpr std::uint64_t kSessionOfSteps = kSessions + 1;
constexpr std::uint64_t kSessionOfActions = kSessions + 2;
constexpr std::uint64_t kSessionOfRestores = kSessions + 3;

void add_command(kv::Request& request, std::initializer_list<BytesView> args) {
  kv::Command& command = *request.add_commands();
  for (const BytesView arg : args) command.add_args(arg.data(), arg.size());
}

// Writes `value`, and reads it, so that the answer says which update was executed.
Bytes payload_of(const Bytes& value, bool accountability, Random& random) {
  kv::Request request;
  add_command(request, {"INCR", "bad"});
  add_command(request, {"SET", "worse", value});
  add_command(request, {"GET", "worse"});
  if (!accountability) return request.SerializeAsString();
  audit::Request outer;
  outer.set_service(request.SerializeAsString());
  audit::Dependency& never = *outer.add_any_of()->add_all_of();
  never.set_update(random.below(1000));
  never.set_digest(random.next());
  return outer.SerializeAsString();
}

// What the update that this answers has written. It is empty when the answer makes no sense, and
// nullopt when the write was refused.
std::optional<Bytes> value_in(const Bytes& result, bool accountability) {
  audit::Response outer;
  if (accountability && !outer.ParseFromString(result)) return Bytes();
  kv::Response response;
  const bool sound = response.ParseFromString(accountability ? outer.service() : result);
  if (!sound || response.values_size() != 3) return Bytes();
  if (response.values(1).error().starts_with("NOPERM")) return std::nullopt;
  return response.values(2).bulk();
}

}  // namespace

BadClient::BadClient(std::shared_ptr<const crypto::Signer> key, const Environment& environment,
                     Duration pause, Random random, Carry carry)
    : key_(std::move(key)),
      env_(environment),
      pause_(pause),
      random_(random),
      carry_(std::move(carry)),
      stolen_(*key_, environment.keys.directory->cluster_id().str()) {
  turn();
}

void BadClient::turn() {
  env_.events.after(pause_, [this] { turn(); });
  if (stopped_) return;
  if (is_operator_) interfere();
  const std::uint64_t session = 1 + random_.below(kSessions);
  const Place place{session, draw_timestamp(session)};
  std::vector<Frame> versions{nullptr};
  for (std::uint64_t left = 1 + random_.below(kMostVersions); left > 0; --left) {
    versions.push_back(sign(place));
  }
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    for (ServerIndex server = 0; server < env_.config.sites[site].members(); ++server) {
      const Frame& version = versions[random_.below(versions.size())];
      if (version) carry_({site, server}, version);
    }
  }
}

void BadClient::interfere() {
  wire::Update update;
  update.set_reconfigures(true);
  update.set_payload(stolen_.draw_step(random_).SerializeAsString());
  send_step(kSessionOfSteps, std::move(update));
  if (!env_.checker.rules().has(Feature::kApprovals)) return;
  wire::Update other;
  const bool approves = random_.below(4) != 0;
  other.set_approves(approves);
  other.set_restores(!approves);
  other.set_payload(approves ? stolen_.draw_action_step(random_).SerializeAsString()
                             : StolenOperator::draw_restore_step(random_).SerializeAsString());
  send_step(approves ? kSessionOfActions : kSessionOfRestores, std::move(other));
}

bool BadClient::is_without_effect(const wire::Reply& reply) {
  const auto is_harmless = [&](auto result) {
    return result.ParseFromString(reply.result()) && stolen_.hear(result);
  };
  if (reply.session() == kSessionOfSteps) return is_harmless(wire::ChangeResult());
  if (reply.session() == kSessionOfActions) return is_harmless(wire::ActionResult());
  return is_harmless(wire::RestoreProgress());
}

void BadClient::send_step(std::uint64_t session, wire::Update update) {
  const Frame frame = frame_of({session, reached_[session] + 1}, std::move(update));
  const auto site = static_cast<SiteId>(random_.below(env_.config.sites.size()));
  for (ServerIndex server = 0; server < env_.config.sites[site].members(); ++server) {
    carry_({site, server}, frame);
  }
}

// Mostly the next.
std::uint64_t BadClient::draw_timestamp(std::uint64_t session) {
  const std::uint64_t reached = reached_[session];
  const std::uint64_t kind = random_.below(8);
  if (kind == 0 && reached > 0) return 1 + random_.below(reached);
  return reached + 1 + (kind == 1 ? 1 + random_.below(kFarthestAhead) : 0);
}

Frame BadClient::sign(const Place& place) {
  const Bytes value = std::to_string(random_.next()) + Bytes(env_.bad_client_bytes, 'x');
  const Bytes payload = payload_of(value, env_.config.accountability.enabled, random_);
  payloads_[value] = payload;
  wire::Update update;
  update.set_payload(payload);
  return frame_of(place, std::move(update));
}

Frame BadClient::frame_of(const Place& place, wire::Update update) const {
  update.set_client(public_key());
  update.set_session(place.first);
  update.set_timestamp(place.second);
  wire::ClientMessage message;
  *message.mutable_update() = client::sign_update(env_.domain, *key_, update.SerializeAsString());
  return std::make_shared<const Bytes>(message.SerializeAsString());
}

void BadClient::receive(ServerId from, const wire::Reply& reply) {
  if (env_.checker.distrusts(from) || reply.outcome() == wire::OUTCOME_SESSION_EXPIRED) return;
  const auto [first, is_first] = answers_.emplace(Place{reply.session(), reply.timestamp()}, reply);
  if (!is_first) {
    if (first->second.SerializeAsString() == reply.SerializeAsString()) return;
    return env_.checker.violation("exactly once: server " + to_string(from) +
                                  " answers a bad client otherwise than another server did");
  }
  std::uint64_t& reached = reached_[reply.session()];
  reached = std::max(reached, reply.timestamp());
  if (reply.session() >= kSessionOfSteps && reply.session() <= kSessionOfRestores) {
    if (is_without_effect(reply)) return;
    return env_.checker.violation("epochs: one operator has done what needs several");
  }
  const auto value = value_in(reply.result(), env_.config.accountability.enabled);
  if (!value) return;
  if (env_.checker.needed_approval(public_key(), reply.sequence())) {
    return env_.checker.violation("approvals: one of several operators has written without a rule");
  }
  const auto signed_by_it = payloads_.find(*value);
  if (signed_by_it == payloads_.end()) {
    return env_.checker.violation("exactly once: a bad client is told what it did not ask");
  }
  env_.checker.update_completed(signed_by_it->second, reply.result(), reply.sequence());
}

}  // namespace steward::sim
