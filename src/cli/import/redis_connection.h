// A blocking connection to a Redis server. The process must ignore SIGPIPE.
#pragma once

#include <openssl/types.h>

#include <initializer_list>
#include <memory>
#include <span>
#include <string>

#include "cli/import/redis_address.h"
#include "cli/import/resp_reader.h"
#include "common/time.h"

namespace steward::cli::importing {

struct RedisOptions {
  RedisAddress address;
  std::string authority;  // These three name PEM files. Without the first, the system's apply.
  std::string certificate;
  std::string key;
  Duration timeout = 60s;  // of each wait for the server
  bool is_shard = false;   // The server may be one node of a Redis Cluster.
  bool risks_evictions = false;
};

class RedisConnection {
 public:
  // Connects, logs in and selects the database. A failure is kept in the reader.
  explicit RedisConnection(const RedisOptions& options);
  RedisConnection(const RedisConnection&) = delete;
  RedisConnection& operator=(const RedisConnection&) = delete;

  // Commands are sent together when the reader next waits for a reply.
  void send(std::initializer_list<BytesView> words);
  void send(std::initializer_list<BytesView> words, std::span<const Bytes> more);
  RespReader& replies() { return replies_; }
  UnixMs read_time();  // It reads the reply to TIME.

  Status status() const;  // It adds the address and a remedy to the reader's failure.

 private:
  Status connect(const RedisOptions& options);
  Status start_tls(const RedisOptions& options);
  void log_in(const RedisAddress& address);
  Result<std::size_t> exchange(std::span<char> buffer);

  const std::string name_;
  std::unique_ptr<BIO, void (*)(BIO*)> stream_;
  Bytes unsent_;
  RespReader replies_;
};

}  // namespace steward::cli::importing
