// Whether read_secret_file() accepts a file that a group of this process may read or write. The
// file must still belong to root or to the process's user, and be closed to everybody else.
#pragma once

namespace steward::crypto {

inline constexpr const char* kGroupKeysVariable = "STEWARD_GROUP_KEYS";

// The setting for the whole process. It begins as true if that variable is 1. Change it only before
// there are other threads.
bool& process_accepts_group_keys();

// With `accepts`, the calling thread accepts such files for as long as this object lives.
class GroupKeysScope {
 public:
  explicit GroupKeysScope(bool accepts);
  ~GroupKeysScope();
  GroupKeysScope(const GroupKeysScope&) = delete;
  GroupKeysScope& operator=(const GroupKeysScope&) = delete;

 private:
  bool before_;
};

// Whether either of the two applies to the calling thread.
bool accepts_group_keys();

}  // namespace steward::crypto
