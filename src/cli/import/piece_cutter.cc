#include "cli/import/piece_cutter.h"

#include <utility>

#include "cli/import/stream_part.h"
#include "service/request/scores.h"
#include "wire/limits.h"

namespace steward::cli::importing {

void PieceCutter::begin(Key key) {
  piece_ = {.key = std::move(key)};
  has_obstacle_ = false;
  const Bytes& name = piece_.key.name;
  is_omitted_ = name == kFenceKey || name.starts_with(kBuildingPrefix);
  if (is_omitted_) findings_.add(Finding::kOwnKey, in_quotes(name));
  if (name.size() > limits::kMaxKeyBytes) object(Finding::kLongKey);
  if (piece_.key.is_string() && piece_.key.size > limits::kMaxValueBytes) {
    object(Finding::kLargeValue);
  }
}

void PieceCutter::add(Bytes word) {
  if (is_omitted_) return;
  const bool begins_member = piece_.words.size() % words_per_member(piece_.key.type) == 0;
  if (begins_member && (piece_.members() >= kMembersPerPiece || piece_.bytes >= kBytesPerPiece)) {
    Piece next{.key = piece_.key, .rank = piece_.rank + piece_.members()};
    deliver();
    piece_ = std::move(next);
  }
  if (piece_.key.is_stream()) {
    const StreamPart part = StreamPart::decode(word);
    if (part.has_long_name()) object(Finding::kLongKey);
    if (part.is_too_large()) object(Finding::kLargeValue);
  } else if (word.size() > limits::kMaxValueBytes) {
    object(Finding::kLargeValue);
  }
  if (!begins_member && piece_.key.type == kv::KeyType::kSortedSet && !kv::parse_score(word)) {
    object(Finding::kBadScore);
  }
  piece_.bytes += word.size();
  piece_.words.push_back(std::move(word));
}

void PieceCutter::end() {
  piece_.is_last = true;
  if (!piece_.words.empty()) deliver();
}

void PieceCutter::object(Finding obstacle) {
  if (!std::exchange(has_obstacle_, true)) findings_.add(obstacle, in_quotes(piece_.key.name));
}

void PieceCutter::deliver() {
  piece_.position = std::exchange(position_, std::nullopt);
  if (status_) status_ = walk_.visit(std::exchange(piece_, {}));
}

}  // namespace steward::cli::importing
