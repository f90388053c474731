// The result of a logical machine's step. Its parts add to it, and the server acts on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/time.h"
#include "crypto/sha256.h"
#include "protocol/signing/jobs.h"
#include "protocol/signing/renewal_slot.h"
#include "protocol/site/application.h"

namespace steward::site {

using LmTimerId = std::uint64_t;

struct LmTimerArm {
  LmTimerId timer = 0;
  std::uint64_t generation = 0;
  std::optional<Duration> after;  // The timer is disarmed if this is empty.
};

// Executing one local batch asks this of the server.
struct LmOutputs {
  struct Signing {
    BatchNumber batch = 0;
    std::uint32_t leaf_count = 0;
    crypto::Digest root;
  };
  std::optional<Signing> signing;
  std::vector<LmTimerArm> timers;
  // These links have something new to send, were acknowledged, or were rerouted.
  std::set<SiteId> changed_links;
  std::vector<UpdateKey> updates;         // These client updates were new to the site.
  std::vector<std::size_t> update_bytes;  // These are the sizes of their events.
  std::vector<UpdateKey> repeated;        // The site knew these, or had executed them.
  // These timeouts were among the events. Each has its generation.
  std::vector<std::pair<LmTimerId, std::uint64_t>> timeouts;
  std::set<SiteId> heard_from;  // Data of these sites was among the events.
  // The site took the messages of other sites that have these link sequences.
  std::vector<std::pair<SiteId, std::uint64_t>> taken;
  std::size_t taken_bytes = 0;      // The events that held them have this size.
  std::vector<RenewalSlot> filled;  // Events of a key renewal filled these slots.
  bool renews = false;              // A message or command of a key renewal was among the events.
  std::set<SiteId> not_taken;       // Messages of these sites came while this one did not listen.
  // These servers voted for a start of the site. Each has its nonce.
  std::set<std::pair<ServerIndex, std::uint64_t>> started;
  // The site accepted these renewal commands. Each has its operator and its epoch of shares.
  std::vector<std::pair<Bytes, std::uint64_t>> renewals;
  bool installed = false;  // The site installed a state of other sites.
};

}  // namespace steward::site
