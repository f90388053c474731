// These functions write and read the sets and maps of peers in a saved core. A decoder replaces
// what its container held, and reports malformed bytes through the reader.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "protocol/agreement/core.h"
#include "protocol/agreement/reader.h"

namespace steward::agreement {

inline void encode_peers(const std::set<PeerId>& peers, Bytes& out) {
  append_u32(out, static_cast<std::uint32_t>(peers.size()));
  for (const PeerId peer : peers) append_u32(out, peer);
}

inline void decode_peers(Reader& in, std::set<PeerId>& peers) {
  peers.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) peers.insert(in.u32());
}

template <class Number>
void encode_by_peer(const std::map<PeerId, Number>& numbers, Bytes& out) {
  append_u32(out, static_cast<std::uint32_t>(numbers.size()));
  for (const auto& [peer, number] : numbers) {
    append_u32(out, peer);
    append_u64(out, number);
  }
}

template <class Number>
void decode_by_peer(Reader& in, std::map<PeerId, Number>& numbers) {
  numbers.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const PeerId peer = in.u32();
    numbers[peer] = static_cast<Number>(in.u64());
  }
}

}  // namespace steward::agreement
