#include "service/exchange/keys_in_pieces.h"

#include "service/request/reply.h"
#include "wire/limits.h"

namespace steward::kv {

// The service ends each piece by its own limits on work and size.
Command KeysInPieces::next_command() const {
  Command command;
  for (const Bytes& word :
       {Bytes("scan"), cursor_, Bytes("match"), pattern_, Bytes("count"), Bytes("1000000")}) {
    command.add_args(word);
  }
  return command;
}

std::optional<Value> KeysInPieces::take(const Value& reply) {
  if (reply.array().values_size() != 2) return reply;
  cursor_ = reply.array().values(0).bulk();
  const Values& found = reply.array().values(1).array();
  encoded_bytes_ += found.ByteSizeLong();
  keys_.MergeFrom(found);
  Value whole;
  if (encoded_bytes_ > limits::kMaxServiceResultBytes) {
    set_error(whole, kReplyTooLarge);
    return whole;
  }
  if (cursor_ != "0") return std::nullopt;
  whole.mutable_array()->Swap(&keys_);
  return whole;
}

std::size_t KeysInPieces::held_bytes() const {
  constexpr std::size_t kKeyOverhead = sizeof(Value) + sizeof(Bytes);
  return encoded_bytes_ + static_cast<std::size_t>(keys_.values_size()) * kKeyOverhead;
}

}  // namespace steward::kv
