#include "server/replica/epoch/epoch_store.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "protocol/epochs/link_version.h"
#include "server/replica/epoch/renumbering.h"
#include "server/state/page_keys.h"

namespace steward::replica {
namespace {

constexpr BytesView kLinkPrefix = "c";
constexpr BytesView kEpochKey = "C";

Error malformed_chain() {
  return {ErrorCode::kCorrupt, "the store holds a malformed chain of configurations"};
}

Result<std::uint32_t> stored_epoch(const storage::Store& store) {
  const auto pairs = store.scan(kEpochKey);
  if (!pairs) return pairs.error();
  if (pairs->empty()) return 0U;
  if (pairs->front().second.size() != sizeof(std::uint32_t)) return malformed_chain();
  return read_u32(pairs->front().second, 0);
}

// Extends `chain` up to the epoch `last`, and returns how many links the store holds.
Result<std::uint32_t> take_stored_links(const storage::Store& store, std::uint32_t last,
                                        epochs::Chain& chain) {
  const auto pairs = store.scan(kLinkPrefix);
  if (!pairs) return pairs.error();
  std::uint32_t number = 0;
  for (const auto& [key, value] : *pairs) {
    wire::EpochLink link;
    if (!link.ParseFromString(value)) return malformed_chain();
    if (++number > last) continue;
    if (number > chain.current().number) {
      if (Status appended = chain.append(link); !appended) return appended.error();
    } else if (chain.epochs()[number]->link.end().SerializeAsString() !=
               link.end().SerializeAsString()) {
      return bad_input("the data and the chain file disagree about epoch " +
                       std::to_string(number) +
                       ": compare `steward cluster show` with other operators");
    }
  }
  if (Status known = epochs::check_version_is_known(chain.current()); !known) return known.error();
  return number;
}

// Keeps the newest state. If that is not the initial state, it shortens the transfer of that.
void pass_state_on(const step::layout::Stored& stored, Sequence start, storage::WriteBatch& batch) {
  wire::ExecutionPage execution;
  const auto page = stored.pages.find(state::kExecutionPage);
  if (page != stored.pages.end()) execution.ParseFromString(page->second);
  const Sequence of_snapshot = std::min(execution.base() + execution.sequence(), start);
  const Sequence newest = stored.passed.empty() ? 0 : stored.passed.rbegin()->first;
  const bool uses_snapshot = of_snapshot > newest;
  for (const auto& [position, pages] : stored.passed) {
    if (uses_snapshot || position != newest) step::layout::erase_passed(position, batch);
  }
  for (auto one = page; uses_snapshot && one != stored.pages.end(); ++one) {
    batch.puts.emplace_back(step::layout::passed_key(of_snapshot, one->first), one->second);
  }
}

}  // namespace

void put_links(const epochs::Chain& chain, std::uint32_t from, storage::WriteBatch& batch) {
  for (; from < chain.current().number; ++from) {
    Bytes key(kLinkPrefix);
    append_u32(key, from);
    batch.puts.emplace_back(std::move(key), chain.epochs()[from + 1]->link.SerializeAsString());
  }
}

Result<epochs::Chain> epoch_of_store(const storage::Store& store, epochs::Chain first) {
  const auto epoch = stored_epoch(store);
  if (!epoch) return epoch.error();
  if (const auto links = take_stored_links(store, *epoch, first); !links) return links.error();
  if (first.current().number != *epoch) return malformed_chain();
  return first;
}

Result<StoredChain> merge_chains(storage::Store& store, epochs::Chain known) {
  const auto epoch = stored_epoch(store);
  if (!epoch) return epoch.error();
  const auto links = take_stored_links(store, UINT32_MAX, known);
  if (!links) return links.error();
  if (*epoch > *links) return malformed_chain();
  if (*epoch < known.current().number) {
    const Status marked = store.require_rules(known.current().keys->rules);
    if (!marked) return marked.error();
  }
  storage::WriteBatch batch;
  put_links(known, *links, batch);
  if (Status written = batch.empty() ? Status() : store.write(batch, true); !written) {
    return written.error();
  }
  return StoredChain{std::move(known), *epoch};
}

void put_switch(const step::layout::Stored& stored, const StoredChain& kept, BytesView identity,
                storage::WriteBatch& batch) {
  const auto& [chain, epoch] = kept;
  const epochs::Epoch& newest = chain.current();
  probe<"store enters a new epoch">();
  if (epoch > 0 && epoch + 1 < newest.number) probe<"server skips an epoch">();
  step::layout::erase_epoch(batch);
  for (const auto& evidence : renumber_evidence(stored.evidence, chain, epoch, identity)) {
    probe<"evidence outlives its epoch">();
    step::layout::put_evidence(evidence, batch);
  }
  step::layout::put_leaders(renumber_leaders(stored.leaders, chain, epoch, Bytes(identity)), batch);
  const epochs::Member self = newest.member(newest.keys->find_server(identity).value());
  if (self.role != epochs::Role::kTrustedNode) {
    pass_state_on(stored, newest.initial_state().position(), batch);
  }
  if (stored.fork && stored.fork->stopped()) step::layout::put_fork(*stored.fork, batch);
  Bytes number;
  append_u32(number, newest.number);
  batch.puts.emplace_back(kEpochKey, std::move(number));
}

}  // namespace steward::replica
