#include "service/audit/last_writers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/probe.h"
#include "common/split_mix.h"
#include "service/audit/member_writers.h"

namespace steward::audit {
namespace {

constexpr std::uint64_t kDeleted = LastWrite::kDeleted;
constexpr PageKey kOfAllPage = WriterBuckets::kPages;
constexpr std::uint64_t kSettledForEach = 4;  // deletion

// Mixing is one to one, so the position stands for the hash.
RecordKey key_of_record(std::uint64_t record, BytesView name) { return {mix(record), name}; }

// The MemberWriters of a record are an entry among the present ones. No record's name begins so.
Bytes name_of_members(const RecordId& record) { return "m" + record.name; }

const MemberUse* use_of(const RecordId& record, const MemberUses& members) {
  const auto use = members.find(record.key);
  return use == members.end() ? nullptr : &use->second;
}

bool uses_tags(const Account& account) { return account.rules().has(Feature::kWriterBesideValue); }

}  // namespace

void LastWriters::note(const Touched& touched, Node update, const Account& account,
                       kv::Keyspace& keys) {
  if (touched.writes_all) {
    buckets_.clear();
    if (uses_records()) std::ranges::for_each(records_of_state(), &Records::clear);
    of_all_ = update;
    of_all_changed_ = true;
  }
  // A record costs too much to be written twice.
  std::set<RecordId> done;
  if (uses_records()) done.insert(touched.deletes.begin(), touched.deletes.end());
  for (const RecordId& record : touched.writes) {
    if (uses_records() && !done.insert(record).second) continue;
    if (const MemberUse* use = use_of(record, touched.members);
        use != nullptr && !use->writes_whole) {
      note_members(record, use->writes, update);
    } else {
      note_one(record, update, account, keys);
    }
  }
  if (uses_records() && !touched.deletes.empty()) {
    // The pieces of one update must not all look at the same deletions.
    const bool in_pieces = account.rules().has(Feature::kHistoryInRecords);
    const std::uint64_t from = mix(update + (in_pieces ? touched.deletes.front().hash : 0));
    settle_records(from, kSettledForEach * touched.deletes.size(), account);
  }
  for (const RecordId& record : touched.deletes) note_one(record, update | kDeleted, account, keys);
}

void LastWriters::note_one(const RecordId& record, std::uint64_t by, const Account& account,
                           kv::Keyspace& keys) {
  if (!record.name.empty()) {
    forget_members(record, account);
    erase_unnamed(record.hash);
  } else if (!in_records(record.hash)) {
    return buckets_.put({record.hash, by}, account);
  }
  const std::uint64_t tag = (by & kDeleted) != 0 ? 0 : by + 1;
  if (!uses_tags(account) || !keys.set_tag(record.key, tag) || tag == 0) {
    return put_record({record.hash, by}, record.name);
  }
  present_->erase(key_of_record(record.hash, record.name));
  deleted_->erase(key_of_record(record.hash, record.name));
}

bool LastWriters::may_have_members(const Account& account) const {
  return account.rules().has(Feature::kCollections) && present_->size() > 0;
}

void LastWriters::note_members(const RecordId& record, const std::set<Bytes>& members,
                               Node update) {
  const Bytes name = name_of_members(record);
  MemberWriters writers(present_->get(key_of_record(record.hash, name)).value_or(""));
  writers.note(members, update);
  present_->put(key_of_record(record.hash, name), writers.encode());
}

void LastWriters::forget_members(const RecordId& record, const Account& account) {
  if (!may_have_members(account)) return;
  present_->erase(key_of_record(record.hash, name_of_members(record)));
}

void LastWriters::erase_unnamed(std::uint64_t record) {
  if (!in_records(record)) return buckets_.erase(record);
  if (!present_->erase(key_of_record(record, {}))) deleted_->erase(key_of_record(record, {}));
}

void LastWriters::settle(const Account& account) {
  buckets_.drop_settled(account);
  if (uses_records()) settle_records(0, deleted_->size(), account);
}

void LastWriters::put_record(const LastWrite& one, BytesView name) {
  const bool deletes = (one.by & kDeleted) != 0;
  Bytes value;
  append_u64(value, one.by);
  (deletes ? present_ : deleted_)->erase(key_of_record(one.record, name));
  (deletes ? deleted_ : present_)->put(key_of_record(one.record, name), value);
}

void LastWriters::settle_records(std::uint64_t from, std::uint64_t most, const Account& account) {
  std::vector<std::pair<std::uint64_t, Bytes>> over;
  deleted_->scan(from, [&](RecordKey key) {
    if (LastWrite{0, read_u64(*deleted_->get(key), 0)}.is_over(account))
      over.emplace_back(key.position, key.name);
    return --most > 0;
  });
  for (const auto& [position, name] : over) deleted_->erase({position, name});
}

std::uint64_t LastWriters::unmoved_bytes() const { return buckets_.encoded_bytes(); }

// A bucket is spread over all positions, so each entry costs a leaf.
void LastWriters::move_to_records(std::uint64_t bytes) {
  constexpr std::uint64_t kCostOfEntry = 128;
  const std::uint64_t entries = bytes / kCostOfEntry + (bytes % kCostOfEntry == 0 ? 0 : 1);
  for (const LastWrite& one : buckets_.take(entries)) put_record(one);
}

std::optional<LastWrite> LastWriters::find_record(std::uint64_t record, BytesView name) const {
  auto value = present_->get(key_of_record(record, name));
  if (!value) value = deleted_->get(key_of_record(record, name));
  return value ? std::optional(LastWrite{record, read_u64(*value, 0)}) : std::nullopt;
}

std::optional<LastWrite> LastWriters::find(const RecordId& id) const {
  const std::uint64_t record = id.hash;
  if (!id.name.empty()) {
    if (const auto named = find_record(record, id.name)) return named;
  }
  return in_records(record) ? find_record(record, {}) : buckets_.find(record);
}

// One that is over may have gone already.
std::optional<Node> LastWriters::writer(const RecordId& record, const Account& account,
                                        const Tags& tags) const {
  const std::uint64_t tag = tags(record);
  if (names_writer(tag, account)) return std::max<Node>(writer_with(tag), of_all_.value_or(0));
  if (tag != 0) probe<"tag of an earlier graph ignored">();
  const std::optional<LastWrite> one = find(record);
  return one && !one->is_over(account) ? one->update() : of_all_;
}

std::vector<Node> LastWriters::writers(const std::vector<RecordId>& records,
                                       const MemberUses& members, const Account& account,
                                       const kv::Keyspace& keys, std::size_t most) const {
  if (records.empty()) return {};
  return writers(
      records, members, account,
      [&](const RecordId& record) { return uses_tags(account) ? keys.tag(record.key) : 0; }, most);
}

std::vector<Node> LastWriters::writers(const std::vector<RecordId>& records,
                                       const MemberUses& members, const Account& account,
                                       const Tags& tags, std::size_t most) const {
  std::vector<Node> found;
  for (const RecordId& record : records) {
    const auto update = record.name == kEveryUpdate ? kAnyUpdate : writer(record, account, tags);
    if (update || account.past()) found.push_back(update ? *update : *account.past());
  }
  add_member_writers(records, members, account, found, most);
  return found;
}

void LastWriters::add_member_writers(const std::vector<RecordId>& records,
                                     const MemberUses& members, const Account& account,
                                     std::vector<Node>& found, std::size_t most) const {
  std::set<Node> of_members;
  std::set<BytesView> done;
  for (const RecordId& record : records) {
    if (!may_have_members(account) || record.name.empty() || done.contains(record.name)) continue;
    const auto encoded = present_->get(key_of_record(record.hash, name_of_members(record)));
    if (!encoded) continue;
    done.insert(record.name);
    const MemberUse* use = use_of(record, members);
    if (std::max(of_members.size(), done.size()) > most && (use == nullptr || use->reads_whole)) {
      found.push_back(kAnyUpdate);
      break;
    }
    MemberWriters(*encoded).add_writers(use, of_members);
  }
  found.insert(found.end(), of_members.begin(), of_members.end());
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
}

bool LastWriters::all_before(Node end) const {
  return (!of_all_ || *of_all_ < end) && buckets_.all_before(end);
}

PageChanges LastWriters::collect() {
  PageChanges changes = buckets_.collect();
  if (std::exchange(of_all_changed_, false)) {
    std::optional<Bytes>& encoded = changes[kOfAllPage];
    if (of_all_) append_u64(encoded.emplace(), *of_all_);
  }
  return changes;
}

void LastWriters::mark_all_changed() {
  buckets_.mark_all_changed();
  of_all_changed_ = true;
}

bool LastWriters::load(const std::map<PageKey, Bytes>& pages) {
  buckets_ = {};
  of_all_.reset();
  of_all_changed_ = false;
  return std::ranges::all_of(
      pages, [this](const auto& page) { return load_page(page.first, page.second); });
}

bool LastWriters::load_changes(const PageChanges& pages) {
  return std::ranges::all_of(
      pages, [this](const auto& page) { return load_page(page.first, page.second); });
}

// Accepts only what collect() writes.
bool LastWriters::load_page(PageKey page, std::optional<BytesView> encoded) {
  if (page != kOfAllPage) return buckets_.load(page, encoded);
  of_all_.reset();
  of_all_changed_ = false;
  if (encoded && encoded->size() == 8) of_all_ = read_u64(*encoded, 0);
  return of_all_.has_value() == encoded.has_value();
}

}  // namespace steward::audit
