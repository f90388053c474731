#include "process/server_number.h"

#include "process/options.h"

namespace steward::process {

std::optional<ServerId> server_number(std::string_view text) {
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const auto site = whole_number(text.substr(0, dot));
  const auto server = whole_number(text.substr(dot + 1));
  if (!site || !server) return std::nullopt;
  const ServerId id{static_cast<SiteId>(*site), static_cast<ServerIndex>(*server)};
  // This refuses leading zeros, and numbers that the casts have cut short.
  return to_string(id) == text ? std::optional(id) : std::nullopt;
}

}  // namespace steward::process
