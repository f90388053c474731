// Answers the browser with the embedded files and the last published state. Thread-safe.
#pragma once

#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "net/http/server.h"

namespace steward::cli::dashboard {

// For every response. They allow the page its own files and nothing else.
std::vector<std::pair<std::string, std::string>> security_headers();

class Page {
 public:
  void publish(std::string state_json);
  http::Response answer(const http::Request& request) const;

 private:
  mutable std::mutex mutex_;
  std::string state_json_;
};

}  // namespace steward::cli::dashboard
