#include "net/frame_codec.h"

#include <zstd.h>

#include <algorithm>

#include "common/check.h"
#include "wire/limits.h"

namespace steward::net {
namespace {

constexpr int kZstdLevel = 1;
constexpr std::size_t kLeastSavedPart = 16;
// The library also decodes its obsolete formats, which have other numbers.
constexpr BytesView kZstdMagic = "\x28\xb5\x2f\xfd";
// A block of a dozen bytes can make the decoder build its tables again, which takes microseconds.
// The compressor's blocks hold up to 128 KiB.
constexpr std::size_t kLeastMeanBlockBytes = 8 << 10;

std::size_t padded_size(std::size_t zstd_bytes, std::size_t expanded_bytes) {
  return std::max(1 + zstd_bytes, (expanded_bytes + kMaxExpansion - 1) / kMaxExpansion);
}

// Follows the headers (RFC 8878, section 3.1.1) of the Zstandard frame with which `in` begins.
// Returns its length, or nullopt if it is truncated or has too many blocks, a checksum or a
// dictionary.
std::optional<std::size_t> zstd_frame_length(BytesView in, std::size_t expanded_bytes) {
  constexpr std::size_t kBlockHeaderBytes = 3;
  const auto byte = [in](std::size_t at) -> std::size_t {
    return static_cast<unsigned char>(in[at]);
  };
  if (in.size() <= kZstdMagic.size()) return std::nullopt;
  const std::size_t descriptor = byte(kZstdMagic.size());
  if ((descriptor & 0x1fU) != 0) return std::nullopt;
  const bool states_window = (descriptor & 0x20U) == 0;
  const std::size_t size_field_bytes = std::size_t{1} << (descriptor >> 6U);
  std::size_t end = kZstdMagic.size() + 1 + (states_window ? 1U : 0U) + size_field_bytes;
  for (std::size_t left = 2 + expanded_bytes / kLeastMeanBlockBytes; left > 0; --left) {
    if (end + kBlockHeaderBytes > in.size()) return std::nullopt;
    const std::size_t header = byte(end) | byte(end + 1) << 8U | byte(end + 2) << 16U;
    const bool repeats_one_byte = (header >> 1U & 3U) == 1;
    end += kBlockHeaderBytes + (repeats_one_byte ? 1 : header >> 3U);
    const bool is_last = (header & 1U) != 0;
    if (is_last) return end <= in.size() ? std::optional(end) : std::nullopt;
  }
  return std::nullopt;
}

}  // namespace

FrameCodec::FrameCodec()
    : compressor_(ZSTD_createCCtx(), ZSTD_freeCCtx), expander_(ZSTD_createDCtx(), ZSTD_freeDCtx) {
  STEWARD_CHECK(compressor_ != nullptr && expander_ != nullptr);
}

std::shared_ptr<const Bytes> FrameCodec::compress(const std::shared_ptr<const Bytes>& frame) {
  if (frame->size() < kLeastCompressedBytes || frame->size() > limits::kMaxFrameBytes) return frame;
  if (last_frame_.lock() != frame) {
    last_result_ = try_to_compress(*frame);
    last_frame_ = frame;
  }
  return last_result_ ? last_result_ : frame;
}

std::shared_ptr<const Bytes> FrameCodec::try_to_compress(BytesView frame) {
  // The library gives up when its output does not fit.
  Bytes out(frame.size() - frame.size() / kLeastSavedPart, '\0');
  const std::size_t length = ZSTD_compressCCtx(compressor_.get(), out.data() + 1, out.size() - 1,
                                               frame.data(), frame.size(), kZstdLevel);
  if (ZSTD_isError(length) != 0U) return nullptr;
  out.front() = kCompressedTag;
  out.resize(1 + length);
  // Another version of the library must not make a frame that the receiver rejects.
  if (zstd_frame_length(BytesView(out).substr(1), frame.size()) != length) return nullptr;
  out.resize(padded_size(length, frame.size()), '\0');
  out.shrink_to_fit();  // The limit of a peer's queue counts only the size.
  return std::make_shared<const Bytes>(std::move(out));
}

std::optional<Bytes> FrameCodec::expand(BytesView frame) {
  if (!is_compressed(frame) || !frame.substr(1).starts_with(kZstdMagic)) return std::nullopt;
  const BytesView content = frame.substr(1);
  // An error and a missing size are the two largest numbers.
  const auto stated = ZSTD_getFrameContentSize(content.data(), content.size());
  if (stated < kLeastCompressedBytes || stated > limits::kMaxFrameBytes) return std::nullopt;
  const auto size = static_cast<std::size_t>(stated);
  const auto length = zstd_frame_length(content, size);
  if (!length || frame.size() != padded_size(*length, size)) return std::nullopt;
  if (content.find_first_not_of('\0', *length) != BytesView::npos) return std::nullopt;
  // In a single call the result serves as the window, whatever window the frame asks for.
  Bytes out(size, '\0');
  if (ZSTD_decompressDCtx(expander_.get(), out.data(), size, content.data(), *length) != size) {
    return std::nullopt;
  }
  return out;
}

}  // namespace steward::net
