// A map from keys to values that lies on the server's disk, for services whose state outgrows
// memory (StateMachine::use_records). The server digests, stores and transfers it; a change costs
// about the same however many records there are. A copy costs nothing, and goes its own way.
//
// For the service's thread only. Where the disk fails a call throws: let that pass. The server then
// stops, or repairs the records and goes on with a new instance of the service.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "common/bytes.h"

namespace steward {
namespace records {
class Tree;
}

// Records are ordered by position, then by name. Positions have to be spread evenly, as by a hash:
// records that share one are read and written together.
struct RecordKey {
  std::uint64_t position = 0;
  BytesView name;

  static RecordKey of(BytesView name);  // at a position that follows from its digest
  auto operator<=>(const RecordKey&) const = default;
};

class Records {
 public:
  static constexpr std::size_t kMaxBytes = 4 << 20;  // of a name with its value; more aborts

  static Records in_memory();  // for tests of a service; never gives memory back
  explicit Records(const records::Tree& tree);
  Records(const Records& other);
  Records& operator=(const Records& other);
  ~Records();

  std::optional<Bytes> get(RecordKey key) const;
  // Reads only this part of the value. It is cut short where the value ends.
  std::optional<Bytes> get(RecordKey key, std::size_t offset, std::size_t count) const;
  std::optional<std::size_t> length(RecordKey key) const;  // of its value, which is not read

  // In order from this position on, until `visit` gives false. It changes nothing here.
  void scan(std::uint64_t from, const std::function<bool(RecordKey)>& visit) const;

  void put(RecordKey key, BytesView value);
  void append(RecordKey key, BytesView suffix);  // costs what is added, not what is there
  bool erase(RecordKey key);                     // whether it was there
  void clear();

  // A record can carry a number beside its value, such as a version. It is 0 in a new record or a
  // missing one, put and append keep it, and it is part of the digest but not of bytes().
  std::uint64_t tag(RecordKey key) const;
  bool set_tag(RecordKey key, std::uint64_t tag);  // false: there is no such record

  std::uint64_t size() const;
  std::uint64_t bytes() const;  // of names and values
  Bytes digest() const;         // equal for equal contents, whatever their history

  records::Tree& tree() { return *tree_; }  // the server's

 private:
  const std::unique_ptr<records::Tree> tree_;
};

}  // namespace steward
