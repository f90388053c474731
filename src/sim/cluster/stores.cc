#include "sim/cluster/stores.h"

#include <utility>

#include "crypto/sha256.h"
#include "server/step/store_layout.h"

namespace steward::sim {
namespace {

template <class Message>
std::optional<Message> message_in(const Disk::Image& store, BytesView key) {
  const auto found = store.find(key);
  Message message;
  if (found == store.end() || !message.ParseFromString(found->second)) return std::nullopt;
  return message;
}

Bytes numbered_key(Bytes letter, std::uint32_t number) {
  append_u32(letter, number);
  return letter;
}

}  // namespace

std::uint32_t epoch_in(const Disk::Image& store) {
  const auto found = store.find("C");
  return found == store.end() ? 0 : read_u32(found->second, 0);
}

std::optional<wire::OwnLife> own_life_in(const Disk::Image& store) {
  return message_in<wire::OwnLife>(store, "i");
}

wire::Life life_of_peer_in(const Disk::Image& store, ServerIndex peer) {
  return message_in<wire::Life>(store, numbered_key("l", peer)).value_or(wire::Life());
}

wire::Founding founding_in(const Disk::Image& store) {
  return message_in<wire::Founding>(store, "F").value_or(wire::Founding());
}

wire::QuarantineReason quarantine_in(const Disk::Image& store) {
  if (const auto record = message_in<wire::Quarantine>(store, "Q")) return record->reason();
  return own_life_in(store) || epoch_in(store) > 0 ? wire::QUARANTINE_NONE : wire::QUARANTINE_EMPTY;
}

bool is_admitted(const Disk::Image& store) {
  return quarantine_in(store) == wire::QUARANTINE_NONE &&
         !own_life_in(store).value_or(wire::OwnLife()).amnesiac();
}

void admit(Disk& disk, std::uint64_t token) {
  wire::Quarantine record;
  record.set_token(token);
  storage::WriteBatch batch;
  step::layout::put_quarantine(record, batch);
  (void)disk.write(batch, true);
}

void note_witnessed_change(Disk& disk, std::uint32_t epoch, BytesView change) {
  Bytes key = numbered_key("P", epoch);
  Bytes digest = crypto::sha256(change).str();
  if (const Bytes* noted = disk.find(key); noted != nullptr && *noted == digest) return;
  storage::WriteBatch batch;
  batch.puts.emplace_back(std::move(key), std::move(digest));
  (void)disk.write(batch, true);
}

void remove_token(Disk::Image& store) {
  wire::Quarantine record;
  record.set_reason(quarantine_in(store));
  const bool is_held = record.reason() != wire::QUARANTINE_NONE;
  if (!is_held && !own_life_in(store) && epoch_in(store) == 0) return;
  store.erase("F");
  if (store.erase("Q") > 0 && is_held) store["Q"] = record.SerializeAsString();
}

}  // namespace steward::sim
