// The elements that a blocking pop has taken, and the requests that put them back
// (docs/protocols/collections.md#returning-elements). It does no I/O. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "service/audit/audit.pb.h"
#include "service/request/key_type.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

// Describes an update whose only command is a blocking pop, and not a move.
struct OrderedPop {
  kv::KeyType type = kv::KeyType::kList;
  bool at_upper_end = false;
  std::optional<std::string> author = {};  // It is set if the update is an audit::Request.
  std::size_t most_elements = 1;
};

class PoppedElements {
 public:
  // Returns nullopt if the pop has taken nothing.
  static std::optional<PoppedElements> in(const Bytes& result, const OrderedPop& pop);

  const Bytes& key() const { return key_; }
  std::size_t size() const { return words_.size() / words_per_element(); }
  std::size_t held_bytes() const { return held_bytes_; }  // It does not shrink.

  // One reply can be larger than a request, so the elements go back in pieces, beginning with the
  // one that was taken last. This is the payload for the next piece.
  Bytes next_request() const;
  // A failure means that the servers have changed nothing, and its message says why.
  Status check_result(const Bytes& result) const;
  // Forgets the next piece, and returns the number of its elements.
  std::size_t drop_piece();

 private:
  std::size_t words_per_element() const { return pop_.type == kv::KeyType::kList ? 1 : 2; }
  void add_words(const kv::Value& value);
  std::size_t start_of_piece() const;

  OrderedPop pop_;
  std::optional<audit::Dependency>
      source_;  // A return rests on the pop, as if it had read that update.
  Bytes key_;
  std::vector<Bytes> words_;  // as in the reply, where a score follows its member
  std::size_t held_bytes_ = 0;
};

}  // namespace steward::gateway
