// A small read-only HTTP/1.1 server for metrics, probes and the dashboard. It answers GET and HEAD
// on a thread of its own, with one request for each connection. Callers are untrusted: the size of
// a request, the life of a connection and the number of connections are bounded.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

namespace steward::http {

struct Request {
  std::string path;  // without the query, and not decoded
  // The Host header. It is empty unless the request has exactly one, and unless a target in
  // absolute form names the same host.
  std::string host;
};

struct Response {
  unsigned status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
};

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;  // 0 selects a free one
  // The server's thread calls it. It must not wait, because other requests wait for it.
  std::function<Response(const Request&)> handler;
  std::vector<std::pair<std::string, std::string>> headers;  // added to every response
  // A connection beyond this number closes the oldest, so that idle ones cannot lock others out.
  std::size_t max_connections = 32;
  std::chrono::milliseconds timeout{10'000};  // for the request and its response together
};

class Server {
 public:
  static Result<std::unique_ptr<Server>> start(ServerOptions options);

  // Closes all connections. The handler is not called afterwards.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  std::uint16_t port() const;

 private:
  class Impl;
  explicit Server(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::http
