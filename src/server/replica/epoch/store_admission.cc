#include "server/replica/epoch/store_admission.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "server/replica/epoch/epoch_store.h"
#include "server/step/store_layout.h"

namespace steward::replica {
namespace {

using Epochs = std::span<const epochs::EpochPtr>;

// Releases before 0.6 had no tickets. A member noted each change that it saw pending, so its store
// is older than that change's link.
constexpr BytesView kWitnessedPrefix = "P";

Result<bool> has_witnessed_any(const storage::Store& store, Epochs epochs) {
  const auto notes = store.scan(kWitnessedPrefix);
  if (!notes) return notes.error();
  return std::ranges::any_of(epochs, [&notes](const epochs::EpochPtr& epoch) {
    const auto is_of_link = [&](const auto& note) {
      return note.second == epoch->link.end().change_digest();
    };
    return epoch->number > 0 && std::ranges::any_of(*notes, is_of_link);
  });
}

// A store without a token is new, or that of a release before 0.6.
Result<wire::QuarantineReason> reason_at_first_opening(const storage::Store& store,
                                                       const epochs::Chain& chain) {
  const auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  const wire::QuarantineReason noted = stored->quarantine.value_or(wire::Quarantine()).reason();
  const bool has_voted = stored->own_life ? !stored->own_life->fresh()
                                          : !stored->records.empty() || stored->snapshot > 0;
  // The servers of an empty site confirmed each other, and then waited for the other sites.
  const bool waits_empty = stored->start && stored->start->old_reason() == wire::OLD_START_EMPTY;
  if (noted != wire::QUARANTINE_NONE || (has_voted && !waits_empty)) return noted;
  const auto has_joined = has_witnessed_any(store, chain.epochs());
  if (!has_joined) return has_joined.error();
  return *has_joined ? wire::QUARANTINE_NONE : wire::QUARANTINE_EMPTY;
}

// The new token voids all earlier tickets, which the copy shares with its original.
Status note_token(storage::Store& store, const epochs::Chain& chain, bool is_restored,
                  std::uint64_t token, wire::Quarantine& record) {
  storage::WriteBatch batch;
  if (record.token() == 0) {
    const auto reason = reason_at_first_opening(store, chain);
    if (!reason) return reason.error();
    record.set_reason(*reason);
  }
  if (is_restored) {
    const bool is_known =
        record.reason() == wire::QUARANTINE_EMPTY || waits_for_readmission(record.reason());
    if (!is_known) record.set_reason(wire::QUARANTINE_RESTORED);
    batch.erase_ranges.emplace_back(kWitnessedPrefix, "Q");
  }
  record.set_token(token);
  step::layout::put_quarantine(record, batch);
  return store.write(batch, true);
}

// The second value is how many of them are a quorum.
std::pair<std::set<Bytes>, std::uint32_t> voters_of_own_site(const epochs::Epoch& epoch,
                                                             const Bytes& identity) {
  const auto self = epoch.keys->find_server(identity);
  if (!self) return {};
  const std::vector<Bytes>& servers = epoch.keys->sites[self->site].servers;
  return {{servers.begin(), servers.end()}, epoch.config.sites[self->site].quorums().quorum()};
}

// A link that lists the store is younger than it, so the store holds every promise that the server
// has made since. A store that only a recovery has admitted may replace one that voted in a later
// epoch. Its witnesses rule that out only if the site still has the same voters. Before links had
// tickets, a store could be admitted in an epoch that had already ended.
Result<bool> is_admitted_after(const storage::Store& store, const step::layout::Stored& stored,
                               const wire::Ticket& own, Epochs all, Epochs entered) {
  const auto lists_it = [&own](const epochs::EpochPtr& epoch) {
    return epochs::admits(epoch->link.tickets(), own);
  };
  if (std::ranges::any_of(entered, lists_it)) return true;
  const bool was_admitted = stored.quarantine.value().reason() == wire::QUARANTINE_NONE &&
                            !stored.own_life.value_or(wire::OwnLife()).amnesiac();
  if (was_admitted && !entered.front()->link.tickets().empty()) {
    const auto voters = voters_of_own_site(*all[entered.front()->number - 1], own.key());
    const auto has_same_voters = [&](const epochs::EpochPtr& epoch) {
      return voters_of_own_site(*epoch, own.key()) == voters;
    };
    const bool is_founded = stored.founding && epochs::admits(stored.founding->tickets(), own) &&
                            !stored.founding->signatures().empty();
    return is_founded || std::ranges::any_of(all, lists_it) ||
           std::ranges::all_of(entered, has_same_voters);
  }
  // Release 0.3 wrote no notes. The final state shows that the server has seen the change finish.
  if (was_admitted && stored.passed.contains(entered.front()->initial_state().position()))
    return true;
  return has_witnessed_any(store, was_admitted ? all : entered);
}

Status enter_epoch(storage::Store& store, const StoredChain& kept, BytesView identity) {
  const auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  wire::Quarantine record = stored->quarantine.value();
  const Epochs all = kept.chain.epochs();
  const auto is_admitted =
      is_admitted_after(store, *stored, epochs::make_ticket(Bytes(identity), record.token(), 0),
                        all, all.subspan(kept.epoch + 1));
  if (!is_admitted) return is_admitted.error();
  if (*is_admitted) {
    if (record.reason() != wire::QUARANTINE_NONE) probe<"chain link admits a store">();
    record.clear_reason();
  } else {
    probe<"store enters a new epoch in quarantine">();
    if (record.reason() != wire::QUARANTINE_EMPTY) record.set_reason(wire::QUARANTINE_UNLISTED);
  }
  storage::WriteBatch batch;
  put_switch(*stored, kept, identity, batch);
  step::layout::put_quarantine(record, batch);
  return store.write(batch, true);
}

}  // namespace

Result<epochs::Chain> prepare_store(storage::Store& store, epochs::Chain known, BytesView identity,
                                    std::uint64_t nonce, ProcessMemory& memory) {
  STEWARD_CHECK(nonce != 0);
  auto kept = merge_chains(store, std::move(known));
  if (!kept) return kept.error();
  auto record = step::layout::load_quarantine(store);
  if (!record) return record.error();
  if (record->token() == 0 || memory.is_restored) {
    const Status noted = note_token(store, kept->chain, memory.is_restored, nonce, *record);
    if (!noted) return noted.error();
    memory.is_restored = false;
  }
  if (memory.run.token != record->token()) memory.run = {record->token(), nonce};
  const epochs::Epoch& newest = kept->chain.current();
  if (kept->epoch < newest.number && newest.has_member(identity)) {
    if (Status entered = enter_epoch(store, *kept, identity); !entered) return entered.error();
  }
  return std::move(kept->chain);
}

}  // namespace steward::replica
