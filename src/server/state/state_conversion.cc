#include "server/state/state_conversion.h"

#include <utility>

#include "server/state/backlog_records.h"
#include "server/state/page_keys.h"

namespace steward::state {

bool convert_initial_state(const BuiltInService& service, PageSet& pages) {
  auto converted = service.convert([&pages](PageKey first, PageKey end) {
    return pages.range(kServicePages + first, kServicePages + end);
  });
  if (!converted) return false;

  const std::map<PageKey, Bytes> summaries = pages.range(kRecordsPages, kBacklogPage);
  PageChanges records;
  for (const auto& [number, summary] : summaries) records[number] = std::nullopt;
  for (const auto& [number, source] : converted->records) {
    const auto summary = summaries.find(static_cast<PageKey>(source));
    if (summary != summaries.end()) records[static_cast<PageKey>(number)] = summary->second;
  }
  pages.apply(records, kRecordsPages);

  PageChanges changes;
  const Pages& all = pages.pages();
  for (auto group = all.lower_bound(group_of(kServicePages)); group != all.end(); ++group) {
    for (const auto& [key, page] : group->second->pages) changes[key - kServicePages].reset();
  }
  for (auto& [key, content] : converted->pages) changes[key] = std::move(content);
  pages.apply(changes, kServicePages);
  return true;
}

}  // namespace steward::state
