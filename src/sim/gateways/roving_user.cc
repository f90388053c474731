#include "sim/gateways/roving_user.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "sim/gateways/redis_user.h"

namespace steward::sim {
namespace {

// A gateway notes a write at its next tick, and that its client has given up after a second.
constexpr Duration kRecognisedAfter = 1200ms;
constexpr Duration kLongestWayToGateway = 10ms;
// It may be frozen for two seconds without noticing, and for another while it gathers a pack.
constexpr Duration kSignedAtLatestAfter = 4s;

Duration least_margin(const ClusterConfig& config) { return 3s + 4 * longest_latency(config); }

}  // namespace

RovingUser::RovingUser(std::deque<GatewayProcess>& gateways, std::string name, Random random)
    : gateways_(gateways), env_(gateways.front().env()), name_(std::move(name)), random_(random) {
  env_.events.after(RedisUser::kBeat, [this] { beat(); });
}

Bytes RovingUser::key(const std::string& kind) const {
  return fmt::format("\"{} of {}\"", kind, name_);
}

void RovingUser::beat() {
  env_.events.after(RedisUser::kBeat, [this] { beat(); });
  follow_windows();
  if (!request_) return send_next();
  const bool has_reply = !request_->connection->replies().empty();
  if (!has_reply && now() - request_->sent_at < request_->timeout) return;
  Request ended = *std::exchange(request_, std::nullopt);
  ended.connection->close();
  if (!has_reply) return give_up(std::move(ended));
  const kv::Value reply = ended.connection->replies().front();
  env_.trace.add(reply.SerializeAsString());
  if (reply.error().starts_with("UNKNOWN ")) {
    if (ended.kind == Kind::kResend) probe<"resend is told that its outcome is unknown">();
    return give_up(std::move(ended));
  }
  if (!reply.has_error()) return judge(ended, reply);
  if (!says_nothing_was_done(reply.error())) complain("is refused: " + reply.error());
}

void RovingUser::follow_windows() {
  const auto agreed = static_cast<std::int64_t>(env_.checker.agreed_time());
  lead_ms_ = std::max(lead_ms_, agreed - (now() - RedisUser::kBeat) / 1ms);
  for (const GatewayProcess& gateway : gateways_) {
    std::uint64_t& widest = widened_ms_[&gateway];
    widest = std::max(widest, gateway.clients().client().windows().widened_margin_ms());
  }
}

// --- requests

void RovingUser::send_next() {
  GatewayProcess& gateway = gateways_[random_.below(gateways_.size())];
  if (resend() || !gateway.clients().are_asking() || !gateway.is_listening()) return;
  const std::uint64_t choice = random_.below(8);
  const Bytes counter = key(fmt::format("count {}", counters_));
  if (choice < 2) {
    send(Kind::kWrite, gateway, fmt::format("SET {} {}", key("text"), ++writes_));
  } else if (choice < 6) {
    if (gateway.reads_linearizably()) send(Kind::kRead, gateway, "GET " + key("text"));
  } else if (has_resent_) {
    send(Kind::kReadCount, gateway, "GET " + counter);
  } else {
    send(Kind::kIncrement, gateway, "INCR " + key(fmt::format("count {}", ++counters_)));
  }
}

// It resends only where docs/protocols/windows.md#limits promises that the gateway notices.
bool RovingUser::resend() {
  const auto original = std::exchange(original_, std::nullopt);
  if (!original) return false;
  GatewayProcess& gateway = *original->gateway;
  // A gateway notices only those freezes that last for two seconds.
  const bool has_frozen = original->freezes != gateway.freezes();
  if (gave_up_at_ - original->sent_at < (has_frozen ? kSignedAtLatestAfter : kRecognisedAfter) ||
      *original->replied_at <= gave_up_at_ + kLongestWayToGateway ||
      original->incarnation != gateway.incarnation() || !gateway.is_listening()) {
    return false;
  }
  probe<"roving user resends an increment">();
  has_resent_ = true;
  send(Kind::kResend, gateway, "INCR " + key(fmt::format("count {}", counters_)));
  return true;
}

void RovingUser::send(Kind kind, GatewayProcess& gateway, const std::string& line) {
  Request request{.kind = kind,
                  .gateway = &gateway,
                  .incarnation = gateway.incarnation(),
                  .freezes = gateway.freezes() - (gateway.is_frozen() ? 1 : 0),
                  .sent_at = now(),
                  .timeout = random_.between(300ms, random_.below(4) == 0 ? 6s : 3s),
                  .agreed_when_sent = env_.checker.agreed_time()};
  request.connection = std::make_unique<ScriptedConnection>(
      gateway, fmt::format("{}:{}", name_, ++connections_),
      [this, replied_at = request.replied_at](const kv::Value& /*reply*/) { *replied_at = now(); });
  request.connection->send(line);
  request_ = std::move(request);
}

void RovingUser::give_up(Request request) {
  if (request.kind == Kind::kWrite) {
    probe<"roving user gives up a write">();
    const Duration signed_by =
        std::max(now() + kLongestWayToGateway, request.sent_at + kSignedAtLatestAfter);
    abandoned_[std::to_string(writes_)] = {request.gateway, signed_by};
  } else if (request.kind == Kind::kIncrement) {
    original_ = std::move(request);
    gave_up_at_ = now();
  }
}

// --- replies

void RovingUser::judge(const Request& request, const kv::Value& reply) {
  switch (request.kind) {
    case Kind::kWrite:
      return note_value(request, std::to_string(writes_));
    case Kind::kRead:
      return judge_read(request, reply.bulk());
    case Kind::kIncrement:
    case Kind::kResend:
      if (reply.integer() != 1) complain("has an increment executed twice");
      return;
    case Kind::kReadCount:
      has_resent_ = false;
      if (!reply.has_null() && reply.bulk() != "1") complain("has a resend executed twice");
      return;
  }
}

void RovingUser::judge_read(const Request& request, const Bytes& text) {
  if (text == text_) return note_value(request, text);
  const auto late = abandoned_.extract(text);
  if (late.empty()) return complain(fmt::format("reads '{}' after '{}'", text, text_));
  probe<"write takes effect after its user has given up">();
  const AbandonedWrite& write = late.mapped();
  const auto margin_ms = std::max<std::int64_t>(
      least_margin(env_.config) / 1ms, static_cast<std::int64_t>(widened_ms_[write.gateway]));
  const std::int64_t window_ends = lead_ms_ + write.signed_by / 1ms + margin_ms;
  if (std::cmp_greater(write.replaced_after, window_ends)) {
    complain(fmt::format("finds '{}', which it had given up, after its window", text));
  }
  note_value(request, text);
}

void RovingUser::note_value(const Request& request, const Bytes& text) {
  text_ = text;
  for (auto& [value, write] : abandoned_) write.replaced_after = request.agreed_when_sent;
}

void RovingUser::complain(const std::string& what) const {
  env_.checker.violation("windows: " + name_ + " " + what);
}

}  // namespace steward::sim
