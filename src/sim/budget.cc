#include "sim/budget.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <optional>
#include <string>

namespace steward::sim {
namespace {

constexpr std::uint64_t kBudgetGib = std::uint64_t{1} << 30;
// These budgets are for a run of at most the following size.
constexpr Budget kLightBudget{.events = 6'000'000, .bytes = kBudgetGib, .stored_bytes = kBudgetGib};
constexpr Budget kBulkBudget{
    .events = 12'000'000, .bytes = 3 * kBudgetGib, .stored_bytes = kBudgetGib};
// Without a profile, a calm cluster may run at its full rate all the time.
constexpr Budget kFullBudget{
    .events = 30'000'000, .bytes = 6 * kBudgetGib, .stored_bytes = 6 * kBudgetGib};
constexpr std::uint64_t kBudgetedMembers = 16;
constexpr std::uint64_t kBudgetedClients = 5;
constexpr Duration kBudgetedDuration = 10s;
constexpr std::uint64_t kEventsBetweenDiskChecks = 10'000;  // A check visits every stored pair.

// A phase may be in any of its loops when the budget runs out, and an exception ends them all.
class BudgetExhausted : public std::exception {};

std::uint64_t units_needed(std::uint64_t amount, std::uint64_t unit) {
  return std::max<std::uint64_t>(1, (amount + unit - 1) / unit);
}

// The checker and its reference models hold the history too, so the fullest disk counts again.
std::uint64_t bytes_on_disks(const World& world) {
  constexpr std::uint64_t kCopiesOfChecker = 3;
  std::uint64_t total = 0;
  std::uint64_t fullest = 0;
  for (const auto& [id, machine] : world.machines()) {
    const std::uint64_t bytes = machine->disk().bytes();
    total += bytes;
    fullest = std::max(fullest, bytes);
  }
  return total + kCopiesOfChecker * fullest;
}

// Returns the part of the budget that has run out, or nothing.
std::string exhausted_part(const Budget& budget, World& world) {
  const std::uint64_t events = world.events().executed();
  if (events >= budget.events) return fmt::format("{} events", budget.events);
  if (world.received_bytes() >= budget.bytes) return fmt::format("{} bytes", budget.bytes);
  if (events % kEventsBetweenDiskChecks == 0 && bytes_on_disks(world) >= budget.stored_bytes) {
    return fmt::format("{} bytes of disk", budget.stored_bytes);
  }
  return "";
}

std::string describe_oldest_request(const World& world) {
  std::optional<SiteClients::WaitingRequest> oldest;
  for (const auto& clients : world.client_pool().all_clients()) {
    const auto request = clients->oldest_request();
    if (!request || clients->is_deceived()) continue;
    if (!oldest || request->since < oldest->since) oldest = request;
  }
  if (!oldest) return "no request is waiting";
  return fmt::format("the oldest waiting request is {}, sent at {:.1f} s", oldest->description,
                     to_ms(oldest->since) / 1e3);
}

std::string describe_exhaustion(const Budget& budget, World& world) {
  return fmt::format("budget: the run has spent its {} at {:.1f} s, in the phase '{}'; {}",
                     exhausted_part(budget, world), to_ms(world.now()) / 1e3,
                     world.phases().back().name, describe_oldest_request(world));
}

std::uint64_t with_half_more(std::uint64_t limit) {
  return limit + std::min(limit / 2, UINT64_MAX - limit);
}

}  // namespace

Budget budget_of(const ClusterConfig& config, const RunOptions& options) {
  std::uint64_t members = 0;
  for (const SiteConfig& site : config.sites) members += site.members();
  const std::uint64_t scale =
      units_needed(members, kBudgetedMembers) *
      units_needed(options.world.workload.users + options.world.bad_clients, kBudgetedClients) *
      units_needed(static_cast<std::uint64_t>(options.duration.count()), kBudgetedDuration.count());
  const Budget& heavy = options.profile == Profile::kBulk ? kBulkBudget : kFullBudget;
  const Budget& unit = is_light(options.profile) ? kLightBudget : heavy;
  return {.events = options.max_events.value_or(scale * unit.events),
          .bytes = options.max_bytes.value_or(scale * unit.bytes),
          .stored_bytes = options.max_bytes.value_or(scale * unit.stored_bytes),
          .is_firm = options.max_events || options.max_bytes};
}

void run_within(const Budget& budget, World& world, const std::function<void()>& phases) {
  Budget allowed = budget;
  world.before_each_event([&] {
    if (exhausted_part(allowed, world).empty()) return;
    if (allowed.is_firm || !world.checker().excuses_misses()) throw BudgetExhausted();
    world.checker().miss(Bound::kBudget, describe_exhaustion(allowed, world));
    allowed = {with_half_more(budget.events), with_half_more(budget.bytes),
               with_half_more(budget.stored_bytes)};
    world.stop_clients();
  });
  try {
    phases();
  } catch (const BudgetExhausted&) {
    world.checker().violation(describe_exhaustion(allowed, world));
  }
  world.before_each_event({});
}

}  // namespace steward::sim
