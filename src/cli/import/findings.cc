#include "cli/import/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "service/request/shown_key.h"
#include "wire/limits.h"

namespace steward::cli::importing {
namespace {

constexpr std::size_t kMostExamples = 10;

bool is_obstacle(Finding kind) { return kind < Finding::kOmittedDatabase; }

const char* description_of(Finding kind) {
  static_assert(limits::kMaxKeyBytes == 1 << 10 && limits::kMaxValueBytes == 512 << 10);
  switch (kind) {
    case Finding::kOtherType:
      return "keys of a type that Steward does not have";
    case Finding::kLongKey:
      return "keys with a name, group or consumer above 1 KiB";
    case Finding::kLargeValue:
      return "keys with a value, field, member or entry above 512 KiB";
    case Finding::kBadScore:
      return "sorted sets with a score that is no number";
    case Finding::kFieldDeadlines:
      return "deadlines on the fields of hashes, which HPERSIST removes";
    case Finding::kRepeatedKey:
      return "keys that the file writes twice, as no backup or rewrite does";
    case Finding::kFurtherDatabase:
      return "further databases, so choose one with --database";
    case Finding::kOmittedDatabase:
      return "the keys of other databases";
    case Finding::kExpiredKey:
      return "keys that have expired";
    case Finding::kOwnKey:
      return "temporary keys of an earlier import";
    case Finding::kFunctions:
      return "functions, which Steward does not run";
    case Finding::kReplacedKey:
      return "keys that the cluster already has";
  }
  return "";
}

}  // namespace

void Findings::add(Finding kind, std::string example) {
  Cases& cases = cases_[kind];
  if (++cases.count <= kMostExamples) cases.examples.push_back(std::move(example));
}

bool Findings::has_obstacles() const {
  return !cases_.empty() && is_obstacle(cases_.begin()->first);
}

const char* Findings::remedy() const {
  if (cases_.contains(Finding::kRepeatedKey)) {
    return "\nLoad the file into a Redis server, and import from that server";
  }
  const bool has_unfit_keys = !cases_.empty() && cases_.begin()->first < Finding::kFurtherDatabase;
  return has_unfit_keys ? "\nChange or delete such keys at the source, or in a copy of it" : "";
}

std::string Findings::lines(bool of_obstacles) const {
  std::string text;
  for (const auto& [kind, cases] : cases_) {
    if (is_obstacle(kind) != of_obstacles) continue;
    text += fmt::format("\n  {}: {}", description_of(kind), fmt::join(cases.examples, ", "));
    if (cases.count > kMostExamples)
      text += fmt::format(" and {} more", cases.count - kMostExamples);
  }
  return text;
}

std::string in_quotes(BytesView bytes) { return kv::shown_key(bytes); }

}  // namespace steward::cli::importing
