#include "cli/import/redis_address.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/escapes.h"
#include "service/request/reply.h"
#include "service/request/words.h"

namespace steward::cli::importing {
namespace {

Error bad_address(const char* fault) {
  return bad_input(fmt::format(
      "the source's address {}; write redis://[USER@]HOST[:PORT][/DATABASE], or rediss:// for TLS",
      fault));
}

void take_login(BytesView login, RedisAddress& address) {
  const std::size_t colon = login.find(':');
  if (colon == BytesView::npos && !address.password) {
    if (!login.empty()) address.password = percent_decoded(login);
    return;
  }
  address.user = percent_decoded(login.substr(0, colon));
  if (colon == BytesView::npos) return;
  const BytesView password = login.substr(colon + 1);
  if (!password.empty() || !address.password) address.password = percent_decoded(password);
}

Status take_host_and_port(BytesView text, RedisAddress& address) {
  if (const std::size_t colon = text.rfind(':'); colon != BytesView::npos && !text.ends_with(']')) {
    const std::int64_t port = kv::parse_integer(text.substr(colon + 1)).value_or(0);
    if (port < 1 || port > UINT16_MAX) return bad_address("has no valid port");
    address.port = static_cast<std::uint16_t>(port);
    text = text.substr(0, colon);
  }
  const bool is_bracketed = text.starts_with('[') && text.ends_with(']');
  address.host = is_bracketed ? text.substr(1, text.size() - 2) : text;
  if (address.host.empty() ||
      address.host.find_first_of(is_bracketed ? "[] " : ":[] ") != Bytes::npos) {
    return bad_address("has no valid host");
  }
  return {};
}

}  // namespace

std::string RedisAddress::name() const {
  return fmt::format("{}://{}:{}", uses_tls ? "rediss" : "redis",
                     host.find(':') == Bytes::npos ? host : "[" + host + "]", port);
}

Result<RedisAddress> parse_redis_address(BytesView text, std::optional<Bytes> password) {
  const std::size_t end = text.find("://");
  const std::string scheme = kv::lower_case(text.substr(0, end));
  if (end == BytesView::npos || !kv::has_word("redis rediss valkey valkeys", scheme)) {
    return bad_address("has an unknown scheme");
  }
  RedisAddress address;
  address.uses_tls = scheme == "rediss" || scheme == "valkeys";
  address.password = std::move(password);
  text.remove_prefix(end + 3);
  if (const std::size_t at = text.rfind('@'); at != BytesView::npos) {
    take_login(text.substr(0, at), address);
    text.remove_prefix(at + 1);
  }
  if (text.find_first_of("?#") != BytesView::npos) return bad_address("cannot have parameters");
  const std::size_t slash = std::min(text.find('/'), text.size());
  if (slash + 1 < text.size()) {
    const std::int64_t database = kv::parse_integer(text.substr(slash + 1)).value_or(-1);
    if (database < 0) return bad_address("has no valid database");
    address.database = static_cast<std::uint64_t>(database);
  }
  if (Status taken = take_host_and_port(text.substr(0, slash), address); !taken)
    return taken.error();
  return address;
}

}  // namespace steward::cli::importing
