// A cluster as a program sees it, without a gateway: requests are signed here, and an answer is
// handed on only when f+1 servers of the site have given it. With `cross_site_answers` in the
// cluster file, F+1 sites must have given it in that way. Link to steward::client.
//
// A Client owns one thread and its connections, which it makes and mends by itself. All its
// functions may be called from any thread; none throws.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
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
};

// What the key-value store answers to a command.
struct CommandReply {
  enum class Kind { kNull, kText, kInteger, kList };
  Kind kind = Kind::kNull;
  Bytes text = {};
  std::int64_t integer = 0;
  std::vector<CommandReply> list = {};
};

// Errors of requests:
//   kUnknown      an update may have been executed, or may be yet: read before repeating it
//   kUnavailable  nothing was done: the deadline has passed, or over 1,000 requests are under way
//   kTooLarge     nothing was done: a request has at most 1,984 KiB
//   kPermission   nothing was done: an operator has disabled this client's key
//   kBadInput     a command has failed; the message is Redis'
// Requests that are under way together have no order. A read sees all that this client was told.
class Client {
 public:
  // Called exactly once, on the client's thread. It must not throw, block, or destroy the client.
  template <class Value>
  using Done = std::function<void(Result<Value>)>;

  // Fails for files that are missing or wrong, not for servers that are down.
  static Result<Client> open(const ClientOptions& options);

  Client(Client&&) noexcept;  // neither while another thread, or a callback, may use it
  Client& operator=(Client&&) noexcept;
  ~Client();  // waits until all requests have ended

  // For a service of one's own: the payloads of StateMachine::apply and query. The forms without
  // `done` block; within a `done` they fail with kBadInput.
  void submit(Bytes payload, Done<Bytes> done);
  Result<Bytes> submit(Bytes payload);
  void query(Bytes payload, Done<Bytes> done);
  Result<Bytes> query(Bytes payload);

  // For the key-value store: one command about keys, as {"SET", "greeting", "hello"}.
  // With accountability, a write depends on all that was read before it. After {"GETANY", "a", "b"}
  // it depends on a or b, and stays clean as long as one of them is.
  void command(std::vector<Bytes> words, Done<CommandReply> done);
  Result<CommandReply> command(std::vector<Bytes> words);

 private:
  class Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace steward
