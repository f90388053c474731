// cli/import: a file yields the same keys however it is read, and its pieces are whole and bounded.
// The same bytes also serve as a manifest and as an address.
#include <algorithm>
#include <string>
#include <utility>

#include "cli/import/append_only_files.h"
#include "cli/import/file_walk.h"
#include "cli/import/piece_cutter.h"
#include "cli/import/redis_address.h"
#include "cli/import/stream_part.h"
#include "fuzz/input.h"

using namespace steward;
using namespace steward::cli::importing;

namespace {

Bytes transcript_of(BytesView file, std::size_t at_once) {
  const auto read = [=](std::uint64_t offset, std::span<char> buffer) {
    return Result(file.copy(buffer.data(), std::min(buffer.size(), at_once), offset));
  };
  Bytes transcript = has_writes(read) ? "writes" : "";
  std::uint64_t rank = 0;
  std::int64_t entries = 0;
  const auto visit = [&](const Piece& piece) {
    STEWARD_CHECK(piece.rank == rank && piece.members() > 0 && piece.members() <= kMembersPerPiece);
    STEWARD_CHECK(piece.words.size() % cli::words_per_member(piece.key.type) == 0);
    rank += piece.members();
    if (piece.key.is_stream()) {  // Its size counts only the parts that are entries.
      entries += std::ranges::count_if(
          piece.words, [](const Bytes& word) { return StreamPart::decode(word).is_entry(); });
      STEWARD_CHECK(!piece.is_last || std::cmp_equal(entries, piece.key.size));
    } else {
      STEWARD_CHECK(piece.is_last == (piece.key.is_string() || rank == piece.key.size));
    }
    if (piece.is_last) {
      rank = 0;
      entries = 0;
    }
    append_framed(transcript, piece.key.name);
    append_u64(transcript, piece.key.deadline);
    for (const Bytes& word : piece.words) append_framed(transcript, word);
    return Status();
  };
  Findings findings;
  const Status walked = walk_file({"file", read, {}, 1000}, {visit}, findings);
  STEWARD_CHECK(rank == 0);
  return transcript + findings.obstacles() + (walked ? "" : walked.error().message);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  const std::size_t at_once = 1 + std::size_t{in.u8()} % 64;
  const BytesView text = in.rest();
  STEWARD_CHECK(transcript_of(text, at_once) == transcript_of(text, text.size()));
  if (const auto files = parse_manifest("folder/manifest", text)) {
    STEWARD_CHECK(files->base.parent_path() == "folder");
  }
  if (const auto address = parse_redis_address(text)) {
    STEWARD_CHECK(parse_redis_address(address->name())->host == address->host);
  }
  return 0;
}
