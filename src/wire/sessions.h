// What clients and servers read alike into fields of client.proto (docs/protocols/clients.md).
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/bytes.h"
#include "common/features.h"
#include "common/time.h"
#include "crypto/sha256.h"
#include "wire/client.pb.h"

namespace steward::wire {

inline constexpr std::size_t kOriginBytes = 16;

// Whose the session of an update with this origin is. Never empty, which is nobody's, nor large:
// older programs name none, and order updates with anything in that field.
inline BytesView owner_of(BytesView origin) {
  return origin.size() == kOriginBytes ? origin : BytesView("-");
}

// Zero is the absence of the field: no cluster is raised to the oldest rules.
inline bool raises_rules(const Update& update) {
  return !Rules(update.raise_rules()).is(Rules::oldest());
}

// A server numbers the sessions of its clock reports from 1 (docs/protocols/time-and-scripts.md).
inline constexpr std::uint64_t kClockSessions = 8;

inline Update clock_report(BytesView server, std::uint64_t session, std::uint64_t timestamp,
                           UnixMs clock) {
  Update report;
  report.set_client(Bytes(server));
  report.set_session(session);
  report.set_timestamp(timestamp);
  report.set_clock_ms(clock);
  return report;
}

// A server's steps in key renewals have this session, which is not in the client table.
inline constexpr std::uint64_t kRenewalSession = ~std::uint64_t{0};

inline Update renewal_update(BytesView server, std::uint64_t timestamp, BytesView step) {
  Update update;
  update.set_client(Bytes(server));
  update.set_session(kRenewalSession);
  update.set_timestamp(timestamp);
  update.set_renewal(Bytes(step));
  return update;
}

// A probe asks where a server stands, and nothing of the service.
inline constexpr std::uint64_t kProbeIds = std::uint64_t{1} << 63;  // and above
// This probe only asks for the server's epoch.
inline constexpr std::uint64_t kEpochProbeId = ~std::uint64_t{0};
inline bool is_probe(const Query& query) {
  return query.id() >= kProbeIds && query.payload().empty();
}

// The client repeats a read whose answer it has missed. A probe's answer tells it that it has.
inline bool answers_read(const ClientMessage& message) {
  return message.has_query_reply() ? message.query_reply().id() < kProbeIds
                                   : message.reply().is_read();
}

// Stands for the result of a read: its digest, or itself where that is shorter.
inline Bytes brief_of(BytesView result) {
  return result.size() < sizeof(crypto::Digest) ? Bytes(result) : crypto::sha256(result).str();
}

}  // namespace steward::wire
