#include "cli/import/server_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "cli/import/read_budget.h"

namespace steward::cli::importing {
namespace {

constexpr BytesView kWritesField = "rdb_changes_since_last_save";

// A save or a restart resets the count of writes.
bool has_same_save(const ServerFacts& one, const ServerFacts& other) {
  const auto fields = {"run_id", "rdb_saves", "rdb_last_save_time", "rdb_bgsave_in_progress"};
  return std::ranges::all_of(
      fields, [&](const char* field) { return one.text(field) == other.text(field); });
}

Status check_free_memory(const ServerFacts& facts) {
  const std::uint64_t free = facts.free_memory().value_or(kLeastFreeMemory);
  if (!facts.may_evict() || free >= kLeastFreeMemory) return {};
  return bad_input(fmt::format(
      "reading could make the source evict keys, because only {} KiB of its maxmemory are free, "
      "and the import needs {} KiB: {}",
      free >> 10, kLeastFreeMemory >> 10, kRemedyForEviction));
}

}  // namespace

Status ServerWatch::observe(ServerFacts facts) {
  const ServerFacts earlier = std::exchange(latest_, std::move(facts));
  if (!counted_) counted_ = latest_;
  Status status = check_evictions(earlier);
  if (status) status = check_free_memory(latest_);
  if (status) status = check_replication();
  return status ? check_fields() : status;
}

// An eviction does not raise the count of writes.
Status ServerWatch::check_evictions(const ServerFacts& earlier) {
  const auto before = earlier.number("evicted_keys");
  const auto now = latest_.number("evicted_keys");
  if (!before || !now || *now == *before) return {};
  if (*now > *before) {
    return Error{ErrorCode::kCorrupt,
                 fmt::format("the source has evicted {} keys while it was read, so a copy would "
                             "lack them: {}, and repeat the command",
                             *now - *before, kRemedyForEviction)};
  }
  if (!latest_.may_evict()) return {};
  return doubts_.raise({ErrorCode::kCorrupt,
                        "the source has reset its count of evicted keys, which can hide evictions"},
                       "Repeat the command");
}

Status ServerWatch::check_fields() {
  std::vector<BytesView> needed = {kWritesField};
  if (latest_.may_evict())
    needed.insert(needed.end(), {"maxmemory", "used_memory", "evicted_keys"});
  std::erase_if(needed, [this](BytesView field) { return latest_.number(field).has_value(); });
  if (needed.empty()) return {};
  return doubts_.raise(
      bad_input(fmt::format("the source's INFO lacks {}, so the import could miss a late write or "
                            "an eviction",
                            fmt::join(needed, ", "))),
      "Load a copy of its data into a Redis server of your own, and import from that");
}

Status ServerWatch::check_replication() {
  if (latest_.text("master_link_status") != "down") return {};
  if (latest_.text("master_link_down_since_seconds") == "-1") {
    return bad_input(
        "the source is a replica that has never been synchronized with its primary: import from "
        "the primary, or wait until INFO shows master_link_status:up. If the primary is lost and "
        "the replica has loaded the right data from its disk, run `REPLICAOF NO ONE` there");
  }
  return doubts_.raise(
      bad_input("the source is a replica without its primary, so it may lack the newest writes"),
      "Import from the primary");
}

// The server's count also shows a write to a key that was compared already.
Result<bool> ServerWatch::check_writes() {
  const ServerFacts earlier = std::exchange(counted_, latest_).value_or(latest_);
  const std::uint64_t before = earlier.number(kWritesField).value_or(0);
  const std::uint64_t now = latest_.number(kWritesField).value_or(0);
  if (now <= before) return (now == before && has_same_save(earlier, latest_)) || !is_verified();
  if (counts_only_our_writes(earlier) && counts_only_our_writes(latest_)) {
    return source_has_changed(fmt::format("its count of writes has grown by {}", now - before));
  }
  const Status accepted = doubts_.raise(
      {ErrorCode::kCorrupt,
       "the source's count of writes has grown. It is a replica or has other databases, so the "
       "import may miss a write"},
      "Stop the writers of all its databases, and import from the primary");
  if (!accepted) return accepted.error();
  return true;
}

// The count includes other databases, and the expiries that a replica gets as deletions.
bool ServerWatch::counts_only_our_writes(const ServerFacts& facts) const {
  return facts.text("role") == "master" &&
         facts.databases().size() == facts.databases().count(database_.number());
}

}  // namespace steward::cli::importing
