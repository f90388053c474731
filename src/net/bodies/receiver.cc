#include "net/bodies/receiver.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"

namespace steward::bodies {
namespace {

// Requested bodies may queue for this long. The rest stays with its senders, where it delays no
// vote and may still become unnecessary.
constexpr Duration kRequestQueueing = 500ms;

// A frame waits for a body that another peer owes for twice the time that its own sender has lately
// needed, which that other peer cannot choose.
constexpr Duration kFirstPatience = 1s;
constexpr Duration kLongestPatience = 4s;
constexpr Duration kUnreliableFor = 60s;

constexpr Duration kProbeInterval = 500ms;
// The answer to a probe waits behind the requested bodies, which get the time of 64 kbit/s.
constexpr Duration kLongestSilence = 30s;
constexpr Duration kSlowestByte = 125us;

// A short offer can stand for a large frame, which the server then has to verify. A peer gets this
// rate of frames for nothing, and the bytes of the bodies that it has sent.
constexpr std::int64_t kRebuiltBytesPerUs = 8;
// A server passes only so much from each peer on to its site, because nobody has verified it yet.
// A faster link can afford a second copy.
constexpr std::int64_t kSharedBytesPerUs = 2;
constexpr Duration kBurst = 1s;  // of both rates
constexpr Duration kClaimLasts = 10s;

Duration price_of(std::size_t bytes) {
  return Duration(static_cast<std::int64_t>(bytes) / kRebuiltBytesPerUs);
}

}  // namespace

Receiver::Source::Source(const Options& options)
    : frames(options.buffer_bytes), window(kRequestQueueing, options) {}

void Receiver::on_offer(ServerId from, BytesView content) {
  source_of(from).frames.add(content, store_);
}

void Receiver::on_body(Duration now, ServerId from, const BodyPtr& body, bool is_served) {
  bool is_awaited_by_site = false;
  for (auto& [peer, source] : sources_) {
    source.frames.supply(body);
    if (!names_body(source.requests, *body)) continue;
    Request& request = source.requests.at(body->name());
    // A peer that saves up its answers must not cause a burst within this site.
    if (std::exchange(request.is_claimed, false) && now - request.sent_at < kLongestPatience) {
      is_awaited_by_site = true;
    }
    // A server of this site chooses when it claims a body, so its speed says nothing about others.
    if (peer == from) settle(now, source, body->name(), is_served && from.site != self_.site);
  }
  if (is_awaited_by_site && from.site != self_.site) to_share_.push_back(body);
}

void Receiver::settle(Duration now, Source& source, const Name& name, bool is_served) {
  const Request request = source.requests.at(name);
  source.requests.erase(name);
  source.requested_bytes -= name.size;
  source.answered_at = now;
  source.paid_until -= price_of(name.size);
  if (!is_served) return;  // It may have left before the request.
  source.first_wait_ends.reset();
  source.window.add_sample(now, request.in_flight, now - request.sent_at);
  for (auto& [peer, other] : sources_) {
    const auto earlier = other.requests.find(name);
    if (earlier == other.requests.end() || earlier->second.sent_at >= request.sent_at) continue;
    probe<"a body comes from a peer that was asked later">();
    other.unreliable_until = now + kUnreliableFor;
  }
}

void Receiver::on_refusal(Duration now, ServerId from, const std::vector<Name>& names) {
  Source& source = source_of(from);
  for (const Name& name : names) {
    if (source.requests.erase(name) == 0) continue;
    probe<"a request for a body is refused">();
    source.requested_bytes -= name.size;
    source.unreliable_until = now + kUnreliableFor;
    source.frames.give_up(name);
  }
}

void Receiver::on_claim(Duration now, ServerId from, const std::vector<Name>& names) {
  Source& source = source_of(from);
  for (const Name& name : names) {
    if (source.requests.size() == kMaxNames) return;
    if (source.requests.emplace(name, Request{now}).second) source.requested_bytes += name.size;
  }
}

void Receiver::expire_claims(Duration now, Source& source) {
  if (now - source.probed_at < kProbeInterval) return;
  source.probed_at = now;
  std::erase_if(source.requests, [&](const auto& entry) {
    if (now - entry.second.sent_at < kClaimLasts) return false;
    source.requested_bytes -= entry.first.size;
    return true;
  });
}

void Receiver::on_served(Duration now, ServerId from, std::uint64_t number) {
  Source& source = source_of(from);
  if (number <= source.answered_probes || number > source.probes) return;
  source.answered_probes = number;
  std::erase_if(source.requests, [&](const auto& entry) {
    const auto& [name, request] = entry;
    if (request.probes >= number) return false;
    probe<"a request for a body or its answer is lost">();
    source.requested_bytes -= name.size;
    source.unreliable_until = now + kUnreliableFor;
    source.frames.want_again(name);
    return true;
  });
}

void Receiver::advance(Duration now, Output& out) {
  for (const BodyPtr& body : std::exchange(to_share_, {})) {
    out.sends.push_back({self_, encode(Type::kBody, body->bytes())});
  }
  for (auto& [peer, source] : sources_) {
    if (peer.site == self_.site) {
      expire_claims(now, source);
      continue;
    }
    deliver(now, peer, source, out);
    watch_requests(now, peer, source, out);
    ask(now, peer, source, out);
  }
}

void Receiver::deliver(Duration now, ServerId peer, Source& source, Output& out) {
  while (source.paid_until < now + kBurst) {
    std::optional<Bytes> frame = source.frames.take_complete();
    if (!frame) return;
    source.paid_until = std::max(source.paid_until, now) + price_of(frame->size());
    out.deliveries.push_back({peer, std::move(*frame)});
  }
}

// No timeout can tell a lost request from a slow link, but the answer to a probe does.
void Receiver::watch_requests(Duration now, ServerId peer, Source& source, Output& out) {
  if (source.requests.empty()) return;
  const Duration transfer = kSlowestByte * static_cast<std::int64_t>(source.requested_bytes);
  if (now - source.answered_at >= kLongestSilence + transfer) {
    source.requests.clear();
    source.requested_bytes = 0;
    source.unreliable_until = now + kUnreliableFor;
    source.frames.give_up_all();
  } else if (now - source.probed_at >= kProbeInterval) {
    source.probed_at = now;
    out.sends.push_back({peer, encode(Type::kProbe, ++source.probes)});
  }
}

// The last request may exceed the window, so that bodies of any size keep the link busy.
void Receiver::ask(Duration now, ServerId peer, Source& source, Output& out) {
  std::vector<Name> names;
  std::vector<Name> claimed;
  while (source.requested_bytes < source.window.bytes() && source.requests.size() < kMaxNames) {
    const std::optional<Name> name = next_to_ask(now, source);
    if (!name) break;
    if (source.requests.contains(*name)) continue;  // It was asked for a frame that was dropped.
    if (source.requests.empty()) source.answered_at = source.probed_at = now;
    source.requested_bytes += name->size;
    const bool claims = source.claimed_until < now + kBurst;
    source.requests.emplace(*name, Request{now, source.requested_bytes, source.probes, claims});
    names.push_back(*name);
    if (!claims) continue;
    claimed.push_back(*name);
    source.claimed_until =
        std::max(source.claimed_until, now) + Duration(name->size / kSharedBytesPerUs);
  }
  // Between sites a request goes to the server that has the body. Within a site it is a claim.
  if (!claimed.empty()) out.sends.push_back({self_, encode(Type::kRequest, claimed)});
  if (!names.empty()) out.sends.push_back({peer, encode(Type::kRequest, names)});
}

// A body is deferred once, so peers that take turns cannot extend its wait. All bodies of a source
// without a recent delay share one wait. Otherwise another peer could keep it from being measured.
std::optional<Name> Receiver::next_to_ask(Duration now, Source& source) const {
  const auto deferred = source.frames.first_deferred();
  if (deferred && (deferred->until <= now || count_owing(now, deferred->name) == 0)) {
    source.frames.take_first_deferred();
    return deferred->name;
  }
  const Duration delay = source.window.recent_delay(now);
  while (const std::optional<Name> name = source.frames.take_wanted()) {
    const std::ptrdiff_t owing = count_owing(now, *name);
    if (owing == 0) return name;
    Duration until = now + std::min(2 * delay * owing, kLongestPatience);
    if (delay == Duration(0)) {
      until = source.first_wait_ends.value_or(now + kFirstPatience);
      source.first_wait_ends = until;
    }
    if (until <= now) return name;
    source.frames.defer(*name, until);
  }
  return std::nullopt;
}

std::ptrdiff_t Receiver::count_owing(Duration now, const Name& name) const {
  return std::ranges::count_if(sources_, [&](const auto& other) {
    return other.second.unreliable_until <= now && other.second.requests.contains(name);
  });
}

bool Receiver::is_waiting() const {
  return std::ranges::any_of(sources_, [](const auto& one) {
    return !one.second.frames.empty() || !one.second.requests.empty();
  });
}

void Receiver::describe(ServerId peer, PeerFlow& flow) const {
  const auto found = sources_.find(peer);
  if (found == sources_.end()) return;
  flow.awaited_bytes = found->second.frames.bytes();
  flow.dropped_frames = found->second.frames.dropped() + found->second.malformed;
}

void Receiver::check_invariants() const {
  for (const auto& [peer, source] : sources_) {
    source.frames.check_invariants();
    std::size_t bytes = 0;
    for (const auto& [name, request] : source.requests) bytes += name.size;
    STEWARD_CHECK(bytes == source.requested_bytes && source.requests.size() <= kMaxNames);
  }
}

}  // namespace steward::bodies
