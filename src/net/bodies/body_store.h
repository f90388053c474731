// The bodies that a server holds in memory, which can be found by their content or their name.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "net/bodies/messages.h"

namespace steward::bodies {

class Body {
 public:
  // What this server has done with the body towards one peer.
  struct Copy {
    std::uint64_t position = 0;  // in all that was sent to the peer, or 0 if it never was sent
    bool is_offered = false;     // The peer may ask for one copy.
  };

  Body(BytesView bytes, Duration now) : bytes_(bytes), known_since_(now) {}

  BytesView bytes() const { return bytes_; }
  Duration known_since() const { return known_since_; }
  // The first call computes the digest. A body that crosses a quick link once never needs one.
  const Name& name();
  std::map<ServerId, Copy>& copies() { return copies_; }

 private:
  const Bytes bytes_;
  const Duration known_since_;
  std::optional<Name> name_;
  std::map<ServerId, Copy> copies_;
};
using BodyPtr = std::shared_ptr<Body>;

// Each server has an account of bodies. Beyond the limit, the largest account loses its oldest
// body, which stays if another account has it. A peer that floods the shelf therefore cannot take
// more than an equal share from the others.
class BodyShelf {
 public:
  explicit BodyShelf(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // The body becomes the newest of the account.
  void put(const BodyPtr& body, ServerId account);

  // Both return null if the body is not here. The second hashes bodies of the same size.
  BodyPtr find(BytesView bytes) const;
  BodyPtr find(const Name& name);

  void check_invariants() const;

 private:
  struct Entry {
    BodyPtr body;
    std::uint64_t first_stamp = 0;
    std::map<ServerId, std::uint64_t> stamps;  // in the accounts that have it
  };
  struct Account {
    std::size_t bytes = 0;
    std::map<std::uint64_t, BytesView> by_stamp;
  };
  // Equal bodies are mostly the same object, and are then not compared byte by byte.
  struct ByContent {
    bool operator()(BytesView a, BytesView b) const {
      return a.size() == b.size() ? a.data() != b.data() && a < b : a.size() < b.size();
    }
  };

  void drop_oldest(ServerId id, Account& account);

  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::uint64_t last_stamp_ = 0;
  std::map<BytesView, Entry, ByContent> entries_;
  std::map<ServerId, Account> accounts_;
  // Each entry is in one of these two. The key of the second is its size and first stamp.
  std::map<Name, BodyPtr> named_;
  std::map<std::pair<std::size_t, std::uint64_t>, BodyPtr> unnamed_;
};

// The bodies on offer have a shelf of their own, so that no incoming traffic displaces them.
class BodyStore {
 public:
  explicit BodyStore(std::size_t shelf_bytes) : seen_(shelf_bytes), offered_(shelf_bytes) {}

  // Copies `bytes` unless the store has them.
  BodyPtr add(Duration now, BytesView bytes, ServerId from);
  void put_on_offer(const BodyPtr& body, ServerId to) { offered_.put(body, to); }

  BodyPtr find(const Name& name);
  BodyPtr find_offered(const Name& name) { return offered_.find(name); }

  void check_invariants() const;

 private:
  BodyShelf seen_;
  BodyShelf offered_;
};

}  // namespace steward::bodies
