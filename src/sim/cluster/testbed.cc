#include "sim/cluster/testbed.h"

#include <algorithm>
#include <array>

namespace steward::sim {
namespace {

constexpr std::uint32_t kPlacesOfPapers = 5;

Testbed symmetric(std::uint32_t places, const LinkConfig& wide, bool shares_uplinks) {
  Testbed testbed{places, {}, {}};
  for (std::size_t route = 0; route < std::size_t{places} * places; ++route) {
    testbed.routes.push_back({wide.latency, shares_uplinks ? route / places : route});
  }
  testbed.link_rates.assign(testbed.routes.back().link + 1, wide.rate_bits_per_s);
  return testbed;
}

void join(Testbed& testbed, std::size_t a, std::size_t b, Duration latency, std::uint64_t rate) {
  for (const std::size_t route : {a * testbed.places + b, b * testbed.places + a}) {
    testbed.routes[route].latency = latency;
    testbed.link_rates[route] = rate;
  }
}

// The papers give the two extremes of the latencies and of the rates. The other values are assumed,
// and lie between those extremes.
Testbed planetlab() {
  enum Place : std::size_t { kUs, kBrazil, kSweden, kKorea, kAustralia };
  constexpr std::uint64_t kMiddleRate = 850'000;
  Testbed testbed = symmetric(kPlacesOfPapers, {174ms, kMiddleRate, 0}, false);
  join(testbed, kUs, kKorea, 59ms, kMiddleRate);
  join(testbed, kUs, kAustralia, 90ms, 1'300'000);
  join(testbed, kUs, kBrazil, 110ms, kMiddleRate);
  join(testbed, kUs, kSweden, 90ms, kMiddleRate);
  join(testbed, kBrazil, kKorea, 289ms, 405'000);
  return testbed;
}

// The papers give only the link between the coasts. The first two places are assumed to be in the
// east, so a leader there needs that link for a majority.
Testbed cairn() {
  constexpr std::uint32_t kEastern = 2;
  Testbed testbed = symmetric(kPlacesOfPapers, {2ms, 100'000'000, 0}, false);
  const std::size_t westward = testbed.link_rates.size();
  testbed.link_rates.resize(westward + 2, 1'860'000);
  for (std::size_t route = 0; route < testbed.routes.size(); ++route) {
    const bool from_east = route / kPlacesOfPapers < kEastern;
    const bool to_east = route % kPlacesOfPapers < kEastern;
    if (from_east != to_east) testbed.routes[route] = {38ms, westward + (from_east ? 0 : 1)};
  }
  return testbed;
}

}  // namespace

LinkConfig Testbed::worst_link() const {
  LinkConfig worst;
  for (const Route& one : routes) {
    worst.latency = std::max(worst.latency, one.latency);
    const std::uint64_t rate = link_rates[one.link];
    const bool is_slower = worst.rate_bits_per_s == 0 || rate < worst.rate_bits_per_s;
    if (rate != 0 && is_slower) worst.rate_bits_per_s = rate;
  }
  return worst;
}

Result<Testbed> make_testbed(const std::string& name, std::uint32_t places,
                             const LinkConfig& wide) {
  if (name == "pairs" || name == "uplinks") return symmetric(places, wide, name == "uplinks");
  if (name != "planetlab" && name != "cairn") {
    return bad_input("no testbed is called '" + name +
                     "'; there are pairs, uplinks, planetlab and cairn");
  }
  if (places != kPlacesOfPapers) {
    return bad_input("the testbed " + name +
                     " has five places: give five sites, or use --places 5");
  }
  return name == "planetlab" ? planetlab() : cairn();
}

}  // namespace steward::sim
