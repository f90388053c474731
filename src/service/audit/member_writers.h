// The last writers of the members of one record, since the record was last written as a whole
// (docs/protocols/collections.md#members-in-the-graph).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "accountability/graph.h"
#include "service/store/touched.h"

namespace steward::audit {

class MemberWriters {
 public:
  using Update = accountability::Node;

  explicit MemberWriters(BytesView encoded);  // An empty one has no writers.
  Bytes encode() const;

  // Adds the writers on which this use depends. Null is a use of the whole record.
  void add_writers(const MemberUse* use, std::set<Update>& found) const;
  // `update` has to depend on the writers that add_writers() gives for writing these members.
  void note(const std::set<Bytes>& members, Update update);

 private:
  struct Group {
    Update writer = 0;
    std::optional<Bytes> only_member;  // if no other one has been written
  };

  std::map<std::uint8_t, Group> groups_;
};

}  // namespace steward::audit
