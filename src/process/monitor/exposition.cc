#include "process/monitor/exposition.h"

#include <fmt/format.h>
#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <map>

namespace steward::monitor {
namespace {

using Sample = metrics::Samples::Sample;

// Of microseconds, the buckets from 32 microseconds to 67 seconds. The serializer adds +Inf.
constexpr std::size_t kFirstBucket = 5;
constexpr std::size_t kLastBucket = 26;
static_assert(kLastBucket + 1 < metrics::Distribution::kBuckets, "the last one has no bound");

struct BaseUnit {
  std::string_view suffix;
  double divisor = 1;

  double of(std::uint64_t value) const { return static_cast<double>(value) / divisor; }
};

BaseUnit base_unit(metrics::Unit unit) {
  using enum metrics::Unit;
  switch (unit) {
    case kBytes:
      return {"_bytes"};
    case kMicroseconds:
      return {"_seconds", 1e6};
    case kMilliseconds:
      return {"_seconds", 1e3};
    case kSeconds:
      return {"_seconds"};
    case kPercent:
      return {"_ratio", 100};
    case kMessages:
    case kUpdates:
    case kEvents:
    case kObjects:
    case kBoolean:
      break;
  }
  return {};
}

prometheus::ClientMetric::Histogram cumulative(const metrics::Distribution& distribution,
                                               const BaseUnit& unit) {
  prometheus::ClientMetric::Histogram histogram;
  histogram.sample_count = distribution.count();
  histogram.sample_sum = unit.of(distribution.sum());
  std::uint64_t count = 0;
  for (std::size_t i = 0; i <= kLastBucket; ++i) {
    count += distribution.buckets()[i];
    if (i >= kFirstBucket) histogram.bucket.push_back({count, unit.of(std::uint64_t{1} << i)});
  }
  return histogram;
}

prometheus::MetricFamily family_of(const Sample& sample) {
  constexpr std::string_view kOtherUnit = "_percent";
  std::string_view name = sample.metric->name;
  if (name.ends_with(kOtherUnit)) name.remove_suffix(kOtherUnit.size());
  prometheus::MetricFamily family;
  family.name = fmt::format("steward_{}{}{}", name, base_unit(sample.metric->unit).suffix,
                            sample.is_counter ? "_total" : "");
  family.help = sample.metric->help;
  family.type = sample.is_counter ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge;
  if (sample.distribution) family.type = prometheus::MetricType::Histogram;
  return family;
}

// The serializer reads the member that the family's type selects.
prometheus::ClientMetric series_of(const Sample& sample) {
  const BaseUnit unit = base_unit(sample.metric->unit);
  prometheus::ClientMetric series;
  for (const auto& [name, value] : sample.labels) series.label.push_back({name, value});
  series.counter.value = unit.of(sample.value);
  series.gauge.value = unit.of(sample.value);
  if (sample.distribution) series.histogram = cumulative(*sample.distribution, unit);
  return series;
}

}  // namespace

std::string exposition(const metrics::Samples& samples) {
  std::vector<prometheus::MetricFamily> families;
  std::map<std::string_view, std::size_t> places;  // in `families`, by the declared name
  for (const Sample& sample : samples.all()) {
    const auto [place, is_new] = places.try_emplace(sample.metric->name, families.size());
    if (is_new) families.push_back(family_of(sample));
    families[place->second].metric.push_back(series_of(sample));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace steward::monitor
