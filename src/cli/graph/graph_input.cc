#include "cli/graph/graph_input.h"

#include <fmt/core.h>
#include <lz4frame.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include "common/text_file.h"
#include "process/output.h"

namespace steward::cli {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kChunkBytes = 1 << 20;

// Is given a file piece by piece; false: enough.
using TakePiece = std::function<bool(BytesView)>;

Error damaged(const std::string& path) {
  return {ErrorCode::kCorrupt, path + " is damaged: it cannot be decompressed"};
}

Error packed_otherwise(const std::string& path) {
  return bad_input(path +
                   " is compressed in a way that is not read here: decompress it first, or into a "
                   "pipe (.gz and .lz4 need not be); save a spreadsheet as CSV");
}

class Lz4Reader {
 public:
  Lz4Reader() {
    STEWARD_CHECK(LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION)) == 0U);
  }
  ~Lz4Reader() { LZ4F_freeDecompressionContext(context_); }
  Lz4Reader(const Lz4Reader&) = delete;
  Lz4Reader& operator=(const Lz4Reader&) = delete;

  // False: enough, or damaged.
  bool add(BytesView piece, const TakePiece& take) {
    while (!piece.empty()) {
      std::size_t made = out_.size();
      std::size_t taken = piece.size();
      wanted_ = LZ4F_decompress(context_, out_.data(), &made, piece.data(), &taken, nullptr);
      if (LZ4F_isError(wanted_) != 0U || (made == 0 && taken == 0)) return false;
      piece.remove_prefix(taken);
      if (!take({out_.data(), made})) return wanted_ = 0, false;
    }
    return true;
  }

  bool is_damaged() const { return wanted_ != 0; }

 private:
  LZ4F_dctx* context_ = nullptr;
  Bytes out_ = Bytes(kChunkBytes, '\0');
  std::size_t wanted_ = 0;  // 0: at the end of a frame
};

// zlib reads plain files as they are, too.
Status read_pieces(const std::string& path, const TakePiece& take) {
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> file(
      path == "-" ? gzdopen(dup(STDIN_FILENO), "rb") : gzopen(path.c_str(), "rb"), &gzclose);
  if (file == nullptr) {
    return Error{ErrorCode::kIo,
                 "cannot read " + path + ": " + std::generic_category().message(errno)};
  }
  std::optional<Lz4Reader> lz4;
  Bytes buffer(kChunkBytes, '\0');
  for (bool is_first = true;; is_first = false) {
    const int got = gzread(file.get(), buffer.data(), kChunkBytes);
    if (got < 0) return damaged(path);
    if (got == 0) break;
    const BytesView piece(buffer.data(), static_cast<std::size_t>(got));
    if (is_first && piece.starts_with("\x04\x22\x4d\x18")) lz4.emplace();
    for (const BytesView magic : {"\3757zXZ"sv, "BZh91AY"sv, "\x28\xb5\x2f\xfd"sv, "PK\3\4"sv}) {
      if (is_first && piece.starts_with(magic)) return packed_otherwise(path);
    }
    if (!(lz4 ? lz4->add(piece, take) : take(piece))) break;
  }
  // A file that is cut off reads like one that ends, and says so here only.
  int state = Z_OK;
  gzerror(file.get(), &state);
  if ((state != Z_OK && state != Z_STREAM_END) || (lz4 && lz4->is_damaged())) return damaged(path);
  return {};
}

}  // namespace

Result<Bytes> read_input(const std::string& path, std::uint64_t& room) {
  std::error_code failed;
  const auto status = std::filesystem::status(path, failed);
  if (path != "-" && (!exists(status) || is_directory(status))) {
    return Error{ErrorCode::kNotFound, path + " is not there, or is no file"};
  }
  for (const char* suffix : {".xz", ".bz2", ".zst"}) {
    if (path.ends_with(suffix)) return packed_otherwise(path);
  }
  std::uint64_t size = 0;
  Bytes text;
  // A file is measured first: what is too large takes no memory, and the rest no more than its
  // size.
  if (path != "-" && is_regular_file(status)) {
    const Status read =
        read_pieces(path, [&](BytesView piece) { return (size += piece.size()) <= room; });
    if (!read) return read.error();
    if (size <= room) text.reserve(std::exchange(size, 0));
  }
  if (size == 0) {
    const Status read = read_pieces(path, [&](BytesView piece) {
      if ((size += piece.size()) <= room) text += piece;
      return size <= room;
    });
    if (!read) return read.error();
  }
  if (size > room) {
    return Error{
        ErrorCode::kTooLarge,
        fmt::format("{} holds more text than the {} MiB that there is room for", path, room >> 20)};
  }
  room -= size;
  if (const auto line = first_line_in_windows_1252(text)) {
    process::remark(
        "warning: {}:{}: bytes that are not UTF-8 are read as Windows-1252, here and below: if "
        "the file has another encoding, save it as UTF-8\n",
        path, *line);
  }
  return decode_text(std::move(text));
}

}  // namespace steward::cli
