// What changes and actions have in common: each operator's signature is in at most one proposal,
// and moves only in its turn. Fewer operators than required can thus disturb nothing that others
// do.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "wire/epoch.pb.h"

namespace steward::state {

using Proposals = google::protobuf::RepeatedPtrField<wire::SignedChange>;

bool has_signed(const wire::SignedChange& proposal, BytesView key);
// A proposal that nobody supports any more disappears.
void retract(BytesView key, Proposals& proposals);
// Returns the proposal with these bytes, which it adds if there is none.
wire::SignedChange& move_signature(const wire::KeySignature& by, const Bytes& encoded,
                                   Proposals& proposals);

std::uint64_t turn_of(BytesView key, const wire::ChangePage& page);
// It ends the operator's turn, and returns false without an effect if `turn` is another one.
bool take_turn(const Bytes& key, std::uint64_t turn, wire::ChangePage& page);

}  // namespace steward::state
