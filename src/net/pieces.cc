#include "net/pieces.h"

#include <utility>

#include "wire/limits.h"

namespace steward::net {
namespace {

constexpr char kFirstPiece = 1;
constexpr char kMiddlePiece = 2;
constexpr char kLastPiece = 3;

}  // namespace

bool is_piece(BytesView frame) {
  return !frame.empty() && frame.front() >= kFirstPiece && frame.front() <= kLastPiece;
}

void Pieces::add(std::shared_ptr<const Bytes> frame) {
  bytes_ += frame->size();
  frames_.push_back(std::move(frame));
}

std::shared_ptr<const Bytes> Pieces::next() {
  if (frames_.front()->size() <= kPieceBytes) {
    auto whole = std::move(frames_.front());
    frames_.pop_front();
    bytes_ -= whole->size();
    return whole;
  }
  const BytesView rest = BytesView(*frames_.front()).substr(taken_);
  const bool last = rest.size() <= kPieceBytes;
  const char later = last ? kLastPiece : kMiddlePiece;
  auto piece = std::make_shared<Bytes>(1, taken_ == 0 ? kFirstPiece : later);
  piece->append(rest.substr(0, kPieceBytes));
  bytes_ -= piece->size() - 1;
  taken_ = last ? 0 : taken_ + kPieceBytes;
  if (last) frames_.pop_front();
  return piece;
}

std::optional<Bytes> Assembly::add(BytesView piece) {
  if (piece.front() == kFirstPiece) frame_.emplace();
  if (frame_ && frame_->size() + piece.size() - 1 > limits::kMaxFrameBytes) frame_.reset();
  if (!frame_) return std::nullopt;
  frame_->append(piece.substr(1));
  return piece.front() == kLastPiece ? std::exchange(frame_, std::nullopt) : std::nullopt;
}

}  // namespace steward::net
