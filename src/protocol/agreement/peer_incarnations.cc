#include "protocol/agreement/peer_incarnations.h"

#include <algorithm>

namespace steward::agreement {
namespace {

bool predates(PeerId peer, const wire::ViewChange& body, const std::map<PeerId, Birth>& births) {
  const auto birth = births.find(peer);
  return birth != births.end() && body.since() < birth->second.since &&
         body.view() > birth->second.view;
}

std::uint64_t since_of(PeerId peer, const std::map<PeerId, Birth>& births) {
  const auto birth = births.find(peer);
  return birth == births.end() ? 0 : birth->second.since;
}

void encode_births(const std::map<PeerId, Birth>& births, Bytes& out) {
  append_u32(out, static_cast<std::uint32_t>(births.size()));
  for (const auto& [peer, birth] : births) {
    append_u32(out, peer);
    append_u64(out, birth.since);
    append_u64(out, birth.view);
    append_framed(out, birth.said);
  }
}

std::map<PeerId, Birth> decode_births(Reader& in) {
  std::map<PeerId, Birth> births;
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const PeerId peer = in.u32();
    births[peer] = {in.u64(), in.u64(), Bytes(in.framed())};
  }
  return births;
}

}  // namespace

void PeerIncarnations::lose_state(std::uint64_t since) {
  voting_ = false;
  since_ = since;
  known_.erase(options_.self);
}

bool PeerIncarnations::record_incarnation(PeerId peer, const Birth& birth) {
  if (peer >= options_.quorums.peers) return false;
  Birth& known = known_[peer];
  if (birth.since < known.since) return false;
  if (birth.since == known.since) {
    if (birth.view > known.view && !birth.said.empty()) known.said = birth.said;
    known.view = std::max(known.view, birth.view);
    return false;
  }
  known = birth;
  if (peer == options_.self) since_ = birth.since;
  return true;
}

void PeerIncarnations::record_reported(const std::map<PeerId, Birth>& births) {
  for (const auto& [peer, birth] : births) {
    if (peer >= options_.quorums.peers) continue;
    Birth& known = reported_[peer];
    const bool later =
        birth.since == known.since ? birth.view > known.view : birth.since > known.since;
    if (later) known = birth;
  }
}

// A peer that recovers is no witness, and could have lost any record. If it refused, two such peers
// could each wait for the other's bound before they enter the view that both have helped to make.
bool PeerIncarnations::is_forgotten(PeerId peer, const wire::ViewChange& body) const {
  const bool recovers = !voting_ && since_ > 0 && !known_.contains(options_.self);
  return !recovers && predates(peer, body, known_);
}

bool PeerIncarnations::is_refused_by_others(PeerId peer, const wire::ViewChange& body) const {
  return predates(peer, body, reported_);
}

bool PeerIncarnations::has_ever_lost_state(PeerId peer) const {
  return since_of(peer, known_) > 0 || since_of(peer, reported_) > 0;
}

bool PeerIncarnations::still_holds(const wire::ViewChange& own) const {
  return own.since() == since_ ||
         (known_.contains(options_.self) && !is_forgotten(options_.self, own));
}

void PeerIncarnations::add_to(wire::ViewChange& own) const {
  own.set_since(since_);
  if (options_.quorums.byzantine) {
    for (const auto& [peer, birth] : known_) {
      if (!birth.said.empty()) own.add_births(birth.said);
    }
  } else if (!known_.empty()) {
    for (PeerId peer = 0; peer < options_.quorums.peers; ++peer)
      own.add_known(since_of(peer, known_));
  }
}

void PeerIncarnations::encode(Bytes& out) const {
  if (voting_ && since_ == 0 && known_.empty() && reported_.empty()) return;
  append_u8(out, voting_ ? 1 : 0);
  append_u64(out, since_);
  encode_births(known_, out);
  encode_births(reported_, out);
}

bool PeerIncarnations::decode(Reader& in) {
  const bool any = !in.at_end();
  voting_ = !any || in.u8() == 1;
  since_ = any ? in.u64() : 0;
  known_ = any ? decode_births(in) : std::map<PeerId, Birth>();
  reported_ = any ? decode_births(in) : std::map<PeerId, Birth>();
  return in.at_end();
}

}  // namespace steward::agreement
