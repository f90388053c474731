// Persist before promise, looked at from outside: what a server's disk has to hold at the moment
// when a vote of its leaves (docs/protocols/storage.md#durability).
#pragma once

#include <optional>
#include <string>

#include "server/replica/server.h"
#include "sim/cluster/disk.h"

namespace steward::sim {

// What is missing on `disk`, were the power to fail now, for `outgoing` to be kept to after a
// restart; nullopt when nothing is, and for messages that promise nothing.
std::optional<std::string> not_durable(const step::Outgoing& outgoing, const Disk& disk);

// Does `disk` hold what lets its server bring this batch of its site into any later view, or a
// state with it?
bool holds_batch(const Disk& disk, LocalProtocol protocol, Sequence sequence);

// A server that starts on this disk has executed up to this sequence number.
Sequence snapshot_on(const Disk& disk);
// This returns true if a server that starts on this disk abstains from that place.
bool is_reserved(const Disk& disk, View view, Sequence n);

}  // namespace steward::sim
