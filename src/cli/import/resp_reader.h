// Reads RESP2 one element at a time. Unlike the gateway's parser, it never holds a whole command or
// reply, which may be of any size here.
//
// The first failure is kept, and all later calls return empty results. A loop over an announced
// number of elements must therefore also test ok().
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "common/bytes.h"
#include "common/result.h"
#include "service/request/kv.pb.h"
#include "wire/limits.h"

namespace steward::cli::importing {

class RespReader {
 public:
  // Fills some of the buffer with the bytes from the offset on, and returns 0 only at the end.
  using Input = std::function<Result<std::size_t>(std::uint64_t offset, std::span<char> buffer)>;

  explicit RespReader(Input input) : input_(std::move(input)) {}

  bool ok() const { return status_.ok(); }
  const Status& status() const { return status_; }
  void fail(Error error);

  std::uint64_t offset() const { return start_ + next_; }
  bool has_met_end() const { return has_met_end_; }  // It refers to the last read of the input.
  void seek(std::uint64_t offset);                   // only for files

  std::optional<char> peek();  // It is nullopt at the end.
  std::string line();          // without its end, which may lack the carriage return

  // These fail on any other element, and quote it if it is an error reply.
  std::uint64_t array();
  std::int64_t integer() { return number(':'); }
  std::string simple() { return header('+'); }
  // Of a string that exceeds `limit`, these return one byte more than that.
  std::optional<Bytes> bulk_or_null(std::size_t limit = limits::kMaxValueBytes);
  Bytes bulk(std::size_t limit = limits::kMaxValueBytes);
  // It holds a whole reply, which may be an error. It fails on one that is huge or deeply nested.
  kv::Value value();

 private:
  BytesView available();  // It fails at the end.
  std::string raw_line();
  std::string header(char type);
  std::int64_t number(char type);
  void fill(kv::Value& value, int depth, std::size_t& room);

  const Input input_;
  Bytes buffer_ = Bytes(64 << 10, '\0');
  std::uint64_t start_ = 0;  // the offset of the buffer
  std::size_t filled_ = 0;
  std::size_t next_ = 0;
  bool has_met_end_ = false;
  Status status_;
};

}  // namespace steward::cli::importing
