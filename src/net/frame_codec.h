// Compresses single frames for the links between sites (docs/protocols/bodies.md#compression). A
// compressed frame is kCompressedTag, one Zstandard frame that states its size, and as many zero
// bytes as kMaxExpansion requires. Real servers and the simulator share this class.
//
// It has no I/O and no clock, and is not thread-safe. A result depends only on the argument and on
// the version of the library.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "common/bytes.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace steward::net {

// Compressed frames begin with this byte, and no envelope does.
inline constexpr char kCompressedTag = 5;
inline bool is_compressed(BytesView frame) { return frame.starts_with(kCompressedTag); }

// A smaller frame consists mostly of signatures and digests, and travels as it is.
inline constexpr std::size_t kLeastCompressedBytes = 512;
// A peer has to send one byte for so many that it makes this server allocate, hash and parse.
inline constexpr std::size_t kMaxExpansion = 16;

class FrameCodec {
 public:
  FrameCodec();

  // Returns `frame` itself unless compression saves a sixteenth of it. Consecutive calls with the
  // same pointer share one result, so a broadcast is compressed once.
  std::shared_ptr<const Bytes> compress(const std::shared_ptr<const Bytes>& frame);

  // Takes untrusted bytes, and returns nullopt if they are malformed. It allocates only the result,
  // after it has checked that size against limits::kMaxFrameBytes and kMaxExpansion.
  std::optional<Bytes> expand(BytesView frame);

 private:
  // Returns null if the frame is to travel as it is.
  std::shared_ptr<const Bytes> try_to_compress(BytesView frame);

  std::unique_ptr<ZSTD_CCtx_s, std::size_t (*)(ZSTD_CCtx_s*)> compressor_;
  std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> expander_;
  std::weak_ptr<const Bytes> last_frame_;
  std::shared_ptr<const Bytes> last_result_;  // of try_to_compress
};

}  // namespace steward::net
