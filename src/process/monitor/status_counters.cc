#include "process/monitor/status_counters.h"

#include <map>
#include <set>
#include <string>

#include "process/monitor/declarations.h"

namespace steward::monitor {
namespace {

using Values = std::map<std::string, std::uint64_t>;

constexpr std::string_view kRejected = "rejected.";

// Rejected frames are summed over their reasons, which are free text.
Values values_by_key(const wire::StatusReply& status) {
  Values values;
  for (const wire::Counter& counter : status.counters()) {
    std::string_view key = counter.name();
    if (key.starts_with(kRejected)) key = key.substr(0, key.find(": ")).substr(kRejected.size());
    values[std::string(key)] += counter.value();
  }
  return values;
}

std::uint64_t value_at(const Values& values, std::string_view prefix,
                       const metrics::Metric& metric) {
  const auto found = values.find(std::string(prefix).append(metric.status_key));
  return found == values.end() ? 0 : found->second;
}

// The first lines of a module's counters.h say under which prefix a status has its keys.
void add_counter(std::string_view module, const metrics::Counter& counter, const Values& values,
                 metrics::Samples& samples) {
  const auto under = [&](std::string_view prefix) { return value_at(values, prefix, counter); };
  if (module == "agreement") {
    samples.add(counter, under("local."), {{"level", "local"}});
    samples.add(counter, under("wide."), {{"level", "wide"}});
  } else if (module == "site") {
    samples.add(counter, under("machine."));
  } else if (module == "hierarchy") {
    samples.add(counter, under("hierarchy."));
  } else {
    samples.add(counter, under("server.") + under(""));
  }
}

}  // namespace

bool is_status_counter(std::string_view key) {
  static const std::set<std::string_view> known_keys = [] {
    std::set<std::string_view> keys;
    for (const auto& [module, metric] : declarations()) {
      if (const auto* counter = std::get_if<const metrics::Counter*>(&metric)) {
        keys.insert((*counter)->status_key);
      }
    }
    return keys;
  }();
  for (const std::string_view prefix :
       {"", "local.", "wide.", "machine.", "hierarchy.", "server."}) {
    if (key.starts_with(prefix) && known_keys.contains(key.substr(prefix.size()))) return true;
  }
  return key.starts_with(kRejected);
}

void add_status_counters(const wire::StatusReply& status, metrics::Samples& samples) {
  const Values values = values_by_key(status);
  for (const auto& [module, metric] : declarations()) {
    if (const auto* counter = std::get_if<const metrics::Counter*>(&metric)) {
      add_counter(module, **counter, values, samples);
      continue;
    }
    const metrics::Gauge& gauge = *std::get<const metrics::Gauge*>(metric);
    const auto found = values.find(std::string(gauge.status_key));
    if (found != values.end()) samples.add(gauge, found->second);
  }
}

}  // namespace steward::monitor
