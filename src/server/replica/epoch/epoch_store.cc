#include "server/replica/epoch/epoch_store.h"

#include <algorithm>
#include <utility>

#include "common/features.h"
#include "common/probe.h"
#include "protocol/epochs/link_version.h"
#include "server/replica/epoch/renumbering.h"
#include "server/state/page_keys.h"
#include "server/step/store_layout.h"

namespace steward::replica {
namespace {

constexpr BytesView kLinkPrefix = "c";
constexpr BytesView kEpochKey = "C";
constexpr BytesView kWitnessedPrefix = "P";

Bytes witnessed_key(std::uint32_t epoch) {
  Bytes key(kWitnessedPrefix);
  append_u32(key, epoch);
  return key;
}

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

bool has_same_voters(const epochs::Epoch& one, const epochs::Epoch& other) {
  const auto servers = &crypto::SiteKeys::servers;
  const auto bound = [](const SiteConfig& site) { return std::pair(site.protocol, site.faults); };
  return one.config.site_faults == other.config.site_faults &&
         one.config.wide == other.config.wide &&
         std::ranges::equal(one.config.sites, other.config.sites, {}, bound, bound) &&
         std::ranges::equal(one.keys->sites, other.keys->sites, {}, servers, servers);
}

// Those who freed the store from quarantine were still in its epoch. While the voters stay the
// same, every later quorum includes one of them, so no vote of a later epoch is older than the
// store.
bool was_freed_by_same_voters(const step::layout::Stored& stored, const epochs::Chain& chain,
                              std::uint32_t epoch) {
  if (!stored.quarantine || stored.quarantine->reason() != wire::QUARANTINE_NONE ||
      stored.quarantine->is_unconfirmed()) {
    return false;
  }
  return std::all_of(chain.epochs().begin() + epoch + 1, chain.epochs().end(),
                     [&](const epochs::EpochPtr& later) {
                       return Rules(later->keys->rules).has(Feature::kAttestedCopies) &&
                              later->config.epoch_recovery && !later->config.strict_recovery &&
                              has_same_voters(*chain.epochs()[epoch], *later);
                     });
}

bool is_vouched_for(const step::layout::Stored& stored, const epochs::Chain& chain,
                    std::uint32_t epoch, bool is_copy) {
  if (is_copy || !was_freed_by_same_voters(stored, chain, epoch)) return false;
  probe<"store that has left quarantine counts as a witness">();
  return true;
}

// A server that is sure of its memory starts as after a restart, and any other as on an empty disk.
// A store that has witnessed no change may have begun empty when its epoch was long over. Peers
// that were rebuilt with it then made it sure, although it has forgotten its votes in a later
// epoch. A store that stays in quarantine must be blank, or only a further change could free it.
void pass_doubts_on(const step::layout::Stored& stored, bool has_witnessed,
                    storage::WriteBatch& batch) {
  const bool is_sure = stored.own_life && !stored.own_life->fresh() && !stored.own_life->amnesiac();
  const bool stays_in_quarantine = stored.quarantine && stored.quarantine->free_from() == 0 &&
                                   stored.quarantine->reason() != wire::QUARANTINE_NONE;
  if (is_sure && has_witnessed && !stays_in_quarantine) step::layout::put_own_life({}, batch);
  if (is_sure && !has_witnessed) probe<"store that has witnessed no change stays in doubt">();
  if (stays_in_quarantine) probe<"store enters a new epoch in quarantine">();
  if (stored.start) {
    wire::StartRecord record;
    record.set_reason(stored.start->reason());
    step::layout::put_start(record, batch);
  }
  if (stored.fork && stored.fork->stopped()) step::layout::put_fork(*stored.fork, batch);
}

// A store that has witnessed a change is older than the new epoch, and does not count as empty. Any
// other has only the word of sites in its old epoch. If the cluster has since grown to tolerate the
// loss of all those, they may have been rebuilt together, long after that epoch had ended.
void pass_quarantine_on(const step::layout::Stored& stored, bool has_witnessed,
                        const ClusterConfig& old, const ClusterConfig& next,
                        storage::WriteBatch& batch) {
  if (has_witnessed) {
    if (next.epoch_recovery && !stored.quarantine) {
      step::layout::put_quarantine(wire::Quarantine(), batch);
    }
  } else if (stored.quarantine && old.quorums().knowers() < next.site_faults) {
    wire::Quarantine record;
    record.set_reason(std::max(stored.quarantine->reason(), wire::QUARANTINE_EMPTY));
    step::layout::put_quarantine(record, batch);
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

void put_witnessed(std::uint32_t epoch, BytesView change_digest, storage::WriteBatch& batch) {
  batch.puts.emplace_back(witnessed_key(epoch), Bytes(change_digest));
}

Result<std::set<Bytes>> witnessed_changes(const storage::Store& store) {
  const auto pairs = store.scan(kWitnessedPrefix);
  if (!pairs) return pairs.error();
  std::set<Bytes> changes;
  for (const auto& [key, digest] : *pairs) changes.insert(digest);
  return changes;
}

bool has_link_of(const epochs::Chain& chain, const std::set<Bytes>& changes) {
  return std::ranges::any_of(chain.epochs(), [&changes](const epochs::EpochPtr& epoch) {
    return epoch->number > 0 && changes.contains(epoch->link.end().change_digest());
  });
}

Status forget_witnessed(storage::Store& store) {
  const auto pairs = store.scan(kWitnessedPrefix);
  if (!pairs) return pairs.error();
  storage::WriteBatch batch;
  for (const auto& [key, value] : *pairs) batch.puts.emplace_back(key, std::nullopt);
  return batch.empty() ? Status() : store.write(batch, true);
}

Result<bool> starts_without_doubt(const storage::Store& store) {
  const auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  return stored->own_life && !stored->start;
}

Result<epochs::Chain> epoch_of_store(const storage::Store& store, epochs::Chain first) {
  const auto epoch = stored_epoch(store);
  if (!epoch) return epoch.error();
  if (const auto links = take_stored_links(store, *epoch, first); !links) return links.error();
  if (first.current().number != *epoch) return malformed_chain();
  return first;
}

Result<epochs::Chain> enter_newest_epoch(storage::Store& store, epochs::Chain known,
                                         BytesView identity, bool is_copy) {
  const auto epoch = stored_epoch(store);
  if (!epoch) return epoch.error();
  const auto links = take_stored_links(store, UINT32_MAX, known);
  if (!links) return links.error();
  if (*epoch > *links) return malformed_chain();
  const epochs::Epoch& newest = known.current();
  storage::WriteBatch batch;
  put_links(known, *links, batch);
  if (*epoch < newest.number && newest.has_member(identity)) {
    probe<"store enters a new epoch">();
    if (*epoch > 0 && *epoch + 1 < newest.number) probe<"server skips an epoch">();
    const auto stored = step::layout::load(store);
    if (!stored) return stored.error();
    const auto witnessed = witnessed_changes(store);
    if (!witnessed) return witnessed.error();
    step::layout::erase_epoch(batch);
    for (const auto& evidence : renumber_evidence(stored->evidence, known, *epoch, identity)) {
      probe<"evidence outlives its epoch">();
      step::layout::put_evidence(evidence, batch);
    }
    step::layout::put_leaders(renumber_leaders(stored->leaders, known, *epoch, Bytes(identity)),
                              batch);
    const epochs::Member self = newest.member(newest.keys->find_server(identity).value());
    if (self.role != epochs::Role::kTrustedNode) {
      pass_state_on(*stored, newest.initial_state().position(), batch);
    }
    const bool has_witnessed = has_link_of(known, *witnessed);
    pass_doubts_on(*stored, has_witnessed || is_vouched_for(*stored, known, *epoch, is_copy),
                   batch);
    pass_quarantine_on(*stored, has_witnessed, known.epochs()[*epoch]->config, newest.config,
                       batch);
    Bytes number;
    append_u32(number, newest.number);
    batch.puts.emplace_back(kEpochKey, std::move(number));
  }
  if (batch.empty()) return known;
  if (Status marked = store.require_rules(newest.keys->rules); !marked) return marked.error();
  if (Status written = store.write(batch, true); !written) return written.error();
  return known;
}

}  // namespace steward::replica
