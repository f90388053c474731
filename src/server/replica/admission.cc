#include "server/replica/admission.h"

#include <algorithm>

#include "common/probe.h"
#include "common/varint.h"
#include "wire/inquiries.h"
#include "wire/schema.h"
#include "wire/windows.h"

namespace steward::replica {
namespace {

// While other keys write, slow reads of one key get a quarter of the protocol thread.
constexpr Duration kSlowRead = 1ms;
constexpr int kPausePerRead = 3;
constexpr Duration kStillWriting = 250ms;

}  // namespace

// A site accepts twice what a gateway has under way, because a gateway may avoid half of it.
Admission::Limits Admission::client_limits(const ClusterConfig& config, SiteId site) {
  Limits limits;
  limits.open_updates /= config.sites.at(site).servers.size();
  const std::size_t window = wire::leader_window_bytes(config);
  limits.source_bytes = std::max(limits.source_bytes, window);
  limits.open_bytes = std::max(limits.open_bytes, window);
  limits.lease = config.timeouts.client_retry;
  return limits;
}

// The verifier refuses a frame that is not what its first field says. An inquiry must not overtake
// the updates that it names.
Admission::Lane Admission::lane_of(const Bytes& client, BytesView frame) {
  const std::uint32_t field = wire::first_field(frame);
  return {client, field != wire::ClientMessage::kUpdateFieldNumber &&
                      field != wire::ClientMessage::kInquiryFieldNumber};
}

// The signature is not checked, because the notice goes only to the sender. No key is charged for a
// refused frame, so this reads only its first bytes.
std::optional<wire::ClientMessage> Admission::notice_for(BytesView frame) {
  const auto take_field = [&frame](std::uint64_t number) -> std::uint64_t {
    BytesView rest = frame;
    if (take_number(rest) >> 3 != number) return 0;
    frame = rest;
    return take_number(frame);
  };
  if (take_field(wire::ClientMessage::kUpdateFieldNumber) == 0 ||
      take_field(wire::SignedUpdate::kUpdateFieldNumber) == 0) {
    return std::nullopt;
  }
  const std::uint64_t key_bytes = take_field(wire::Update::kClientFieldNumber);
  if (key_bytes == 0 || key_bytes > frame.size()) return std::nullopt;
  frame.remove_prefix(key_bytes);
  const std::uint64_t session = take_field(wire::Update::kSessionFieldNumber);
  return wire::notice_of_full(session, take_field(wire::Update::kTimestampFieldNumber));
}

bool Admission::admit(const Bytes& source, std::size_t frame_bytes) {
  const std::size_t bytes = frame_bytes + kFrameOverhead;
  std::size_t& held = sources_[source].bytes;
  const bool exceeds_own = held > 0 && held + bytes > limits_.source_bytes;
  if (exceeds_own || (total_ + bytes) + (held + bytes) > limits_.total_bytes) {
    probe<"admission refuses a frame">();
    return false;
  }
  held += bytes;
  total_ += bytes;
  return true;
}

void Admission::release(const Bytes& source, std::size_t frame_bytes) {
  sources_.at(source).bytes -= frame_bytes + kFrameOverhead;
  total_ -= frame_bytes + kFrameOverhead;
}

void Admission::add(Stage stage, const Lane& lane, Task task) {
  Queues& all = queues(stage);
  const auto entry = all.lanes.try_emplace(lane).first;
  if (entry->second.tasks.empty()) {
    entry->second.used = std::max(entry->second.used, all.level);  // An idle lane saves nothing up.
    all.waiting.push_back(entry);
  }
  entry->second.tasks.push_back(std::move(task));
}

std::optional<Admission::Turn> Admission::take(Stage stage, Duration now) {
  Queues& all = queues(stage);
  const auto must_wait = [now](const Queue& one) {
    return one.is_blocked || one.paused_until > now;
  };
  const auto next = std::ranges::min_element(all.waiting, {}, [&](const auto& entry) {
    return std::pair(must_wait(entry->second), entry->second.used);
  });
  if (next == all.waiting.end() || must_wait((*next)->second)) return std::nullopt;
  auto& [lane, queue] = **next;
  queue.is_blocked = limits_.keeps_order;
  all.level = queue.used = std::max(all.level, queue.used);
  Turn turn{lane, std::move(queue.tasks.front())};
  queue.tasks.pop_front();
  if (queue.tasks.empty()) all.waiting.erase(next);
  return turn;
}

void Admission::finished(Stage stage, const Lane& lane, Duration begun, Duration now) {
  Queue& queue = queues(stage).lanes.at(lane);
  queue.is_blocked = false;
  const Duration took = now - begun;
  queue.used += took;
  if (stage != Stage::kStep || !lane.reads || took < kSlowRead) return;
  const bool others_write = std::ranges::any_of(sources_, [&](const auto& entry) {
    return entry.first != lane.source && begun - entry.second.executed < kStillWriting;
  });
  if (others_write) queue.paused_until = now + std::min(kPausePerRead * took, limits_.lease / 2);
}

Admission::Backlog Admission::backlog(Stage stage, Duration now) const {
  Backlog backlog;
  for (const auto& entry : stages_.at(static_cast<std::size_t>(stage)).waiting) {
    const Queue& queue = entry->second;
    if (queue.is_blocked) continue;
    if (queue.paused_until <= now) {
      backlog.ready += limits_.keeps_order ? 1 : queue.tasks.size();
    } else if (!backlog.resume || queue.paused_until < *backlog.resume) {
      backlog.resume = queue.paused_until;
    }
  }
  return backlog;
}

void Admission::opened(const site::UpdateKey& key, std::size_t bytes, Duration now) {
  Source& source = sources_[key.client];
  source.open.emplace(std::pair(key.session, key.timestamp),
                      OpenUpdate{now + limits_.lease, bytes});
  source.open_bytes += bytes;
  if (is_full(source)) {
    std::erase_if(source.open, [&](const auto& entry) {
      if (entry.second.until > now) return false;
      source.open_bytes -= entry.second.bytes;
      return true;
    });
  }
  if (is_full(source)) probe<"key has too many open updates">();
  pace_updates(key.client, source, now);
}

// A repeat of an executed update is answered at once, so repeats have a rate limit of their own.
void Admission::answered(const site::UpdateKey& key, bool executed, Duration now) {
  Source& source = sources_[key.client];
  if (executed) source.executed = now;
  const bool was_full = is_full(source);
  while (const auto copy = source.open.extract({key.session, key.timestamp})) {
    source.open_bytes -= copy.mapped().bytes;
    if (std::exchange(executed, false)) continue;
    source.repeats_paid =
        std::max(source.repeats_paid, now - limits_.lease) + limits_.lease / limits_.repeats;
  }
  if (was_full && !is_full(source)) pace_updates(key.client, source, now);
}

bool Admission::is_full(const Source& source) const {
  return source.open.size() >= limits_.open_updates || source.open_bytes >= limits_.open_bytes;
}

void Admission::pace_updates(const Bytes& client, const Source& source, Duration now) {
  queues(Stage::kVerify).lanes[{client}].paused_until =
      is_full(source) ? now + limits_.lease : source.repeats_paid;
}

}  // namespace steward::replica
