#include "net/bodies/incomplete_frames.h"

#include <utility>

#include "common/check.h"
#include "common/probe.h"

namespace steward::bodies {
namespace {

// The memory for a waiting frame apart from its bodies, with an estimate for the maps.
std::size_t memory_for(BytesView content, const Offer& offer) {
  return 384 + content.size() + 128 * offer.names.size();
}

}  // namespace

void IncompleteFrames::add(BytesView content, BodyStore& store) {
  if (contents_.contains(content)) return;
  const std::uint64_t number = ++last_number_;
  Waiting& frame = frames_[number];
  frame.content = content;
  frame.offer = read_offer(frame.content).value_or(Offer());
  if (frame.offer.names.empty() || !fits(frame)) {
    frames_.erase(number);
    ++dropped_;
    return;
  }
  contents_.insert(frame.content);
  bytes_ += memory_for(content, frame.offer);
  for (const Name& name : frame.offer.names) {
    const auto [entry, is_new] = needs_.try_emplace(name);
    Need& need = entry->second;
    if (is_new) {
      need = {store.find(name), ++last_number_, {}};
      bytes_ += name.size;
      want_again(name);
    }
    if (need.frames.insert(number).second && !need.body) ++frame.missing;
  }
  if (frame.missing > 0) return;
  probe<"an offered frame needs no body from its sender">();
  complete_.insert(number);
}

// The largest frame fits if it is the only one.
bool IncompleteFrames::fits(const Waiting& frame) const {
  std::size_t bytes = bytes_ + memory_for(frame.content, frame.offer);
  for (const Name& name : frame.offer.names) bytes += needs_.contains(name) ? 0 : name.size;
  return bytes_ == 0 || bytes <= max_bytes_;
}

void IncompleteFrames::want_again(const Name& name) {
  const auto need = needs_.find(name);
  if (need == needs_.end() || need->second.body) return;
  unlist(name, need->second);
  wanted_.emplace(need->second.place, name);
}

std::optional<Name> IncompleteFrames::take_wanted() {
  if (wanted_.empty()) return std::nullopt;
  const Name name = wanted_.begin()->second;
  wanted_.erase(wanted_.begin());
  return name;
}

void IncompleteFrames::defer(const Name& name, Duration until) {
  needs_.at(name).deferred_until = until;
  deferred_.insert({until, name});
}

std::optional<IncompleteFrames::Deferred> IncompleteFrames::first_deferred() const {
  return deferred_.empty() ? std::nullopt : std::optional(*deferred_.begin());
}

void IncompleteFrames::unlist(const Name& name, const Need& need) {
  wanted_.erase(need.place);
  deferred_.erase({need.deferred_until, name});
}

void IncompleteFrames::supply(const BodyPtr& body) {
  if (!names_body(needs_, *body)) return;
  Need& need = needs_.at(body->name());
  if (need.body) return;
  need.body = body;
  unlist(body->name(), need);
  for (const std::uint64_t number : need.frames) {
    if (--frames_.at(number).missing == 0) complete_.insert(number);
  }
}

void IncompleteFrames::give_up(const Name& name) {
  const auto need = needs_.find(name);
  if (need == needs_.end() || need->second.body) return;
  const std::set<std::uint64_t> numbers = need->second.frames;
  dropped_ += numbers.size();
  for (const std::uint64_t number : numbers) remove(number);
}

void IncompleteFrames::give_up_all() {
  dropped_ += frames_.size();
  while (!frames_.empty()) remove(frames_.begin()->first);
}

std::optional<Bytes> IncompleteFrames::take_complete() {
  if (complete_.empty()) return std::nullopt;
  const std::uint64_t number = *complete_.begin();
  const Offer& offer = frames_.at(number).offer;
  Bytes frame;
  frame.reserve(offer.frame_bytes());
  for (std::size_t i = 0; i < offer.names.size(); ++i) {
    frame += offer.literals[i];
    frame += needs_.at(offer.names[i]).body->bytes();
  }
  frame += offer.literals.back();
  remove(number);
  return frame;
}

void IncompleteFrames::remove(std::uint64_t number) {
  const Waiting& frame = frames_.at(number);
  for (const Name& name : frame.offer.names) {
    const auto need = needs_.find(name);
    if (need == needs_.end()) continue;  // The frame has this body twice.
    need->second.frames.erase(number);
    if (!need->second.frames.empty()) continue;
    unlist(name, need->second);
    needs_.erase(need);
    bytes_ -= name.size;
  }
  bytes_ -= memory_for(frame.content, frame.offer);
  contents_.erase(frame.content);
  complete_.erase(number);
  frames_.erase(number);
}

void IncompleteFrames::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [number, frame] : frames_) {
    bytes += memory_for(frame.content, frame.offer);
    STEWARD_CHECK((frame.missing == 0) == complete_.contains(number));
  }
  for (const auto& [name, need] : needs_) bytes += name.size;
  for (const auto& [place, name] : wanted_) STEWARD_CHECK(!needs_.at(name).body);
  for (const Deferred& one : deferred_) STEWARD_CHECK(!needs_.at(one.name).body);
  STEWARD_CHECK(bytes == bytes_ && (bytes_ <= max_bytes_ || frames_.size() == 1));
}

}  // namespace steward::bodies
