#include "server/step/store_layout.h"

namespace steward::step::layout {
namespace {

constexpr std::uint64_t kMaxNumber = 1ULL << 62;  // of fetched pages: counted up from 1

Error corrupt(const char* what) {
  return {ErrorCode::kCorrupt, std::string("the store holds a malformed ") + what};
}

}  // namespace

Bytes record_key(Sequence sequence, std::uint8_t kind) {
  Bytes key = "r";
  append_u64(key, sequence);
  append_u8(key, kind);
  return key;
}

Bytes page_key(PageKey page) {
  Bytes key = "p";
  append_u32(key, page);
  return key;
}

Bytes fetched_key(std::uint64_t number, PageKey page) {
  Bytes key = "f";
  append_u64(key, number);
  append_u32(key, page);
  return key;
}

Bytes snapshot_key() { return "s"; }

Bytes passed_key(Sequence position, PageKey page) {
  Bytes key = "h";
  append_u64(key, position);
  append_u32(key, page);
  return key;
}

void put_record(const agreement::Record& record, storage::WriteBatch& batch) {
  batch.puts.emplace_back(record_key(record.sequence, record.kind), record.data);
}

namespace {

// A batch erases its ranges before it puts, so what was put into it before this has to go too.
void erase_range(const Bytes& first, const Bytes& end, storage::WriteBatch& batch) {
  std::erase_if(batch.puts, [&](const auto& put) { return first <= put.first && put.first < end; });
  batch.erase_ranges.emplace_back(first, end);
}

}  // namespace

void truncate_records(Sequence last, storage::WriteBatch& batch) {
  erase_range(record_key(1, 0), record_key(last + 1, 0), batch);
}

void erase_fetched(std::uint64_t number, storage::WriteBatch& batch) {
  erase_range(fetched_key(number, 0), fetched_key(number + 1, 0), batch);
}

void put_evidence(const wire::Evidence& evidence, storage::WriteBatch& batch) {
  Bytes key = evidence.has_site() ? "E" : "e";
  append_u32(key, evidence.has_site() ? evidence.site() : evidence.server());
  batch.puts.emplace_back(std::move(key), evidence.SerializeAsString());
}

void put_leaders(const Leaders& leaders, storage::WriteBatch& batch) {
  Bytes value;
  append_u32(value, leaders.server);
  append_u32(value, leaders.site);
  batch.puts.emplace_back("L", std::move(value));
}

Bytes agreement_key() { return "I"; }

void put_agreement(View view, storage::WriteBatch& batch) {
  Bytes value;
  append_u64(value, view);
  batch.puts.emplace_back(agreement_key(), std::move(value));
}

void put_own_life(const wire::OwnLife& life, storage::WriteBatch& batch) {
  batch.puts.emplace_back("i", life.SerializeAsString());
}

void put_life(ServerIndex server, const wire::Life& life, storage::WriteBatch& batch) {
  Bytes key = "l";
  append_u32(key, server);
  batch.puts.emplace_back(std::move(key), life.SerializeAsString());
}

void put_said(ServerIndex server, const Bytes& said, storage::WriteBatch& batch) {
  Bytes key = "b";
  append_u32(key, server);
  batch.puts.emplace_back(std::move(key), said);
}

void put_start(const wire::StartRecord& record, storage::WriteBatch& batch) {
  batch.puts.emplace_back("v", record.SerializeAsString());
}

void erase_start(storage::WriteBatch& batch) { erase_range("v", "w", batch); }

void put_quarantine(const wire::Quarantine& record, storage::WriteBatch& batch) {
  batch.puts.emplace_back("Q", record.SerializeAsString());
}

void put_founding(const wire::Founding& founding, storage::WriteBatch& batch) {
  batch.puts.emplace_back("F", founding.SerializeAsString());
}

void put_digest(std::uint32_t slot, Sequence sequence, const crypto::Digest& digest,
                storage::WriteBatch& batch) {
  Bytes key = "y";
  append_u32(key, slot);
  Bytes value;
  append_u64(value, sequence);
  batch.puts.emplace_back(std::move(key), value + digest.str());
}

void put_fork(const wire::ForkStatus& fork, storage::WriteBatch& batch) {
  batch.puts.emplace_back("z", fork.SerializeAsString());
}

void put_marker(Sequence sequence, const crypto::Digest& digest, std::uint64_t overlay,
                storage::WriteBatch& batch) {
  wire::SnapshotMarker marker;
  marker.set_sequence(sequence);
  marker.set_digest(digest.str());
  marker.set_overlay(overlay);
  batch.puts.emplace_back(snapshot_key(), marker.SerializeAsString());
}

void put_beside_marker(Beside which, Sequence sequence, const crypto::Digest& digest,
                       storage::WriteBatch& batch) {
  wire::SnapshotMarker marker;
  marker.set_sequence(sequence);
  marker.set_digest(digest.str());
  batch.puts.emplace_back(Bytes(1, static_cast<char>(which)), marker.SerializeAsString());
}

void put_beside_page(Beside which, PageKey page, const std::optional<Bytes>& content,
                     storage::WriteBatch& batch) {
  Bytes key(1, static_cast<char>(which));
  append_u32(key, page);
  batch.puts.emplace_back(std::move(key), content ? '+' + *content : Bytes());
}

void erase_beside(Beside which, storage::WriteBatch& batch) {
  const auto letter = static_cast<char>(which);
  erase_range(Bytes(1, letter), Bytes(1, static_cast<char>(letter + 1)), batch);
}

void erase_passed(Sequence position, storage::WriteBatch& batch) {
  erase_range(passed_key(position, 0), passed_key(position + 1, 0), batch);
}

void erase_epoch(storage::WriteBatch& batch) {
  for (const char letter : std::string_view("EGILWXbefgilprsvwxyz")) {
    erase_range(Bytes(1, letter), Bytes(1, static_cast<char>(letter + 1)), batch);
  }
}

namespace {

Status load_passed(const storage::Store& store, Stored& stored) {
  auto pairs = store.scan("h");
  if (!pairs) return pairs.error();
  for (auto& [key, value] : *pairs) {
    if (key.size() != 13) return corrupt("page of another epoch");
    stored.passed[read_u64(key, 1)].emplace(read_u32(key, 9), std::move(value));
  }
  return {};
}

Status load_beside(const storage::Store& store, Beside which, Differences& stored) {
  auto pairs = store.scan(Bytes(1, static_cast<char>(which)));
  if (!pairs) return pairs.error();
  for (const auto& [key, value] : *pairs) {
    if (key.size() == 5) {
      stored.pages[read_u32(key, 1)] =
          value.empty() ? std::nullopt : std::optional(value.substr(1));
    } else if (key.size() != 1 || !stored.marker.ParseFromString(value)) {
      return corrupt(is_wide(which) ? "wide checkpoint" : "older checkpoint");
    }
  }
  return {};
}

Status load_digests(const storage::Store& store, Stored& stored) {
  auto pairs = store.scan("y");
  if (!pairs) return pairs.error();
  for (const auto& [key, value] : *pairs) {
    if (value.size() < 8 || !crypto::Digest::from(value.substr(8))) return corrupt("digest");
    stored.digests[read_u64(value, 0)] = value.substr(8);
  }
  return {};
}

Status load_leaders(const storage::Store& store, Stored& stored) {
  auto pairs = store.scan("L");
  if (!pairs) return pairs.error();
  for (const auto& [key, value] : *pairs) {
    if (key.size() != 1 || value.size() != 8) return corrupt("record of the leaders");
    stored.leaders = {read_u32(value, 0), read_u32(value, 4)};
  }
  return {};
}

Status load_agreement(const storage::Store& store, Stored& stored) {
  auto pairs = store.scan(agreement_key());
  if (!pairs) return pairs.error();
  for (const auto& [key, value] : *pairs) {
    if (key.size() != 1 || value.size() != 8) return corrupt("agreement to replace a leader");
    stored.agreement = read_u64(value, 0);
  }
  return {};
}

// A message under a key of one letter.
template <class Message>
Status load_single(const storage::Store& store, const char* letter, const char* what,
                   std::optional<Message>& into) {
  auto pairs = store.scan(letter);
  if (!pairs) return pairs.error();
  for (const auto& [key, value] : *pairs) {
    if (key.size() != 1 || !into.emplace().ParseFromString(value)) return corrupt(what);
  }
  return {};
}

Status load_lives(const storage::Store& store, Stored& stored) {
  for (const Status& status : {load_single(store, "i", "life", stored.own_life),
                               load_single(store, "v", "start record", stored.start),
                               load_single(store, "Q", "quarantine record", stored.quarantine),
                               load_single(store, "F", "founding", stored.founding),
                               load_single(store, "z", "fork record", stored.fork)}) {
    if (!status) return status;
  }
  auto lives = store.scan("l");
  if (!lives) return lives.error();
  for (const auto& [key, value] : *lives) {
    wire::Life parsed;
    if (key.size() != 5 || !parsed.ParseFromString(value)) return corrupt("life of another server");
    stored.lives.emplace(read_u32(key, 1), std::move(parsed));
  }
  auto said = store.scan("b");
  if (!said) return said.error();
  for (auto& [key, value] : *said) {
    if (key.size() != 5) return corrupt("word of another server");
    stored.said.emplace(read_u32(key, 1), std::move(value));
  }
  return {};
}

// The pages, and which snapshot they are.
Status load_snapshot(const storage::Store& store, Stored& stored) {
  auto marker = store.scan(snapshot_key());
  if (!marker) return marker.error();
  if (!marker->empty()) {
    wire::SnapshotMarker parsed;
    if (!parsed.ParseFromString(marker->front().second)) return corrupt("snapshot marker");
    const auto digest = crypto::Digest::from(parsed.digest());
    if (!digest) return corrupt("snapshot marker");
    stored.snapshot = parsed.sequence();
    stored.snapshot_digest = *digest;
    stored.overlay = parsed.overlay();
    if (stored.overlay > kMaxNumber) return corrupt("snapshot marker");
  }
  auto pages = store.scan("p");
  if (!pages) return pages.error();
  for (auto& [key, value] : *pages) {
    if (key.size() != 5) return corrupt("page");
    stored.pages.emplace(read_u32(key, 1), std::move(value));
  }
  auto fetched = store.scan("f");
  if (!fetched) return fetched.error();
  for (auto& [key, value] : *fetched) {
    if (key.size() != 13) return corrupt("fetched page");
    const std::uint64_t number = read_u64(key, 1);
    const PageKey page = read_u32(key, 9);
    if (number > kMaxNumber) return corrupt("fetched page");
    if (number != 0 && number == stored.overlay) {
      stored.overlaid.insert(page);
      stored.pages[page] = std::move(value);
    } else {
      stored.fetched[number].emplace(page, std::move(value));
    }
  }
  return {};
}

}  // namespace

Result<wire::Quarantine> load_quarantine(const storage::Store& store) {
  std::optional<wire::Quarantine> record;
  if (Status status = load_single(store, "Q", "quarantine record", record); !status) {
    return status.error();
  }
  return record.value_or(wire::Quarantine());
}

Result<Stored> load(const storage::Store& store) {
  Stored stored;
  if (Status status = load_lives(store, stored); !status) return status.error();
  if (Status status = load_snapshot(store, stored); !status) return status.error();
  for (const auto& [which, into] :
       {std::pair{Beside::kWide, &stored.wide}, std::pair{Beside::kReported, &stored.reported},
        std::pair{Beside::kOlderA, &stored.older.front()},
        std::pair{Beside::kOlderB, &stored.older.back()},
        std::pair{Beside::kOlderWideA, &stored.older_wide.front()},
        std::pair{Beside::kOlderWideB, &stored.older_wide.back()}}) {
    if (Status status = load_beside(store, which, *into); !status) return status.error();
  }
  if (Status status = load_leaders(store, stored); !status) return status.error();
  if (Status status = load_agreement(store, stored); !status) return status.error();
  if (Status status = load_digests(store, stored); !status) return status.error();
  if (Status status = load_passed(store, stored); !status) return status.error();
  auto records = store.scan("r");
  if (!records) return records.error();
  for (auto& [key, value] : *records) {
    if (key.size() != 10) return corrupt("record");
    stored.records.push_back(
        {read_u64(key, 1), static_cast<std::uint8_t>(key[9]), std::move(value)});
  }
  for (const char* against : {"e", "E"}) {
    auto evidence = store.scan(against);
    if (!evidence) return evidence.error();
    for (const auto& [key, value] : *evidence) {
      wire::Evidence parsed;
      if (key.size() != 5 || !parsed.ParseFromString(value)) return corrupt("piece of evidence");
      stored.evidence.push_back(std::move(parsed));
    }
  }
  return stored;
}

}  // namespace steward::step::layout
