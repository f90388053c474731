#include "config/settings.h"

#include <toml++/toml.h>

#include <charconv>
#include <sstream>

#include "config/cluster_file.h"

namespace steward::config {
namespace {

template <class Number>
bool read_number(const std::string& text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

void assign(toml::table& table, const std::string& key, const std::string& text) {
  if (std::int64_t whole = 0; read_number(text, whole)) {
    table.insert_or_assign(key, whole);
  } else if (double fraction = 0; read_number(text, fraction)) {
    table.insert_or_assign(key, fraction);
  } else if (text == "true" || text == "false") {
    table.insert_or_assign(key, text == "true");
  } else {
    const bool is_quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
    table.insert_or_assign(key, is_quoted ? text.substr(1, text.size() - 2) : text);
  }
}

// Null if there is no such table.
toml::table* table_named(toml::table& root, const std::string& name) {
  if (name.empty()) return &root;
  for (toml::node& site : *root["site"].as_array()) {
    toml::table* table = site.as_table();
    if (name == "site." + (*table)["name"].value_or(std::string())) return table;
  }
  return root[name].as_table();
}

Status apply_setting(toml::table& root, const std::string& setting) {
  const std::size_t equals = setting.find('=');
  if (equals == std::string::npos) return bad_input(setting + ": write KEY=VALUE");
  const std::string path = setting.substr(0, equals);
  if (path == kCompressionKey) {
    return bad_input(setting +
                     ": each server reads this key from its own cluster file, so edit those files "
                     "and restart the servers one at a time");
  }
  if (path == "recovery") {
    return bad_input(setting + ": this setting is gone, because every cluster has quarantine");
  }
  const std::size_t dot = path.rfind('.');
  const std::string key = path.substr(dot + 1);
  toml::table* table = table_named(root, dot == std::string::npos ? "" : path.substr(0, dot));
  if (table == nullptr) {
    return bad_input(
        setting +
        ": a key begins with nothing, or with crypto., ordering., timeouts., topology. "
        "or site.NAME.");
  }
  if (key == "name" || (*table)[key].is_array() || (*table)[key].is_table()) {
    return bad_input(setting + ": this cannot be set; see `steward cluster --help`");
  }
  assign(*table, key, setting.substr(equals + 1));
  return {};
}

}  // namespace

Result<ClusterConfig> with_settings(const ClusterConfig& config,
                                    const std::vector<std::string>& settings) try {
  toml::table root = toml::parse(to_toml(config));
  for (const std::string& setting : settings) {
    if (Status applied = apply_setting(root, setting); !applied) return applied.error();
  }
  std::ostringstream text;
  text << root;
  auto changed = parse_cluster_config(text.str(), "");
  if (changed) return changed;
  // The number of a line in this text would mean nothing to the user.
  const std::string& message = changed.error().message;
  return bad_input("the new configuration is not valid: " +
                   message.substr(message.find_first_not_of(":0123456789 ")));
} catch (const toml::parse_error& error) {
  return bad_input("the new configuration is not valid: " + std::string(error.description()));
}

}  // namespace steward::config
