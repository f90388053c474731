#include "service/request/stream_id.h"

#include <charconv>
#include <string>

namespace steward::kv {
namespace {

constexpr std::size_t kLongestIdText = 127;  // as in Redis

std::optional<std::uint64_t> parse_part_of_id(BytesView text) {
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const bool is_number =
      std::from_chars(text.data(), end, number) == std::from_chars_result{end, {}};
  return is_number ? std::optional(number) : std::nullopt;
}

}  // namespace

std::optional<StreamId> StreamId::parse(BytesView text, std::uint64_t omitted_sequence) {
  if (text.size() > kLongestIdText) return std::nullopt;
  const std::size_t dash = text.find('-');
  const auto time = parse_part_of_id(text.substr(0, dash));
  const auto number =
      dash == BytesView::npos ? omitted_sequence : parse_part_of_id(text.substr(dash + 1));
  return time && number ? std::optional(StreamId{*time, *number}) : std::nullopt;
}

Bytes StreamId::text() const { return std::to_string(ms) + "-" + std::to_string(sequence); }

StreamId StreamId::stored_at(BytesView bytes, std::size_t offset) {
  return {read_u64(bytes, offset), read_u64(bytes, offset + sizeof(std::uint64_t))};
}

Bytes StreamId::stored() const {
  Bytes bytes;
  append_u64(bytes, ms);
  append_u64(bytes, sequence);
  return bytes;
}

std::optional<StreamId> StreamId::next() const {
  if (*this == highest()) return std::nullopt;
  return StreamId{sequence == UINT64_MAX ? ms + 1 : ms, sequence + 1};
}

std::optional<StreamId> StreamId::previous() const {
  if (*this == StreamId()) return std::nullopt;
  return StreamId{sequence == 0 ? ms - 1 : ms, sequence - 1};
}

}  // namespace steward::kv
