#include "cli/dashboard/page.h"

#include <algorithm>
#include <string_view>

#include "cli/dashboard/web_files.h"

namespace steward::cli::dashboard {
namespace {

constexpr const char* kPlainText = "text/plain; charset=utf-8";

// Another site can point its own name at the loopback (DNS rebinding), but the browser then sends
// that name. Any port is accepted, because a tunnel may change it.
bool names_loopback(std::string_view host) {
  const std::size_t colon = host.find_last_not_of("0123456789");
  if (colon != std::string_view::npos && host[colon] == ':') host = host.substr(0, colon);
  return host == "127.0.0.1" || host == "localhost" || host == "[::1]";
}

const char* content_type(std::string_view name) {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  return name.ends_with(".svg") ? "image/svg+xml" : kPlainText;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> security_headers() {
  return {{"Content-Security-Policy",
           "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
           "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
           "require-trusted-types-for 'script'; trusted-types 'none'"},
          {"Cross-Origin-Opener-Policy", "same-origin"},
          {"Cross-Origin-Resource-Policy", "same-origin"},
          {"Referrer-Policy", "no-referrer"}};
}

void Page::publish(std::string state_json) {
  const std::lock_guard lock(mutex_);
  state_json_ = std::move(state_json);
}

http::Response Page::answer(const http::Request& request) const {
  if (!names_loopback(request.host)) {
    return {403, kPlainText, "Open the dashboard as 127.0.0.1 or localhost.\n"};
  }
  if (request.path == "/state.json") {
    const std::lock_guard lock(mutex_);
    if (state_json_.empty()) return {503, kPlainText, "The servers have not been asked yet.\n"};
    return {200, "application/json", state_json_};
  }
  const std::string path = request.path == "/" ? "/index.html" : request.path;
  for (const WebFile& file : web_files()) {
    if (path == std::string("/").append(file.name)) {
      return {200, content_type(file.name), std::string(file.text)};
    }
  }
  return {404, kPlainText, "There is no such page.\n"};
}

}  // namespace steward::cli::dashboard
