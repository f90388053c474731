#include "gateway/connection/packer.h"

#include "gateway/connection/client_wait.h"
#include "wire/pack.h"

namespace steward::gateway {
namespace {

struct Manner {
  std::size_t bytes;   // of a pack
  std::size_t packs;   // under way, before the next one gathers
  Duration gathering;  // at most
  Duration returning;  // for those that were answered to ask again, and be in the next pack
};

constexpr Manner kReads{15 << 10, 1, 1ms, 0ms};
// Within the room that each key has for itself at the leader.
constexpr Manner kWideUpdates{15 << 10, 2, 2ms, 0ms};
// Not bulk yet. A leader lets small batches wait for the one before, so they may as well wait here.
constexpr Manner kLocalUpdates{60 << 10, 1, 20ms, 2ms};

const Manner& manner_of(Packer::Kind kind, const connect::Backend& backend) {
  if (!kind.update) return kReads;
  return backend.is_wide() ? kWideUpdates : kLocalUpdates;
}

}  // namespace

void Packer::add(Kind kind, Bytes payload, connect::Backend::Callback done) {
  Line& line = lines_[kind];
  const std::size_t bytes = sizeof(std::uint32_t) + payload.size();
  const Manner& manner = manner_of(kind, backend_);
  if (line.bytes + bytes > manner.bytes || line.parts.size() == wire::kMaxParts) flush(kind);
  if (line.parts.empty()) line.began = host_.now();
  line.bytes += bytes;
  line.parts.push_back({std::move(payload), std::move(done)});
  const bool all_are_back = line.expected > 0 && --line.expected == 0;
  if (line.under_way >= manner.packs) {
    if (line.parts.size() == 1) flush_after(manner.gathering, kind);
  } else if (all_are_back || (line.expected == 0 && line.parts.size() == 1)) {
    flush_after(0ms, kind);
  }
}

void Packer::send_alone(Kind kind, Bytes payload, connect::Backend::Callback done) {
  send(kind, std::move(payload), false, std::move(done));
}

void Packer::flush_after(Duration pause, Kind kind) {
  const auto then = [this, kind] { flush(kind); };
  if (pause == 0ms) return host_.post(while_alive(this, then));
  lines_.at(kind).timer = host_.after(pause, then);
}

void Packer::flush(Kind kind) {
  Line& line = lines_.at(kind);
  line.expected = 0;
  if (line.parts.empty()) return;
  line.timer.reset();
  line.bytes = 0;
  if (kind.is_signed_once && host_.now() - line.began >= ClientWait::kLongWait) {
    return give_back(std::exchange(line.parts, {}));
  }
  ++line.under_way;
  std::vector<BytesView> payloads;
  for (const Part& part : line.parts) payloads.push_back(part.payload);
  const bool packed = payloads.size() > 1;
  Bytes payload = packed ? wire::pack_of(payloads) : std::move(line.parts.front().payload);
  auto done = [this, kind, sent_at = host_.now(),
               parts = std::exchange(line.parts, {})](Result<connect::Answer> answer) mutable {
    unpack(kind, parts, std::chrono::floor<Duration>(host_.now() - sent_at), std::move(answer));
    landed(kind, parts.size());
  };
  send(kind, std::move(payload), packed, while_alive(this, std::move(done)));
}

// The gateway was frozen while it gathered these writes, so their clients may have given up.
void Packer::give_back(std::vector<Part> parts) {
  host_.post(while_alive(this, [parts = std::move(parts)] {
    for (const Part& part : parts) part.done(Error{ErrorCode::kOutsideWindow, "it was held up"});
  }));
}

// Without the pause clients stay in two groups, each of which waits for the batch of the other.
void Packer::landed(Kind kind, std::size_t parts) {
  Line& line = lines_.at(kind);
  const Manner& manner = manner_of(kind, backend_);
  if (--line.under_way >= manner.packs) return;
  if (manner.returning == 0ms) return flush(kind);
  line.expected = parts;
  flush_after(manner.returning, kind);
}

void Packer::send(Kind kind, Bytes payload, bool packed, connect::Backend::Callback done) {
  if (kind.is_ordered_read) return backend_.order_read(std::move(payload), packed, std::move(done));
  if (kind.is_signed_once) {
    return backend_.submit_once(std::move(payload), packed, kind.has_deadline, std::move(done));
  }
  if (!kind.has_deadline) {
    return backend_.submit_without_deadline(std::move(payload), packed, std::move(done));
  }
  if (kind.update) return backend_.submit(std::move(payload), packed, std::move(done));
  if (kind.is_linearizable) {
    return backend_.query_linearizable(std::move(payload), packed, seen_, std::move(done));
  }
  backend_.query(std::move(payload), packed, seen_, std::move(done));
}

// Parts without a result were not executed.
void Packer::unpack(Kind kind, std::vector<Part>& parts, Duration took,
                    Result<connect::Answer> answer) {
  if (parts.size() == 1) return parts.front().done(std::move(answer));
  const auto results = wire::parts_of(answer ? BytesView(answer->result) : BytesView());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (!answer) {
      parts[i].done(answer.error());
    } else if (i < results.size()) {
      parts[i].done(connect::Answer{answer->sequence, Bytes(results[i])});
    } else if (kind.is_signed_once && took >= ClientWait::kLongWait) {  // Its client may have left.
      parts[i].done(Error{ErrorCode::kOutsideWindow, "its batch has ended before it"});
    } else {
      send_alone(kind, std::move(parts[i].payload), std::move(parts[i].done));
    }
  }
}

}  // namespace steward::gateway
