#include "sim/checks/effects.h"

#include <fmt/core.h>

#include <string_view>

#include "sim/exemptions.h"
#include "wire/limits.h"
#include "wire/state.pb.h"

namespace steward::sim {
namespace {

constexpr std::string_view kPaddingMark = "<padding>";
// An update may be ordered again after a change of leader, or when it came too early.
constexpr std::uint64_t kMostCopies = 8;
// What a site orders besides updates: in each batch for each site, and for its view changes.
constexpr std::uint64_t kBytesForEachBatch = 4 << 10;
constexpr std::uint64_t kBytesForViews = 4 << 20;

template <class Message>
bool has_route(const Bytes& encoded) {
  Message message;
  return message.ParseFromString(encoded) && message.has_route();
}

bool is_relayed_state(const step::Outgoing& message) {
  if (message.kind == wire::KIND_STATE) return has_route<wire::StateAnswer>(message.body);
  return message.kind == wire::KIND_STATE_REQUEST && has_route<wire::StateRequest>(message.body);
}

}  // namespace

Bytes padding(std::size_t bytes) {
  Bytes field = "\xfa\x7c";  // number 1999, with a length
  std::size_t length = bytes;
  for (; length >= 0x80; length >>= 7) field += static_cast<char>(0x80 | (length & 0x7f));
  field += static_cast<char>(length);
  return field + Bytes(kPaddingMark) + Bytes(bytes - kPaddingMark.size(), '.');
}

void Effects::note_rules(Rules rules, Sequence sequence) {
  if (!forgets_reads_after_ && rules.has(Feature::kUnstoredReads)) forgets_reads_after_ = sequence;
}

void Effects::server_stepped(ServerId server, const step::Output& output) {
  for (const step::Outgoing& outgoing : output.sends) {
    const bool is_detoured = outgoing.kind == wire::KIND_DETOURED;
    if (exemptions::may_carry_padding(is_detoured, is_relayed_state(outgoing))) continue;
    look_for_padding(server, "sends", outgoing.body);
    if (outgoing.attachment) look_for_padding(server, "sends", outgoing.attachment->encoded);
  }
  for (const step::Ordered& batch : output.ordered) ordered(server, batch);
  for (const step::Executed& batch : output.executed) executed(server, batch);
  for (const step::ToClient& message : output.to_clients) {
    const wire::Reply& reply = message.message.reply();
    message.connection == 0 ? announced(server, reply) : repeated(server, reply);
  }
}

void Effects::look_for_padding(ServerId server, const char* deed, const Bytes& bytes) {
  if (bytes.size() < kLeastPaddingBytes || bytes.find(kPaddingMark) == Bytes::npos) return;
  violation_(fmt::format("effects: server {} {} an adversary's padding", to_string(server), deed));
}

void Effects::ordered(ServerId server, const step::Ordered& batch) {
  Log& log = ordered_[server.site];
  if (batch.sequence <= log.last) return;
  log = {batch.sequence, log.bytes + batch.batch->encoded.size()};
  look_for_padding(server, "orders", batch.batch->encoded);
  check_volume(
      fmt::format("site {} has ordered", server.site), log.bytes,
      sites_ * (kMostCopies * asked_bytes_ + kBytesForEachBatch * log.last) + kBytesForViews);
}

void Effects::executed(ServerId server, const step::Executed& batch) {
  if (batch.sequence <= executed_.last) return;
  executed_ = {batch.sequence, executed_.bytes + batch.batch->encoded.size()};
  look_for_padding(server, "executes", batch.batch->encoded);
  const std::vector<Bytes>& items = batch.batch->items;
  if (std::set<BytesView>(items.begin(), items.end()).size() < items.size()) {
    violation_(fmt::format("effects: sequence {} holds an update twice", batch.sequence));
  }
  check_volume("the cluster has executed", executed_.bytes,
               kMostCopies * asked_bytes_ + kBytesForViews);
}

Effects::Duty Effects::duty_for(const wire::Reply& reply) const {
  if (!reply.is_read())
    return reply.result().size() <= limits::kSmallResultBytes ? Duty::kKeep : Duty::kNone;
  const bool is_unstored = forgets_reads_after_ && reply.sequence() > *forgets_reads_after_;
  return is_unstored ? Duty::kForget : Duty::kNone;
}

void Effects::announced(ServerId server, const wire::Reply& reply) {
  if (reply.outcome() != wire::OUTCOME_EXECUTED) return;
  const Update update(reply.client(), reply.session(), reply.timestamp());
  if (announced_[server].emplace(update, duty_for(reply)).second) return;
  violation_(fmt::format("effects: server {} announces the result of sequence {} again",
                         to_string(server), reply.sequence()));
}

void Effects::repeated(ServerId server, const wire::Reply& reply) {
  const std::map<Update, Duty>& own = announced_[server];
  const auto found = own.find({reply.client(), reply.session(), reply.timestamp()});
  if (found == own.end()) return;
  if (found->second == Duty::kKeep && reply.outcome() == wire::OUTCOME_RESULT_GONE) {
    violation_(
        fmt::format("effects: server {} has forgotten the short result of a write at sequence {}",
                    to_string(server), reply.sequence()));
  }
  if (found->second == Duty::kForget && reply.outcome() == wire::OUTCOME_EXECUTED) {
    violation_(fmt::format("effects: server {} has kept the result of a read at sequence {}",
                           to_string(server), reply.sequence()));
  }
}

void Effects::check_volume(const std::string& what, std::uint64_t bytes, std::uint64_t allowed) {
  if (!bounds_volume_ || bytes <= allowed) return;
  excess_(
      fmt::format("effects: {} {} bytes for {} that clients have sent", what, bytes, asked_bytes_));
}

}  // namespace steward::sim
