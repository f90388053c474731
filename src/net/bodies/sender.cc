#include "net/bodies/sender.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "wire/body_window.h"

namespace steward::bodies {
namespace {

// A link is quick while frames queue for less than this. The leader's window stays below it if the
// cluster file states the true rate, and that is at least 10 Mbit/s.
constexpr Duration kQuickQueueing = 500ms;
// Another server has probably sent an older body already, unless it has waited in a steady stream.
constexpr Duration kFreshFor = 500ms;
constexpr Duration kMarkInterval = 250ms;
constexpr std::size_t kMaxMarks = 4096;

}  // namespace

Sender::Sender(ServerId peer, const Options& options, BodyStore& store)
    : peer_(peer), store_(store), window_(kQuickQueueing, options) {}

void Sender::send(Duration now, FramePtr frame, const std::vector<BytesView>& places,
                  const std::vector<BodyPtr>& bodies, Output& out) {
  std::size_t new_bytes = 0;
  std::size_t old_bytes = 0;
  const bool is_streaming = now - transmitted_at_ < kFreshFor;
  for (const BodyPtr& body : bodies) {
    const bool is_stale = !is_streaming && now - body->known_since() > kFreshFor;
    (is_stale || body->copies().contains(peer_) ? old_bytes : new_bytes) += body->bytes().size();
  }
  if (new_bytes >= old_bytes && is_quick_for(now, frame->size())) {
    transmit(now, std::move(frame), out);
    for (const BodyPtr& body : bodies) body->copies()[peer_].position = sent_;
    return;
  }
  if (old_bytes == 0) probe<"a first copy is only offered">();
  std::vector<Name> names;
  for (const BodyPtr& body : bodies) {
    body->copies()[peer_].is_offered = true;
    store_.put_on_offer(body, peer_);
    names.push_back(body->name());
  }
  offered_bytes_ += new_bytes + old_bytes;
  // If the mark goes first, its answer arrives before the request for a copy that was lost.
  repeat_mark(now, out);
  out.sends.push_back({peer_, encode_offer(*frame, places, names)});
}

bool Sender::is_quick_for(Duration now, std::size_t bytes) const {
  if (marks_.empty()) return bytes <= window_.bytes();
  return sent_ - seen_ + bytes <= window_.bytes() &&
         now - marks_.front().sent_at <= window_.target();
}

// An offer is good for one copy, so a peer cannot get more bytes than it would without offers.
void Sender::on_request(Duration now, const std::vector<Name>& names, Output& out) {
  std::vector<Name> refused;
  for (const Name& name : names) {
    const BodyPtr body = store_.find_offered(name);
    if (!body || !body->copies().contains(peer_)) {
      refused.push_back(name);
      continue;
    }
    Body::Copy& copy = body->copies().at(peer_);
    if (copy.position > seen_) continue;  // The offer has overtaken a copy.
    if (!std::exchange(copy.is_offered, false)) {
      refused.push_back(name);
      continue;
    }
    transmit(now, encode(Type::kBody, body->bytes()), out);
    copy.position = sent_;
    served_bytes_ += name.size;
  }
  if (!refused.empty()) out.sends.push_back({peer_, encode(Type::kRefusal, refused)});
  repeat_mark(now, out);
}

void Sender::transmit(Duration now, FramePtr frame, Output& out) {
  const std::size_t bytes = frame->size();
  out.sends.push_back({peer_, std::move(frame)});
  sent_ += bytes;
  transmitted_at_ = now;
  if (sent_ - marked_ >= wire::kBytesBetweenMarks) send_mark(now, bytes, out);
}

// Frames before the oldest unanswered mark may have arrived long ago, so they are not in flight.
void Sender::send_mark(Duration now, std::size_t frame_bytes, Output& out) {
  const std::uint64_t begin = sent_ - frame_bytes;
  const std::size_t in_flight = sent_ - (marks_.empty() ? begin : marks_.front().begin);
  if (marks_.size() == kMaxMarks) marks_.pop_back();
  marks_.push_back({begin, sent_, frame_bytes == 0 ? 0 : in_flight, now});
  marked_ = sent_;
  out.sends.push_back({peer_, encode(Type::kMark, sent_), true});
}

// The last frames may have had no mark, or it may be lost. Each mark has a position of its own, so
// that an answer is never timed from an earlier one.
void Sender::repeat_mark(Duration now, Output& out) {
  if (sent_ == seen_ || (!marks_.empty() && now - marks_.back().sent_at < kMarkInterval)) return;
  ++sent_;
  send_mark(now, 0, out);
}

void Sender::on_seen(Duration now, std::uint64_t position) {
  const auto mark = std::ranges::lower_bound(marks_, position, {}, &Mark::end);
  if (mark == marks_.end() || mark->end != position) return;
  if (mark->in_flight > 0) window_.add_sample(now, mark->in_flight, now - mark->sent_at);
  seen_ = position;
  marks_.erase(marks_.begin(), mark + 1);
}

void Sender::describe(Duration now, PeerFlow& flow) const {
  flow.delay = window_.recent_delay(now);
  flow.offered_bytes = offered_bytes_;
  flow.served_bytes = served_bytes_;
}

}  // namespace steward::bodies
