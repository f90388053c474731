#include "server/state/backup/restore_steps.h"

#include <string>
#include <utility>

#include "server/state/backup/restore.h"
#include "server/state/page_keys.h"

namespace steward::state {
namespace {

constexpr std::size_t kBytesBesideContent = 48;  // of a record or piece in a step, at most

}  // namespace

Status check_snapshot_version(Rules version) {
  if (!version.is_known()) return bad_input("the snapshot needs a newer release of Steward");
  if (version.has(Feature::kRestore)) return {};
  return bad_input("a state below cluster version " +
                   std::to_string(Rules::first_with(Feature::kRestore).number()) +
                   " has no snapshots: copy the data directory of a stopped server instead, or "
                   "save its keys with `steward backup --data`");
}

RestoreSteps::RestoreSteps(const crypto::Digest& snapshot, Bytes hash_key, std::size_t step_bytes)
    : step_bytes_(step_bytes), id_(snapshot.str()), hash_key_(std::move(hash_key)) {
  append_u64(id_, step_bytes);
}

SnapshotWalk::Visitor RestoreSteps::visitor() {
  return {{},
          [this](PageKey key, BytesView content) { add_page(key, content); },
          [this](std::uint8_t tree, RecordKey key, std::uint64_t tag, BytesView value) {
            add_record(tree, key, tag, value);
          }};
}

void RestoreSteps::add_page(PageKey key, BytesView content) {
  wire::RestoreProgress earlier;
  if (key == kRestorePage && earlier.ParseFromString(Bytes(content)) &&
      !earlier.hash_key().empty()) {
    hash_key_ = earlier.hash_key();
  }
  if (group_of(key) != kRecordsGroup && key < kServicePages) return;
  digest_ = fold_page(digest_, key, content);
  if (key < kServicePages) return;
  for (std::uint32_t number = 0; number == 0 || !content.empty(); ++number) {
    wire::RestorePiece& piece = *open_.add_pieces();
    piece.set_page(key - kServicePages);
    piece.set_number(number);
    piece.set_content(Bytes(content.substr(0, step_bytes_)));
    content.remove_prefix(piece.content().size());
    count(piece.content().size());
  }
}

void RestoreSteps::add_record(std::uint8_t tree, RecordKey key, std::uint64_t tag,
                              BytesView value) {
  for (bool is_first = true; is_first || !value.empty(); is_first = false) {
    wire::RestoreRecord& record = *open_.add_records();
    record.set_tree(tree);
    record.set_position(key.position);
    record.set_name(Bytes(key.name));
    record.set_value(Bytes(value.substr(0, step_bytes_)));
    record.set_tag(tag);
    record.set_appends(!is_first);
    value.remove_prefix(record.value().size());
    count(key.name.size() + record.value().size());
  }
}

void RestoreSteps::count(std::size_t bytes) {
  open_bytes_ += bytes + kBytesBesideContent;
  if (open_bytes_ >= step_bytes_) close_step();
}

void RestoreSteps::close_step() {
  open_.set_id(id_);
  open_.set_number(made_++);
  ready_.push_back(std::exchange(open_, {}));
  open_bytes_ = 0;
}

void RestoreSteps::finish() {
  open_.mutable_end()->set_digest(digest_.str());
  open_.mutable_end()->set_hash_key(hash_key_);
  close_step();
}

}  // namespace steward::state
