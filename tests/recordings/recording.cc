#include "recordings/recording.h"

#include <zstd.h>

#include <fstream>
#include <iterator>

#include "common/byte_reader.h"

namespace steward::recordings {
namespace {

constexpr int kCompressionLevel = 19;
constexpr std::size_t kMaxFileBytes = 64 << 20;  // after decompression

template <class Item, class Append>
void append_list(Bytes& out, const std::vector<Item>& items, Append append) {
  append_u32(out, static_cast<std::uint32_t>(items.size()));
  for (const Item& item : items) append(out, item);
}

template <class Read>
auto read_list(ByteReader& in, Read read) {
  std::vector<decltype(read(in))> items;
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) items.push_back(read(in));
  return items;
}

void append_answer(Bytes& out, const Answer& answer) {
  append_u64(out, answer.session);
  append_u32(out, answer.outcome);
  append_framed(out, answer.result);
}

Bytes read_bytes(ByteReader& in) { return Bytes(in.framed()); }

Answer read_answer(ByteReader& in) { return {in.u64(), in.u32(), read_bytes(in)}; }

void append_batch(Bytes& out, const Batch& batch) {
  append_list(out, batch.updates, append_framed);
  append_list(out, batch.outcome.answers, append_answer);
  append_framed(out, batch.outcome.digest);
  append_u8(out, batch.outcome.is_compared ? 1 : 0);
}

Batch read_batch(ByteReader& in) {
  return {read_list(in, read_bytes), {read_list(in, read_answer), read_bytes(in), in.u8() != 0}};
}

void append_recording(Bytes& out, const Recording& recording) {
  append_framed(out, recording.name);
  append_u8(out, recording.settings.has_graph ? 1 : 0);
  append_u64(out, recording.settings.history);
  append_u64(out, recording.settings.memory_bytes);
  append_u32(out, recording.settings.operators_needed);
  append_list(out, recording.batches, append_batch);
}

Recording read_recording(ByteReader& in) {
  return {read_bytes(in), {in.u8() != 0, in.u64(), in.u64(), in.u32()}, read_list(in, read_batch)};
}

}  // namespace

std::string path_of(const std::string& folder, Rules version) {
  return folder + "/version-" + std::to_string(version.number()) + ".zst";
}

Status write_recordings(const std::string& path, const std::vector<Recording>& recordings) {
  Bytes plain;
  append_list(plain, recordings, append_recording);
  Bytes packed(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size =
      ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), kCompressionLevel);
  if (ZSTD_isError(size) != 0) return bad_input(path + ": " + ZSTD_getErrorName(size));
  std::ofstream file(path, std::ios::binary);
  file << BytesView(packed).substr(0, size) << std::flush;
  if (!file) return bad_input(path + " cannot be written");
  return {};
}

Result<std::vector<Recording>> read_recordings(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return bad_input(path + " is missing: tests/recordings/README.md says how to make it");
  const Bytes packed(std::istreambuf_iterator<char>(file), {});
  const Error damaged = bad_input(path + " is damaged: restore it from git");
  const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size > kMaxFileBytes) return damaged;
  Bytes plain(size, '\0');
  if (ZSTD_decompress(plain.data(), size, packed.data(), packed.size()) != size) return damaged;
  ByteReader in(plain);
  std::vector<Recording> recordings = read_list(in, read_recording);
  if (!in.at_end()) return damaged;
  return recordings;
}

}  // namespace steward::recordings
