// What the simulator reads from a server's store, and writes into it, without that server
// (server/step/store_layout.h).
#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "sim/cluster/disk.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"

namespace steward::sim {

std::uint32_t epoch_in(const Disk::Image& store);
std::optional<wire::OwnLife> own_life_in(const Disk::Image& store);
wire::Life life_of_peer_in(const Disk::Image& store, ServerIndex peer);  // It may be empty.
wire::Founding founding_in(const Disk::Image& store);                    // Likewise.
// A store that has never been opened is empty.
wire::QuarantineReason quarantine_in(const Disk::Image& store);
// Whether the store is neither in quarantine nor recovering from a loss.
bool is_admitted(const Disk::Image& store);

// It gives an empty disk this token, and admits it.
void admit(Disk& disk, std::uint64_t token);

// Below cluster version 10, a member noted the pending change when an operator asked about it.
void note_witnessed_change(Disk& disk, std::uint32_t epoch, BytesView change);
// It removes what release 0.5 did not write. A store that is admitted but has never run stays as it
// is, because that release had no such state.
void remove_token(Disk::Image& store);

}  // namespace steward::sim
