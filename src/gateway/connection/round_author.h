// The user under whose name the Accountability Graph records one round of a connection. Only within
// a transaction can the connection's name change. Not thread-safe.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace steward::gateway {

class RoundAuthor {
 public:
  // Takes the connection's name at each command that goes to the service.
  void note(std::string_view name, bool is_write) {
    const bool is_first_write = !has_write_ && is_write;
    has_write_ |= is_write;
    if (!std::exchange(has_command_, true)) name_ = name;
    if (name == name_) return;
    other_names_.insert(is_first_write ? std::exchange(name_, name) : std::string(name));
  }

  // It is the name at the first write, or else at the first read.
  const std::string& name() const { return name_; }
  const std::set<std::string>& other_names() const { return other_names_; }
  bool has_write() const { return has_write_; }

 private:
  std::string name_;
  std::set<std::string> other_names_;
  bool has_command_ = false;
  bool has_write_ = false;
};

}  // namespace steward::gateway
