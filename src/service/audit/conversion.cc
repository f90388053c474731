#include "service/audit/conversion.h"

#include "accountability/graph.h"
#include "common/check.h"
#include "common/probe.h"
#include "crypto/sha256.h"
#include "service/audit/audit.pb.h"
#include "service/audit/state_layout.h"
#include "service/store/kv_store.h"

namespace steward::audit {
namespace {

// A graph begins with a whole segment, whatever the size of its segments is.
std::uint64_t first_number_after(std::uint64_t end) {
  constexpr std::uint64_t kLargest = std::uint64_t{1} << accountability::Graph::kMaxSegmentBits;
  return (end + kLargest - 1) / kLargest * kLargest;
}

Bytes head_of_new_graph(std::uint64_t start, std::uint32_t epoch) {
  Head head;
  head.set_end(start);
  head.set_horizon(start);
  head.set_base(start);
  head.set_chain(crypto::Digest().str());
  head.set_start_epoch(epoch);
  head.set_start(start);
  return head.SerializeAsString();
}

}  // namespace

std::optional<Converted> with_graph(const BuiltInService::ReadPages& read, std::uint32_t epoch) {
  if (!read(kHead, kHead + 1).empty()) return std::nullopt;
  probe<"graph started in a running cluster">();
  Converted out{read(0, kWriters), {}};
  for (auto& [key, content] : read(0, kWriters)) {
    if (kv::KvStore::is_page_of_data(key)) out.pages.emplace(kBase + key, std::move(content));
  }
  for (std::size_t own = 0; own < kRecordsOfStore; ++own) {
    out.records.emplace(records_of_live(own), own);
    if (kv::KvStore::are_records_of_data(own)) out.records.emplace(records_of_base(own), own);
  }
  const auto last = read(kEndOfLastGraph, kEndOfLastGraph + 1);
  if (!last.empty()) probe<"graph started after an earlier one">();
  const std::uint64_t start = last.empty() ? 0 : first_number_after(read_u64(last.at(0), 0));
  out.pages.emplace(kHead, head_of_new_graph(start, epoch));
  return out;
}

// The values keep their tags. The page with the end tells a later graph which tags are not its own.
std::optional<Converted> without_graph(const BuiltInService::ReadPages& read) {
  const auto encoded = read(kHead, kHead + 1);
  if (encoded.empty()) return std::nullopt;
  probe<"graph stopped in a running cluster">();
  Head head;
  const bool is_parsed = head.ParseFromString(encoded.at(0));
  STEWARD_CHECK(is_parsed);
  Converted out{read(0, kWriters), {}};
  for (std::size_t own = 0; own < kRecordsOfStore; ++own) {
    out.records.emplace(own, records_of_live(own));
  }
  if (head.end() > 0) append_u64(out.pages[kEndOfLastGraph], head.end());
  return out;
}

}  // namespace steward::audit
