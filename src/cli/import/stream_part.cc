#include "cli/import/stream_part.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>

#include "common/check.h"
#include "service/request/stream_id.h"
#include "service/request/stream_read.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::cli::importing {

StreamPart StreamPart::decode(BytesView word) {
  kv::Command command;
  const bool is_parsed = command.ParseFromArray(word.data(), static_cast<int>(word.size()));
  STEWARD_CHECK(is_parsed);
  return StreamPart(std::move(command));
}

Bytes StreamPart::encode() const { return StreamPart(*this).command_on({}).SerializeAsString(); }

kv::Command StreamPart::command_on(BytesView key) && {
  command_.set_args(position_of_key(), Bytes(key));
  return std::move(command_);
}

bool StreamPart::is_entry() const {
  return command_.args(0) == "xadd" && kv::StreamId::parse(command_.args(2)).has_value();
}

bool StreamPart::rebuilds(BytesView key) const {
  const Bytes& name = command_.args(0);
  const int words = command_.args_size();
  if (command_.args(position_of_key()) != key) return false;
  if (is_entry()) return words > kFirstField && (words % 2 == 1 || is_too_large());
  // An empty stream begins with an entry that is trimmed at once.
  if (name == "xadd") {
    return words == 7 && kv::lower_case(command_.args(2)) == "maxlen" && command_.args(3) == "0";
  }
  if (name == "xgroup") {
    return words >= 5 && kv::has_word("create createconsumer", kv::lower_case(command_.args(1)));
  }
  return name == "xsetid" || (name == "xclaim" && words >= 6);
}

// It counts as the store does, where each field and value follows its length.
bool StreamPart::is_too_large() const {
  std::size_t bytes = 0;
  for (int i = kFirstField; i < command_.args_size(); ++i) {
    const std::size_t length = command_.args(i).size();
    bytes += google::protobuf::io::CodedOutputStream::VarintSize64(length) + length;
  }
  return bytes > limits::kMaxValueBytes ||
         command_.args_size() - kFirstField > 2 * kv::kMaxFieldsOfEntry;
}

bool StreamPart::has_long_name() const {
  return !is_entry() && std::ranges::any_of(command_.args(), [](const Bytes& word) {
    return word.size() > limits::kMaxKeyBytes;
  });
}

}  // namespace steward::cli::importing
