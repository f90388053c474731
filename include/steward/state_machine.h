// The service that is replicated: what a user of Steward implements. One instance per server,
// called from one thread. Everything must be a function of the calls alone: no clocks, no
// randomness, no addresses, no iteration over hash tables. The server owns it; what it is handed is
// valid during the call; an exception ends the server.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "steward/records.h"

namespace steward {

// The state as pages of bytes under small integer keys. A page is the unit of digests, snapshots
// and state transfer, so a change should touch few pages and pages should stay around 64 KiB or
// less. Keys are below 2^24.
using PageKey = std::uint32_t;

// Changed pages since the last collect(): new contents, or nullopt for a page that is gone.
using PageChanges = std::map<PageKey, std::optional<Bytes>>;

// Who wrote an update, for services that keep account of it.
struct Author {
  BytesView client;  // its public key
  BytesView
      update;  // the bytes that it signed; for one part of a pack their digest, and its number
  bool is_operator = false;
};

// What a service that keeps account of its updates shows of it, for status displays.
struct AccountFigures {
  std::uint64_t updates = 0;
  std::uint64_t suspect = 0;
  std::uint64_t corrupt = 0;
  std::uint64_t marks = 0;
  Bytes digest;  // over the whole account
  std::uint64_t clients_out_of_names = 0;
  std::uint64_t clients_out_of_history = 0;
  std::uint64_t updates_before_history = 0;
  std::uint64_t exposed = 0;
  std::uint64_t next_number = 0;  // of an update; more than `updates` where there are gates
};

// What clients have stored, in bytes, for status displays.
struct MemoryFigures {
  std::uint64_t used = 0;
  std::uint64_t limit = 0;  // 0: none
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // How the services that come with Steward are to compute the state from here on
  // (common/features.h): called first, and later between updates. Others have no rules but their
  // own.
  virtual void set_rules(std::uint32_t /*rules*/) {}

  // Executes one update. Never fails: a malformed payload gets a result that says so. The result
  // is at most 8 MiB. A read on which servers do not agree comes here, too, and an empty payload
  // may: the payload has to say that nothing is to change.
  virtual Bytes apply(BytesView payload) = 0;

  // What servers call; most services do not care whose update it is.
  virtual Bytes apply_from(const Author& /*author*/, BytesView payload) { return apply(payload); }

  // Answers a read without changing anything.
  virtual Bytes query(BytesView payload) const = 0;

  // What servers call, with the public key of who asks; most services do not care.
  virtual Bytes query_from(BytesView /*client*/, BytesView payload) const { return query(payload); }

  // Pages changed since the last call (after load(): none).
  virtual PageChanges collect() = 0;

  // Replaces the whole state. False when the pages make no sense; the state is then undefined.
  virtual bool load(const std::map<PageKey, Bytes>& pages) = 0;

  // Replaces some pages of the state, or drops them (nullopt), and keeps the rest; for servers that
  // were away and have most of the state. False when it did not, with the state undefined: load()
  // then follows.
  virtual bool load_changes(const PageChanges& /*pages*/) { return false; }

  // Number of records, for status displays.
  virtual std::uint64_t size() const = 0;

  virtual std::optional<AccountFigures> account() const { return std::nullopt; }
  virtual MemoryFigures memory() const { return {}; }

  // If the last update was an operator's order: what it did, in a few words for the server's log.
  virtual std::optional<Bytes> take_order() { return std::nullopt; }

  // Whether the update or query that has just been answered was much work, as a function of it and
  // the state alone. Requests that were packed behind it are then left for their client to repeat.
  virtual bool took_long() const { return false; }

  // --- A service may keep some of its state, or all, in Records instead of pages.

  // Called once, as soon as the cluster follows rules 4: in a new one before any update. The
  // service keeps as many copies of `empty` as it needs.
  virtual void use_records(const Records& /*empty*/) {}

  // From then on: those that are part of its state, always in the same order; 256 at most. When the
  // server takes another state it changes them itself, and then loads the pages, if any differ.
  virtual std::vector<Records*> records_of_state() { return {}; }

  // For a service that had pages before: how much it has yet to move from these. While that is more
  // than 0 it is told, after each batch of updates, to move about so many bytes.
  virtual std::uint64_t unmoved_bytes() const { return 0; }
  virtual void move_to_records(std::uint64_t /*bytes*/) {}
};

// Makes one in its first state, each time that it is called.
using NewStateMachine = std::function<std::unique_ptr<StateMachine>()>;

}  // namespace steward
