// Reads the value of one key in pages, each with the key's deadline. It does no I/O.
//
// The pages of a hash, set or sorted set hold every member that exists throughout. A list has no
// cursor, so its pages overlap, which shows whether its elements have moved to other ranks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <utility>
#include <vector>

#include "cli/import/stream_reader.h"
#include "common/bytes.h"
#include "common/result.h"
#include "service/request/key_type.h"
#include "service/request/kv.pb.h"

namespace steward::cli {

struct ValuePage {
  enum class Kind {
    kMore,     // Ask again. There may be no words.
    kLast,     // The value is complete.
    kGone,     // The key does not exist any more.
    kChanged,  // The key has changed so much that the earlier pages are void.
  };
  Kind kind = Kind::kMore;
  std::vector<Bytes> words = {};  // as CommandFile takes them
  std::int64_t deadline = 0;
};

class ValueReader {
 public:
  ValueReader(Bytes key, kv::KeyType type, std::size_t members_per_page)
      : key_(std::move(key)), type_(type), most_(members_per_page), count_(members_per_page) {
    if (type == kv::KeyType::kStream) stream_.emplace(key_);
  }

  const Bytes& key() const { return key_; }
  kv::KeyType type() const { return type_; }

  // Adds two commands. `take` finds their replies from the index `first` on, which must exist.
  void ask(kv::Request& request) const;
  Result<ValuePage> take(const kv::Response& response, int first);

 private:
  Status take_scan(const kv::Value& reply, ValuePage& page);
  Status take_range(const kv::Value& reply, ValuePage& page);
  Status take_parts(const kv::Value& reply, ValuePage& page);
  Status take_value(const kv::Value& reply, ValuePage& page);

  Bytes key_;
  kv::KeyType type_;
  std::size_t most_;
  std::size_t count_;  // It shrinks when a page is too large.
  Bytes cursor_ = "0";
  std::size_t rank_ = 0;        // of the next element of a list
  std::vector<Bytes> overlap_;  // the elements just before that
  std::optional<importing::StreamReader> stream_;
};

void add_command(kv::Request& request, std::initializer_list<BytesView> words);
Error senseless_answer();
Error error_in_answer(const kv::Value& reply);

}  // namespace steward::cli
