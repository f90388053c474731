#include "service/audit/store_without_graph.h"

#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "service/audit/request_form.h"
#include "service/audit/state_layout.h"

namespace steward::audit {
namespace {

// A restored snapshot could hold any number, and the numbers of the next graph must not overflow.
constexpr std::uint64_t kLargestEnd = std::uint64_t{1} << 62;

}  // namespace

template <class Serve>
Bytes StoreWithoutGraph::answer(BytesView payload, Serve serve) const {
  const std::optional<Request> wrapped = parse_wrapped(payload, rules());
  has_served_ = !wrapped || (wrapped->has_service() && wrapped->view() == VIEW_LIVE);
  if (!wrapped) return serve(payload);
  Response response;
  if (has_served_) {
    response.set_service(serve(wrapped->service()));
  } else if (wrapped->has_service()) {
    response.set_error("ERR this cluster keeps no graph, and no regenerated state: use SELECT 0");
  } else {
    response.set_error("ERR this cluster keeps no graph: see `steward graph start`");
  }
  return response.SerializeAsString();
}

Bytes StoreWithoutGraph::apply_from(const Author& author, BytesView payload) {
  return answer(payload, [&](BytesView plain) { return KvStore::apply_from(author, plain); });
}

Bytes StoreWithoutGraph::apply_read_only(const Author& author, BytesView payload) {
  return answer(payload, [&](BytesView plain) { return KvStore::apply_read_only(author, plain); });
}

Bytes StoreWithoutGraph::query_from(BytesView client, BytesView payload) const {
  return answer(payload, [&](BytesView plain) { return KvStore::query_from(client, plain); });
}

PageChanges StoreWithoutGraph::collect() {
  PageChanges changes = KvStore::collect();
  if (std::exchange(has_end_changed_, false)) {
    append_u64(changes[kEndOfLastGraph].emplace(), end_of_last_graph_);
  }
  return changes;
}

bool StoreWithoutGraph::load_end(std::optional<BytesView> page) {
  has_end_changed_ = false;
  end_of_last_graph_ = page && page->size() == sizeof(std::uint64_t) ? read_u64(*page, 0) : 0;
  return !page || (end_of_last_graph_ > 0 && end_of_last_graph_ <= kLargestEnd);
}

bool StoreWithoutGraph::load(const std::map<PageKey, Bytes>& pages) {
  if (!pages.contains(kEndOfLastGraph)) return load_end(std::nullopt) && KvStore::load(pages);
  std::map<PageKey, Bytes> of_store = pages;
  of_store.erase(kEndOfLastGraph);
  return load_end(pages.at(kEndOfLastGraph)) && KvStore::load(of_store);
}

bool StoreWithoutGraph::load_changes(const PageChanges& pages) {
  if (!pages.contains(kEndOfLastGraph)) return KvStore::load_changes(pages);
  PageChanges of_store = pages;
  of_store.erase(kEndOfLastGraph);
  return load_end(pages.at(kEndOfLastGraph)) && KvStore::load_changes(of_store);
}

// Gateways may remember the numbers of this cluster's last graph beyond a restore.
Bytes StoreWithoutGraph::lasting_state() const {
  Bytes lasting;
  append_u64(lasting, end_of_last_graph_);
  return lasting + KvStore::lasting_state();
}

void StoreWithoutGraph::continue_after_restore(BytesView lasting, RulesOf kept) {
  if (const std::uint64_t own = read_u64(lasting, 0); own > end_of_last_graph_) {
    end_of_last_graph_ = own;
    has_end_changed_ = true;
  }
  KvStore::continue_after_restore(lasting.substr(sizeof(std::uint64_t)), kept);
}

// The values keep their tags. The page with the end tells a later graph which tags are not its own.
std::optional<BuiltInService::Converted> StoreWithoutGraph::convert(const ReadPages& read) const {
  const auto encoded = read(kHead, kHead + 1);
  if (encoded.empty()) return std::nullopt;
  probe<"graph stopped in a running cluster">();
  Head head;
  const bool is_parsed = head.ParseFromString(encoded.at(0));
  STEWARD_CHECK(is_parsed);
  Converted out{read(0, kWriters), {}};
  for (std::size_t own = 0; own < records_of_store(out.pages); ++own) {
    out.records.emplace(own, records_of_live(own));
  }
  if (head.end() > 0) append_u64(out.pages[kEndOfLastGraph], head.end());
  return out;
}

}  // namespace steward::audit
