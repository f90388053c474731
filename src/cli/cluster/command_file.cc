#include "cli/cluster/command_file.h"

#include <fmt/core.h>

#include <string>
#include <utility>

#include "cli/import/stream_part.h"
#include "gateway/resp.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

// A command ends once it reaches either size, which keeps it within the limits on work and
// requests.
constexpr std::size_t kWordsPerCommand = 512;
constexpr std::size_t kBytesPerCommand = 64 << 10;

}  // namespace

CommandFile::CommandFile(std::FILE* out) : out_(out) { append(importing::kBackupHeader); }

// The backups of release 0.5 and earlier begin with a key.
bool CommandFile::can_begin_with(BytesView start) {
  return start.starts_with(importing::kBackupHeader) || start.starts_with("*3\r\n$3\r\nSET\r\n") ||
         start.starts_with("*5\r\n$3\r\nSET\r\n") || start.starts_with("*2\r\n$3\r\nDEL\r\n");
}

void CommandFile::put_string(BytesView key, BytesView value, std::int64_t deadline) {
  if (deadline > 0) {
    write({"SET", key, value, "PXAT", std::to_string(deadline)});
  } else {
    write({"SET", key, value});
  }
  ++keys_;
}

void CommandFile::add_members(BytesView key, kv::KeyType type, std::span<const Bytes> words) {
  if (temporary_key_.empty() && !words.empty()) {
    temporary_key_ = key.substr(0, limits::kMaxKeyBytes - kTemporaryKeySuffix.size());
    temporary_key_ += kTemporaryKeySuffix;
    write({"DEL", temporary_key_});
  }
  if (type == kv::KeyType::kStream) {
    for (const Bytes& word : words) {
      const kv::Command part = importing::StreamPart::decode(word).command_on(temporary_key_);
      write({part.args().begin(), part.args().end()});
    }
    return;
  }
  const std::size_t width = words_per_member(type);
  while (!words.empty()) {
    std::vector<BytesView> command = {command_that_adds(type), temporary_key_};
    std::size_t bytes = 0;
    while (!words.empty() && command.size() < kWordsPerCommand && bytes < kBytesPerCommand) {
      for (const Bytes& word : words.first(width)) bytes += command.emplace_back(word).size();
      if (type == kv::KeyType::kSortedSet) std::swap(command.back(), command[command.size() - 2]);
      words = words.subspan(width);
    }
    write(command);
  }
}

void CommandFile::finish_collection(BytesView key, std::int64_t deadline) {
  if (temporary_key_.empty()) return;
  write({"RENAME", std::exchange(temporary_key_, {}), key});
  if (deadline > 0) write({"PEXPIREAT", key, std::to_string(deadline)});
  ++keys_;
}

void CommandFile::abandon_collection() {
  if (!temporary_key_.empty()) write({"DEL", std::exchange(temporary_key_, {})});
}

void CommandFile::finish() { fmt::print(out_, "{}", checksum_.trailer(keys_)); }

void CommandFile::write(const std::vector<BytesView>& words) {
  Bytes command;
  gateway::write_array_header(words.size(), command);
  for (const BytesView word : words) gateway::write_bulk(word, command);
  append(command);
}

void CommandFile::append(BytesView bytes) {
  checksum_.add(bytes);
  fmt::print(out_, "{}", bytes);
}

}  // namespace steward::cli
