#include "cli/status/server_lists.h"

#include <fmt/core.h>

#include <cstddef>

namespace steward::cli {
namespace {

constexpr std::size_t kLongestServerList = 3;

std::string name_with_number(const epochs::Member& member) {
  return fmt::format("{} ({})", member.name(), to_string(member.id));
}

std::string list_in_form(const epochs::Epoch& epoch, const std::set<ServerId>& servers,
                         std::string (*form)(const epochs::Member&)) {
  const bool is_long = servers.size() > kLongestServerList;
  if (is_long && servers.begin()->site == servers.rbegin()->site) {
    const SiteConfig& site = epoch.config.sites[servers.begin()->site];
    if (servers.size() == site.members()) {
      return fmt::format("the {} servers of site {}", servers.size(), site.name);
    }
  }
  std::string out;
  std::size_t named = 0;
  for (const ServerId id : servers) {
    const std::size_t left = servers.size() - named;
    if (is_long && named == kLongestServerList - 1) {
      return fmt::format("{} and {} others", out, left);
    }
    if (named++ > 0) out += left == 1 ? " and " : ", ";
    out += form(epoch.member(id));
  }
  return out;
}

}  // namespace

std::string list_machines(const epochs::Epoch& epoch, const std::set<ServerId>& servers) {
  return list_in_form(epoch, servers, [](const epochs::Member& one) { return one.label(); });
}

std::string list_witnesses(const epochs::Epoch& epoch, const std::set<ServerId>& servers) {
  return list_in_form(epoch, servers, name_with_number);
}

}  // namespace steward::cli
