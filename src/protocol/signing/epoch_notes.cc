#include "protocol/signing/epoch_notes.h"

#include "crypto/sha256.h"
#include "protocol/signing/counters.h"

namespace steward::site {

// A correct server has a note only of an epoch that was ordered. Its note therefore comes too late,
// unless the site has lost that part of the order.
Refusal EpochNotes::refuse(ServerIndex from, const Bytes& note) const {
  wire::RefreshPage page;
  if (!page.ParseFromString(note)) return &counters::kBadNote;
  return has_noted(from, page.confirmed_epoch()) ? &counters::kLateNote : nullptr;
}

bool EpochNotes::add(ServerIndex from, const Bytes& note, crypto::ShareEpoch epoch, Rules rules) {
  const std::uint32_t count = rules.has(Feature::kShareRecovery) ? count_of(from) + 1 : 0;
  const Bytes digest = crypto::sha256(note).str();
  notes_[from] = {epoch, digest, count};
  std::uint32_t alike = 0;
  for (const auto& [server, one] : notes_) alike += one.digest == digest ? 1U : 0U;
  return alike >= epochs_.key()->threshold();
}

bool EpochNotes::has_noted(ServerIndex server, crypto::ShareEpoch epoch) const {
  const auto it = notes_.find(server);
  return epoch <= epochs_.key()->epoch() || (it != notes_.end() && epoch <= it->second.epoch);
}

std::uint32_t EpochNotes::count_of(ServerIndex server) const {
  const auto it = notes_.find(server);
  return it == notes_.end() ? 0 : it->second.count;
}

void EpochNotes::collect(wire::RefreshPage& page) const {
  for (const auto& [server, note] : notes_) {
    wire::NoteEntry* entry = page.add_notes();
    entry->set_server(server);
    entry->set_share_epoch(note.epoch);
    entry->set_digest(note.digest);
    entry->set_count(note.count);
  }
}

void EpochNotes::load(const wire::RefreshPage& page) {
  notes_.clear();
  for (const wire::NoteEntry& entry : page.notes()) {
    notes_[entry.server()] = {entry.share_epoch(), entry.digest(), entry.count()};
  }
}

}  // namespace steward::site
