// A cluster as a program sees it, without a gateway: requests are signed here, and an answer is
// handed on only when f+1 servers of the site have given it. With `cross_site_answers` in the
// cluster file, F+1 sites must have given it in that way. Link to steward::client.
//
// A Client owns one thread and its connections, which it makes and mends by itself. All its
// functions may be called from any thread; none throws.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"

namespace steward {

struct ClientOptions {
  std::string cluster = {};      // path of the cluster file
  std::string keys = {};         // the client's folder from the key ceremony
  std::string name = {};         // of the client
  SiteId site = 0;               // whose servers are asked first
  std::string secret_file = {};  // with the passphrase, or the keyfile, of a protected key
  Duration deadline = 60s;       // of each request
  bool group_keys = false;       // accepts secret files as --group-keys does (docs/keys.md)
  // Reads are then answered within the site. They are faster and go on in a partition, but can miss
  // the writes of other clients. Otherwise they are linearizable.
  bool local_reads = false;
};

// What the key-value store answers to a command, as in RESP2: a score is a text, and the fields of
// a hash alternate with their values in one list.
struct CommandReply {
  enum class Kind { kNull, kText, kInteger, kList };
  Kind kind = Kind::kNull;
  Bytes text = {};
  std::int64_t integer = 0;
  std::vector<CommandReply> list = {};
};

// A change of a watched key. A key that expires is deleted, and kFlushed deletes all keys.
// A kPut has no value after a change of a hash, set, list or sorted set, or after an APPEND to a
// long string: read the key. A collection that loses its last member is deleted.
struct KeyChange {
  enum class Kind { kPut, kDeleted, kFlushed };
  Kind kind = Kind::kPut;
  Bytes key = {};
  std::optional<Bytes> value = {};
  std::uint64_t position = 0;  // A watch that resumes from here gets the changes after this.
};

class WatchState;

// The handle of Client::watch. Any thread may use or destroy it, also within a callback and after
// the Client is gone.
class Watch {
 public:
  // It is called on the client's thread, possibly before Client::watch has returned. It must not
  // throw, block, or destroy the client. An error is its last call.
  using Callback = std::function<void(Result<KeyChange>)>;

  Watch(Watch&&) noexcept;
  Watch& operator=(Watch&&) noexcept;  // It cancels the watch that it replaces.
  ~Watch();                            // It cancels the watch.

  // No callback begins after this. It waits for one that runs on another thread, so do not hold a
  // lock that the callback takes.
  void cancel();
  // The callback has returned for all changes before this position. It also advances while only
  // other messages are logged, so it stays resumable for longer than that of the last change.
  std::uint64_t position() const;
  // When the client sent the latest renewal of this watch that the cluster has answered. It sends
  // one every 5 s, so a much older time means that the cluster is out of reach, and that changes
  // may be outstanding. The time stops advancing when the watch ends.
  std::chrono::steady_clock::time_point confirmed_at() const;

 private:
  friend class Client;
  explicit Watch(std::shared_ptr<WatchState> state);
  std::shared_ptr<WatchState> state_;
};

// Errors of requests:
//   kUnknown      an update may have been executed, or may be yet: read before repeating it
//   kUnavailable  nothing was done: the deadline has passed, or over 1,000 requests are under way
//   kTooLarge     nothing was done: a request has at most 1,984 KiB
//   kPermission   nothing was done: an operator has disabled this client's key
//   kBadInput     a command has failed; the message is Redis', such as NOPERM under a rule
// Requests that are under way together have no order. A read sees every update that had completed
// anywhere when it began, or with `local_reads` all that this client was told. An update that has
// failed is executed within a few seconds or never, unless the whole cluster has stalled.
class Client {
 public:
  // Called exactly once, on the client's thread. It must not throw, block, or destroy the client.
  template <class Value>
  using Done = std::function<void(Result<Value>)>;

  // Fails for files that are missing or wrong, not for servers that are down.
  static Result<Client> open(const ClientOptions& options);

  Client(Client&&) noexcept;  // neither while another thread, or a callback, may use it
  Client& operator=(Client&&) noexcept;
  ~Client();  // cancels its watches, and waits until all requests have ended

  // For a service of one's own: the payloads of StateMachine::apply and query. The forms without
  // `done` block; within a `done` they fail with kBadInput.
  void submit(Bytes payload, Done<Bytes> done);
  Result<Bytes> submit(Bytes payload);
  void query(Bytes payload, Done<Bytes> done);
  Result<Bytes> query(Bytes payload);

  // For the key-value store: one command about keys, as {"SET", "greeting", "hello"}.
  // With accountability, a write depends on all that was read before it. After {"GETANY", "a", "b"}
  // it depends on a or b, and stays clean as long as one of them is.
  // A blocking pop such as BLPOP never waits: it answers kNull if there is nothing to pop. To wait,
  // watch the key first, and then pop until kNull, once at the start and again after each kPut.
  void command(std::vector<Bytes> words, Done<CommandReply> done);
  Result<CommandReply> command(std::vector<Bytes> words);

  // For the key-value store: reports each change of a key with this prefix once, in the cluster's
  // order. It blocks until the watch is registered, so a program that reads the keys afterwards
  // misses no change (examples/configuration). The watch then outlasts outages of the cluster. With
  // accountability, a change counts as read.
  //
  // `from` is a position of an earlier watch of this client's key on this prefix, in any process.
  // A key may have 1,024 registrations, among which an abandoned one counts for about 20 s. The
  // watches of a client share one. A watch has its own while it catches up from a position.
  // Watches that share one also fall behind the log together.
  // The first two errors can also end a watch:
  //   kNotFound     changes are lost (LOST): watch without a position, and read the keys again
  //   kPermission   the key is disabled, or its rule does not allow GET on all of the prefix
  //   kUnavailable  the deadline has passed
  //   kBadInput     the prefix exceeds 256 bytes, the key has too many watches, or the caller is a
  //                 callback
  Result<Watch> watch(Bytes prefix, Watch::Callback callback,
                      std::optional<std::uint64_t> from = std::nullopt);

 private:
  class Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace steward
