#include "service/audit/touched.h"

namespace steward::audit {
namespace {

std::vector<RecordId> without_names(const std::vector<std::uint64_t>& hashes) {
  std::vector<RecordId> records;
  records.reserve(hashes.size());
  for (const std::uint64_t hash : hashes) records.push_back({hash, {}});
  return records;
}

}  // namespace

Touched touched_by(const TraceableService& service, BytesView payload, Rules rules) {
  const auto* naming = dynamic_cast<const NamesRecords*>(&service);
  if (naming != nullptr && rules.has(Feature::kWholeKeyNames)) {
    return naming->named_footprint(payload, rules);
  }
  const Footprint hashed = service.footprint(payload);
  return {.reads = without_names(hashed.reads),
          .reads_all = hashed.reads_all,
          .writes = without_names(hashed.writes),
          .deletes = without_names(hashed.deletes),
          .writes_all = hashed.writes_all,
          .makes_or_deletes = hashed.makes_or_deletes,
          .tells_of = without_names(hashed.tells_of)};
}

}  // namespace steward::audit
