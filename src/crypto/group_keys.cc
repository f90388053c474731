#include "crypto/group_keys.h"

#include <cstdlib>
#include <string_view>

namespace steward::crypto {
namespace {

bool& thread_accepts_group_keys() {
  thread_local bool accepts = false;
  return accepts;
}

}  // namespace

bool& process_accepts_group_keys() {
  static bool accepts = [] {
    const char* const value = ::secure_getenv(kGroupKeysVariable);
    return value != nullptr && std::string_view(value) == "1";
  }();
  return accepts;
}

GroupKeysScope::GroupKeysScope(bool accepts) : before_(thread_accepts_group_keys()) {
  thread_accepts_group_keys() = before_ || accepts;
}

GroupKeysScope::~GroupKeysScope() { thread_accepts_group_keys() = before_; }

bool accepts_group_keys() { return process_accepts_group_keys() || thread_accepts_group_keys(); }

}  // namespace steward::crypto
