// A large frame travels between servers in pieces, so that votes need not wait behind it. A piece
// is a frame that begins with a byte with which no envelope does. No I/O.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "common/bytes.h"

namespace steward::net {

inline constexpr std::size_t kPieceBytes = 32 << 10;

bool is_piece(BytesView frame);

// Frames that wait to leave, in order.
class Pieces {
 public:
  void add(std::shared_ptr<const Bytes> frame);
  // The queue must not be empty. A piece is one byte longer than what it carries, and a frame of at
  // most kPieceBytes leaves as it is.
  std::shared_ptr<const Bytes> next();

  bool empty() const { return frames_.empty(); }
  std::size_t frames() const { return frames_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  std::deque<std::shared_ptr<const Bytes>> frames_;
  std::size_t taken_ = 0;  // of the first
  std::size_t bytes_ = 0;
};

// Puts them together. A frame whose sender gives it up is replaced by the next one that begins.
class Assembly {
 public:
  // The frame that this piece completes. Pieces without a beginning, or beyond
  // limits::kMaxFrameBytes, are dropped.
  std::optional<Bytes> add(BytesView piece);

 private:
  std::optional<Bytes> frame_;
};

}  // namespace steward::net
