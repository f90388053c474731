// What the operations of a simulated server or client cost in processor time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"
#include "common/time.h"
#include "server/step/output.h"

namespace steward::sim {

// The defaults were measured on one core of the machine that the project was developed on
// (docs/performance.md#site-signatures).
struct Costs {
  Duration sign{22};  // a message of a server or client
  Duration verify{58};
  Duration message{5};  // parsing and dispatch
  Duration hash_per_kib{1};
  Duration execute{3};  // one update
  Duration send{0};     // one copy of a message, in TLS and the kernel
  Duration read{0};     // signing a read or its answer, which Steward does not do
  // For a site that runs PBFT, in place of what its scheme costs:
  std::optional<Duration> share;
  std::optional<Duration> combine;
  std::optional<Duration> site_verify;
};

// The processors of the papers: 3.2 GHz Xeons with 1024-bit RSA.
Costs costs_of_papers();

// Applies a setting such as "share=3.9ms". The error lists the names.
Status set_cost(Costs& costs, std::string_view setting);

struct SiteKeyCosts {
  Duration share{0};
  Duration proof{0};  // made for one share
  Duration check{0};  // of one share
  Duration combine{0};
  Duration verify{0};
  Duration deal{0};   // in a renewal: made
  Duration renew{0};  // all deals opened, the new share made
};
SiteKeyCosts site_key_costs(const Costs& costs, const std::string& scheme, std::uint32_t rsa_bits,
                            std::uint32_t threshold);
Duration cost_of_job(const SiteKeyCosts& costs, const site::SigningJob& job);

}  // namespace steward::sim
