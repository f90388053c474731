#include "storage/store_marker.h"

#include "common/bytes.h"
#include "common/features.h"
#include "storage/content_sum.h"

namespace steward::storage {
namespace {

constexpr BytesView kMagic = "steward store ";  // then the format, and the end of a line
constexpr std::size_t kSlotBytes = 36;
constexpr std::size_t kSlotDistance = 4096;  // no sector holds part of both
constexpr std::uint64_t kSlots = 2;
constexpr std::uint64_t kMaxMarkerBytes = 2 * kSlotDistance;

Bytes encode(const StoreMarker::Content& content) {
  Bytes slot(kMagic);
  slot += {static_cast<char>(StoreMarker::kFormat + content.rules), '\n'};
  append_u64(slot, content.store);
  append_u64(slot, content.writes);
  return slot + crc32c(slot);
}

// Or one of ours of which nothing can be recognised.
rocksdb::Status somebody_elses(const std::string& file) {
  return rocksdb::Status::NotFound(file, "is no marker");
}

rocksdb::Status unknown_marker_format(char format) {
  const std::string age = format < StoreMarker::kFormat ? "an older" : "a newer";
  return rocksdb::Status::NotSupported(
      age + " format than this program reads (its format is " + std::to_string(format - '0') +
      ", and this version knows those up to " +
      std::to_string(StoreMarker::kFormat - '0' + kNewestRules) + ")");
}

// Of any format.
bool is_sound(BytesView slot) {
  const std::size_t body = kSlotBytes - 4;
  return slot.size() == kSlotBytes && slot.starts_with(kMagic) &&
         slot.substr(body) == crc32c(slot.substr(0, body));
}

std::uint32_t rules_of(BytesView slot) {
  return static_cast<std::uint32_t>(slot[kMagic.size()] - StoreMarker::kFormat);
}

StoreMarker::Content decode(BytesView slot) {
  const std::size_t start = kMagic.size() + 2;
  return {read_u64(slot, start), read_u64(slot, start + 8), rules_of(slot)};
}

}  // namespace

rocksdb::Status StoreMarker::create(rocksdb::Env& env, const std::string& file,
                                    const Content& content) {
  Bytes bytes = encode(content);
  bytes.resize(kSlotDistance);
  bytes += encode(content);
  return rocksdb::WriteStringToFile(&env, bytes, file, true);
}

rocksdb::Status StoreMarker::read(rocksdb::Env& env, const std::string& file, Content& content) {
  if (const auto exists = env.FileExists(file); !exists.ok()) return exists;
  bool is_directory = false;
  std::uint64_t size = 0;
  if (env.IsDirectory(file, &is_directory).ok() && is_directory) return somebody_elses(file);
  if (env.GetFileSize(file, &size).ok() && size > kMaxMarkerBytes) return somebody_elses(file);
  std::string bytes;
  if (const auto done = rocksdb::ReadFileToString(&env, file, &bytes); !done.ok()) return done;
  std::optional<Content> found;
  for (std::size_t slot = 0; slot < kSlots; ++slot) {
    if (bytes.size() < slot * kSlotDistance) break;
    const auto one = BytesView(bytes).substr(slot * kSlotDistance, kSlotBytes);
    if (!is_sound(one)) continue;
    if (!Rules(rules_of(one)).is_known()) {
      return unknown_marker_format(one[kMagic.size()]);
    }
    const Content content_there = decode(one);
    if (!found || content_there.writes > found->writes) found = content_there;
  }
  if (!found && bytes.find(kMagic) == Bytes::npos) return somebody_elses(file);
  if (!found) return rocksdb::Status::Corruption(file, "fails its checksum");
  content = *found;
  return rocksdb::Status::OK();
}

rocksdb::Status StoreMarker::open(rocksdb::Env& env, const std::string& file,
                                  const Content& content) {
  content_ = content;
  const auto status = env.NewRandomRWFile(file, &file_, rocksdb::EnvOptions());
  return status.ok() ? write_slots() : status;
}

rocksdb::Status StoreMarker::require_rules(std::uint32_t rules) {
  if (Rules(content_.rules).includes(Rules(rules))) return rocksdb::Status::OK();
  content_.rules = rules;
  return write_slots();
}

// One slot is sound and durable whenever the other is written.
rocksdb::Status StoreMarker::write_slots() {
  Bytes buffer(kSlotBytes, '\0');
  rocksdb::Slice second;
  rocksdb::Status status = sync();
  if (status.ok()) status = file_->Read(kSlotDistance, kSlotBytes, &second, buffer.data());
  const std::uint64_t first_written = is_sound(second.ToStringView()) ? 0 : 1;
  for (std::uint64_t turn = 0; turn < kSlots && status.ok(); ++turn) {
    status = write_slot((first_written + turn) % kSlots);
    if (status.ok()) status = sync();
  }
  return status;
}

rocksdb::Status StoreMarker::advance(std::uint64_t writes) {
  content_.writes = writes;
  return write_slot(0);
}

rocksdb::Status StoreMarker::write_slot(std::uint64_t slot) {
  return file_->Write(slot * kSlotDistance, encode(content_));
}

}  // namespace steward::storage
