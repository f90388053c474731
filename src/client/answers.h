// When a client may believe what servers say: pure rules over the answers that came in, at most one
// from each server.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "client/trust.h"
#include "common/bytes.h"
#include "common/ids.h"
#include "wire/client.pb.h"

namespace steward::client {

struct Answer {
  Sequence sequence = 0;
  wire::Outcome outcome = wire::OUTCOME_EXECUTED;
  Bytes result;
  bool operator==(const Answer&) const = default;
};

using Answers = std::map<ServerIndex, Answer>;
using Claims = std::map<ServerIndex, std::uint64_t>;

template <class Said, class Predicate>
ServerList servers_where(const std::map<ServerIndex, Said>& said, Predicate holds) {
  ServerList servers;
  for (const auto& [server, one] : said) {
    if (holds(one)) servers.push_back(server);
  }
  return servers;
}

template <class Said>
ServerList servers_in(const std::map<ServerIndex, Said>& said) {
  return servers_where(said, [](const Said&) { return true; });
}

// The answer that a correct server must have given in every part.
std::optional<Answer> believe_update(const Answers& answers, const Trust& trust);

// A read at or after `min_sequence`: servers that include a correct one and agree in sequence and
// result, or a quorum that agrees in the result alone. In the second case the sequence is the
// smallest up to which the claims include a correct server's. It is neither beyond what a correct
// server has reached, nor before the state that some correct server answered from.
std::optional<Answer> believe_query(const Answers& answers, const Trust& trust,
                                    Sequence min_sequence);

// The highest number that a correct server has reached; 0 if there are too few claims.
std::uint64_t believe_number(const Claims& claims, const Trust& trust);

template <class Said>
std::uint64_t believe_field(const std::map<ServerIndex, Said>& said, std::uint64_t Said::*field,
                            const Trust& trust) {
  Claims claims;
  for (const auto& [server, one] : said) claims[server] = one.*field;
  return believe_number(claims, trust);
}

// The servers whose answers are certainly wrong. If a read was believed for its result alone, its
// sequence may be false, and a server that read at another sequence may rightly answer otherwise.
ServerList contradicting(const Answers& answers, const Answer& accepted, const Trust& trust,
                         bool is_read);

}  // namespace steward::client
