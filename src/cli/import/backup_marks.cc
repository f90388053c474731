#include "cli/import/backup_marks.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <span>

namespace steward::cli::importing {
namespace {

constexpr BytesView kStartOfEcho = "*2\r\n$4\r\nECHO\r\n$";
constexpr BytesView kChecksumLabel = " sha256=";
constexpr std::size_t kChecksumDigits = 64;
// The checksum covers all of the file except its own digits and the line end after them.
constexpr std::size_t kUncheckedBytes = kChecksumDigits + 2;
constexpr std::size_t kBytesPerChunk = 1 << 20;

// The result is shorter than `size` only at the end of the input.
Result<Bytes> read_range(const RespReader::Input& input, std::uint64_t offset, std::size_t size) {
  Bytes bytes(size, '\0');
  std::size_t filled = 0;
  while (filled < size) {
    const auto read = input(offset + filled, std::span(bytes).subspan(filled));
    if (!read) return read.error();
    if (*read == 0) break;
    filled += *read;
  }
  bytes.resize(filled);
  return bytes;
}

Result<std::string> checksum_of(const RespReader::Input& input, std::uint64_t size) {
  BackupChecksum checksum;
  for (std::uint64_t offset = 0; offset < size; offset += kBytesPerChunk) {
    const auto chunk =
        read_range(input, offset, std::min<std::uint64_t>(kBytesPerChunk, size - offset));
    if (!chunk) return chunk.error();
    checksum.add(*chunk);
  }
  return checksum.finish();
}

}  // namespace

BackupChecksum::BackupChecksum() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  STEWARD_CHECK(context_ != nullptr);
  const int begun = EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr);
  STEWARD_CHECK(begun == 1);
}

void BackupChecksum::add(BytesView bytes) {
  const int added = EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  STEWARD_CHECK(added == 1);
}

std::string BackupChecksum::finish() {
  std::array<unsigned char, kChecksumDigits / 2> digest{};
  const int finished = EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr);
  STEWARD_CHECK(finished == 1);
  return to_hex(Bytes(digest.begin(), digest.end()));
}

Bytes BackupChecksum::trailer(std::uint64_t keys) {
  const std::string words = fmt::format("steward-backup-end keys={}{}", keys, kChecksumLabel);
  const Bytes checked =
      fmt::format("{}{}\r\n{}", kStartOfEcho, words.size() + kChecksumDigits, words);
  add(checked);
  return checked + finish() + "\r\n";
}

Result<BackupState> state_of_backup(const RespReader::Input& input, std::uint64_t size) {
  const auto start = read_range(input, 0, kBackupHeader.size());
  if (!start) return start.error();
  if (!kBackupHeader.starts_with(*start)) {
    const bool is_marked =
        start->starts_with(kStartOfEcho) && start->find("\nsteward-backup-") != Bytes::npos;
    return is_marked ? BackupState::kNewer : BackupState::kUnmarked;
  }
  const std::size_t end_bytes = kChecksumLabel.size() + kUncheckedBytes;
  if (size < end_bytes) return BackupState::kCut;
  const auto end = read_range(input, size - end_bytes, end_bytes);
  if (!end) return end.error();
  if (!end->starts_with(kChecksumLabel)) return BackupState::kCut;
  const auto checksum = checksum_of(input, size - kUncheckedBytes);
  if (!checksum) return checksum.error();
  return end->ends_with(*checksum + "\r\n") ? BackupState::kIntact : BackupState::kDamaged;
}

}  // namespace steward::cli::importing
