// The frames that one peer has offered, until they have all their bodies and are delivered.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "net/bodies/body_store.h"

namespace steward::bodies {

class IncompleteFrames {
 public:
  explicit IncompleteFrames(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // Takes the content of an offer, and the bodies that `store` has for it. It drops an offer that
  // is malformed or does not fit, and ignores one that is already waiting.
  void add(BytesView content, BodyStore& store);
  void supply(const BodyPtr& body);
  // Drops the frames that lack this body.
  void give_up(const Name& name);
  void give_up_all();
  // Returns the oldest frame that has all its bodies.
  std::optional<Bytes> take_complete();

  // A missing body is wanted at first. It is taken when it is asked for, and may be deferred
  // before.
  struct Deferred {
    Duration until{0};
    Name name;

    auto operator<=>(const Deferred&) const = default;
  };
  std::optional<Name> take_wanted();  // the oldest
  void want_again(const Name& name);
  void defer(const Name& name, Duration until);
  std::optional<Deferred> first_deferred() const;
  void take_first_deferred() { deferred_.erase(deferred_.begin()); }

  bool empty() const { return frames_.empty(); }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t dropped() const { return dropped_; }
  void check_invariants() const;

 private:
  struct Waiting {
    Bytes content;
    Offer offer;              // It points into `content`.
    std::size_t missing = 0;  // different bodies
  };
  struct Need {
    BodyPtr body;  // null while it is missing
    std::uint64_t place = 0;
    std::set<std::uint64_t> frames;
    Duration deferred_until{0};
  };

  bool fits(const Waiting& frame) const;
  void unlist(const Name& name, const Need& need);
  void remove(std::uint64_t number);

  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;  // Missing bodies count too, so that there is room when they come.
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, Waiting> frames_;
  std::set<BytesView> contents_;
  std::set<std::uint64_t> complete_;
  std::map<Name, Need> needs_;
  std::map<std::uint64_t, Name> wanted_;  // by Need::place
  std::set<Deferred> deferred_;
  std::uint64_t dropped_ = 0;
};

// Whether a map by name has an entry for `body`. It hashes the body only if an entry has its size.
template <class Value>
bool names_body(const std::map<Name, Value>& map, Body& body) {
  const auto size = static_cast<std::uint32_t>(body.bytes().size());
  const auto first = map.lower_bound({size, {}});
  return first != map.end() && first->first.size == size && map.contains(body.name());
}

}  // namespace steward::bodies
